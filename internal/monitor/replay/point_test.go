package replay

import (
	"errors"
	"strings"
	"testing"
	"time"
)

func TestParseAcceptsTimesAndZxidsAndRejectsTheRest(t *testing.T) {
	zone := time.FixedZone("CET", 3600)
	now := time.Date(2026, 3, 1, 9, 30, 0, 0, zone)
	at := func(month time.Month, day, hour, minute, second int) Point {
		return Point{Time: time.Date(2026, month, day, hour, minute, second, 0, zone)}
	}
	for text, want := range map[string]Point{
		"03:12": at(3, 1, 3, 12, 0), "3:12": at(3, 1, 3, 12, 0), "23:59:58": at(2, 28, 23, 59, 58),
		"yesterday 03:12": at(2, 28, 3, 12, 0), " Yesterday  3:12 ": at(2, 28, 3, 12, 0), "today 09:00": at(3, 1, 9, 0, 0),
		"2h ago": at(3, 1, 7, 30, 0), "1h30m ago": at(3, 1, 8, 0, 0), "90 mins ago": at(3, 1, 8, 0, 0), "1 day ago": at(2, 28, 9, 30, 0),
		"2 min 5 s ago": at(3, 1, 9, 27, 55), "1 d 2 h ago": at(2, 28, 7, 30, 0), // the format in tables
		"2 hours ago": at(3, 1, 7, 30, 0), "5 seconds ago": at(3, 1, 9, 29, 55), "1w ago": at(2, 22, 9, 30, 0), "now": {Time: now},
		"2026-02-28T03:12:00Z": at(2, 28, 4, 12, 0), "2026-02-28t03:12:00+01:00": at(2, 28, 3, 12, 0),
		"2026-02-28 03:12": at(2, 28, 3, 12, 0), "2026-02-28 03:12:05.000": at(2, 28, 3, 12, 5), "2026-02-28T03:12": at(2, 28, 3, 12, 0),
		"0x1000000a5": {Zxid: 0x1000000a5}, "0X1000000A5": {Zxid: 0x1000000a5},
	} {
		if got, err := Parse(text, now); err != nil || !got.Time.Equal(want.Time) || got.Zxid != want.Zxid {
			t.Errorf("%q: %+v, %v, want %+v", text, got, err, want)
		}
	}
	for _, text := range []string{
		"", "ago", " ago", "h ago", "2 ago", "2x ago", "-2h ago", "25:00", "tomorrow 03:12", "0x", "0x0", "0xffffffffffffffff",
		"9999999999999999999h ago", "3", "2026-02-30 03:12", "feb 30", "Mon 2026-02-28", "dec", "2026", "am", "13:00pm", "03:12 04:12",
		"yesterday 2026-02-28", "today yesterday", "12345678", ".", "2026-02-28T", strings.Repeat("at ", 200) + "03:12",
	} {
		if got, err := Parse(text, now); !errors.Is(err, ErrPoint) {
			t.Errorf("%q: %+v, %v", text, got, err)
		}
	}
	for _, text := range []string{"03:12 PST", "03:12 zebra", "2026-02-28 03:12 Mars/Olympus"} {
		if got, err := Parse(text, now); err == nil || !strings.Contains(err.Error(), "zone") {
			t.Errorf("%q: %+v, %v", text, got, err)
		}
	}
}

// Parse reads the times that programs print with their intended meaning.
func TestParsePrinted(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	now := time.Date(2026, 3, 1, 9, 30, 0, 0, berlin)
	want := time.Date(2026, 2, 28, 4, 12, 5, 0, berlin)
	for text, of := range map[string]string{
		"Sat Feb 28 03:12:05 UTC 2026": "zk stat, and date", "Sat Feb 28 04:12:05 CET 2026": "the same here",
		"Sat Feb 28 04:12:05 AM CET 2026": "date in American English", "Sat 28 Feb 04:12:05 CET 2026": "date in British English",
		"Sat 28 Feb 2026 04:12:05 AM CET": "date of older systems", "Sat, 28 Feb 2026 03:12:05 +0000": "date -R", "1772248325": "date +%s",
		"@1772248325": "date -d", "1772248325.000000": "journalctl -o short-unix", "1772248325000": "a start code", "rs1.example,16020,1772248325000": "a server",
		"Feb 28 04:12:05": "journalctl", "Feb 28 04:12:05.000000": "journalctl -o short-precise", "2026-02-28T04:12:05+0100": "journalctl -o short-iso",
		"Sat 2026-02-28 04:12:05 CET;": "systemctl status", "2026-02-28 04:12:05,000": "a log of HBase", "2026-02-28T04:12:05,000": "one of 2.5",
		"2026-02-28T03:12:05.000+0000": "a log of the garbage collector", "2026/02/28 04:12:05": "a log of Go",
		Format(want): "hquorum", "2026-02-28 12:12:05 Asia/Tokyo": "the dashboard",
		"28 Feb 2026, 08:42:05 GMT+5:30": "the dashboard", "Feb 27, 2026, 23:12:05 GMT-4": "the dashboard in the west",
		"Sat, 28 Feb 2026 04:12:05 +0100": "date -R here", "2026-02-28 04:12:05 +0100 CET": "Go",
		Format(want.In(time.FixedZone("+03", 3*3600))): "hquorum in a zone without a name",
	} {
		if got, err := Parse(text, now); err != nil || !got.Time.Equal(want) {
			t.Errorf("%s: %q: %v, %v", of, text, got.Time, err)
		}
	}
	for text, want := range map[string]time.Time{
		"yesterday": time.Date(2026, 2, 28, 0, 0, 0, 0, berlin), "2026-02-27": time.Date(2026, 2, 27, 0, 0, 0, 0, berlin), "today": time.Date(2026, 3, 1, 0, 0, 0, 0, berlin),
		"5:41am": time.Date(2026, 3, 1, 5, 41, 0, 0, berlin), "5:41 PM": time.Date(2026, 2, 28, 17, 41, 0, 0, berlin), "12:05am": time.Date(2026, 3, 1, 0, 5, 0, 0, berlin),
		"05:41 UTC": time.Date(2026, 3, 1, 6, 41, 0, 0, berlin), "05:41z": time.Date(2026, 3, 1, 6, 41, 0, 0, berlin), "05:41+02:00": time.Date(2026, 3, 1, 4, 41, 0, 0, berlin),
		"yesterday at 5pm": time.Date(2026, 2, 28, 17, 0, 0, 0, berlin), "friday 03:12": time.Date(2026, 2, 27, 3, 12, 0, 0, berlin), "Dec 31 23:59": time.Date(2025, 12, 31, 23, 59, 0, 0, berlin),
		"03:12 yesterday": time.Date(2026, 2, 28, 3, 12, 0, 0, berlin), "2027-01-01": time.Date(2027, 1, 1, 0, 0, 0, 0, berlin),
	} {
		if got, err := Parse(text, now); err != nil || !got.Time.Equal(want) {
			t.Errorf("%q: %v, %v, want %v", text, got.Time, err, want)
		}
	}
}

// Parse uses the offset of the day in question, not today's.
func TestParseWhenClocksChange(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ now, text, want string }{
		{"2026-03-29T12:00:00+02:00", "yesterday 02:30", "2026-03-28T02:30:00+01:00"}, // today has no 02:30
		{"2026-03-29T01:00:00+01:00", "02:30", "2026-03-28T02:30:00+01:00"},
		{"2026-03-30T12:00:00+02:00", "yesterday 03:30", "2026-03-29T03:30:00+02:00"},
		{"2026-10-25T12:00:00+01:00", "02:30 CEST", "2026-10-25T02:30:00+02:00"}, // this hour occurred twice
		{"2026-10-25T12:00:00+01:00", "02:30 CET", "2026-10-25T02:30:00+01:00"},
	} {
		now, err := time.ParseInLocation(time.RFC3339, c.now, berlin)
		if err != nil {
			t.Fatal(err)
		}
		got, err := Parse(c.text, now.In(berlin))
		if err != nil || got.Time.Format(time.RFC3339) != c.want {
			t.Errorf("%s: %q is %s, %v, want %s", c.now, c.text, got.Time.Format(time.RFC3339), err, c.want)
		}
	}
}
