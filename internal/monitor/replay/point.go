package replay

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/hquorum/hquorum/shim/znode"
)

// Point is a point in time, given as a time or as a transaction. The zero value means the last known transaction.
type Point struct {
	Time time.Time
	Zxid znode.Zxid
}

// String formats the point so that Parse reads it back with the same meaning on any day.
func (p Point) String() string {
	if p.Zxid != 0 {
		return fmt.Sprintf("0x%x", int64(p.Zxid))
	}
	return p.Time.UTC().Format(time.RFC3339Nano)
}

// Format formats a time for people, with its date and zone. Parse accepts the result.
func Format(t time.Time) string { return t.Format("2006-01-02 15:04:05.999 MST") }

var (
	// ErrPoint means that Parse does not understand the text.
	ErrPoint = errors.New(`give a time such as 03:12, "yesterday 5:41am", "2h ago", 2026-12-19, ` +
		`2026-12-19T03:12:00Z, a time as logs and date print it, Unix seconds, a start code of HBase, ` +
		`or a zxid such as 0x1000000a5`)
	// ErrFuture means that the requested time is in the future.
	ErrFuture = errors.New("in the future")
)

// maxPointBytes limits the text of a point. The longest is a server name, which has at most 273 bytes.
const maxPointBytes = 300

// Parse parses a point in time as people write it or as programs print it. now supplies the current day and the
// zone. Parse accepts future times, because the clock that wrote the files may have been ahead.
func Parse(text string, now time.Time) (Point, error) {
	if len(text) > maxPointBytes {
		return Point{}, fmt.Errorf("%.20q...: %w", text, ErrPoint)
	}
	words := strings.Fields(strings.ToLower(text))
	plain := strings.Join(words, " ")
	if digits, is := strings.CutPrefix(plain, "0x"); is {
		zxid, err := strconv.ParseUint(digits, 16, 63)
		if err != nil || zxid == 0 {
			return Point{}, fmt.Errorf("%q: %w", text, ErrPoint)
		}
		return Point{Zxid: znode.Zxid(zxid)}, nil
	}
	at, ok := parseUnix(plain)
	if length, is := strings.CutSuffix(plain, " ago"); is {
		at, ok = parseAgo(length, now)
	}
	switch {
	case ok:
	case plain == "now":
		at = now
	default:
		d := date{now: now, zone: now.Location()}
		for _, word := range strings.Fields(text) {
			if err := d.read(word); err != nil {
				return Point{}, fmt.Errorf("%q: %w", text, err)
			}
		}
		var err error
		if at, err = d.time(); err != nil {
			return Point{}, fmt.Errorf("%q: %w", text, err)
		}
	}
	return Point{Time: at}, nil
}

// ParseSince parses the start of a period that ends at end. A time of day means its last occurrence before end.
func ParseSince(text string, end, now time.Time) (time.Time, error) {
	at, err := Parse(text, now)
	if err == nil && at.Time.After(end) {
		at, err = Parse(text, end.In(now.Location()))
	}
	if err == nil && at.Zxid != 0 {
		err = fmt.Errorf("%q is a zxid: give a time", text)
	}
	return at.Time, err
}

// parseUnix parses seconds since 1970, as date +%s prints them. Longer numbers are milliseconds (such as
// HBase's start codes), microseconds or nanoseconds.
func parseUnix(text string) (at time.Time, ok bool) {
	if parts := strings.Split(text, ","); len(parts) == 3 { // the name of a server
		text = parts[2]
	}
	whole, part, _ := strings.Cut(strings.TrimPrefix(text, "@"), ".")
	number, err := strconv.ParseInt(whole, 10, 64)
	if err != nil || number < 0 || len(whole) < len("100000000") {
		return at, false
	}
	switch digits := len(whole); {
	case part != "":
		rest, err := strconv.ParseFloat("0."+part, 64)
		return time.Unix(number, int64(rest*1e9)), err == nil && digits <= 11
	case digits <= 11:
		return time.Unix(number, 0), true
	case digits <= 14:
		return time.UnixMilli(number), true
	case digits <= 17:
		return time.UnixMicro(number), true
	}
	return time.Unix(0, number), true
}

// units lists the units of a duration. Any prefix of a name selects its unit.
var units = []struct {
	name string
	long time.Duration
}{
	{"weeks", 7 * 24 * time.Hour}, {"days", 24 * time.Hour}, {"hours", time.Hour}, {"minutes", time.Minute}, {"seconds", time.Second},
}

// parseAgo returns now minus a duration such as 90m, 1h30m, 1d or 2 hours.
func parseAgo(length string, now time.Time) (time.Time, bool) {
	rest := strings.ReplaceAll(length, " ", "")
	for rest != "" {
		digits := len(rest) - len(strings.TrimLeft(rest, "0123456789"))
		number, err := strconv.Atoi(rest[:digits])
		rest = rest[digits:]
		name := rest[:len(rest)-len(strings.TrimLeft(rest, "abcdefghijklmnopqrstuvwxyz"))]
		rest = rest[len(name):]
		unit, ok := unitOf(name)
		if err != nil || !ok || number > int(maxAgo/unit) {
			return time.Time{}, false
		}
		now = now.Add(-time.Duration(number) * unit)
	}
	return now, length != ""
}

// maxAgo limits how far back a point may lie.
const maxAgo = 100 * 365 * 24 * time.Hour

func unitOf(name string) (time.Duration, bool) {
	if len(name) > 1 {
		name = strings.TrimSuffix(name, "s") // mins
	}
	for _, u := range units {
		if name != "" && strings.HasPrefix(u.name, name) {
			return u.long, true
		}
	}
	return 0, false
}
