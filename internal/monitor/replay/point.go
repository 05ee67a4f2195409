package replay

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata"

	"github.com/hquorum/hquorum/shim/znode"
)

// This file parses a point in time: a zxid, a Unix time, a relative time such as "2h ago", or a date.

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
		d := dateParser{now: now, zone: now.Location()}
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
	{"weeks", 7 * 24 * time.Hour}, {"days", 24 * time.Hour}, {"hours", time.Hour},
	{"minutes", time.Minute}, {"seconds", time.Second},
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

// dateParser collects a day, a time of day and a zone from words in any order. Logs, date, journalctl and Java each
// use a different order.
type dateParser struct {
	now  time.Time
	zone *time.Location

	year, day        int
	month            time.Month
	daysBack         int // days before today: 1 is yesterday
	relativeDay      bool
	weekday          string
	clock            time.Time // only its time of day is used
	hasClock         bool
	meridiem         string // am or pm
	zoneAbbreviation string // the zone's abbreviation, such as CET
	hasOffset        bool   // the zone was given as an offset, which overrides an abbreviation
}

// clockLayouts lists the formats of a time of day. Those with seconds also accept a fraction.
var clockLayouts = []string{"15:04", "15:04:05", "3:04pm", "3:04:05pm", "3pm"}

// read parses one word. It ignores case, except in the names of zones.
func (d *dateParser) read(word string) error {
	word = strings.TrimRight(word, ".,;")
	plain := strings.ToLower(word)
	switch plain {
	case "":
		return ErrPoint
	case "at":
		return nil
	case "today", "yesterday":
		if d.hasDate() {
			return ErrPoint
		}
		if d.relativeDay = true; plain == "yesterday" {
			d.daysBack = 1
		}
		return nil
	case "am", "pm":
		d.meridiem = plain
		return nil
	}
	if day, clock, both := strings.Cut(plain, "t"); both && len(day) == len(time.DateOnly) { // ISO 8601
		if err := d.read(day); err != nil {
			return err
		}
		return d.read(clock)
	}
	if t, err := time.Parse(time.DateOnly, strings.ReplaceAll(plain, "/", "-")); err == nil {
		return d.setDay(t.Year(), t.Month(), t.Day())
	}
	if d.readClock(plain) {
		return nil
	}
	if number, err := strconv.ParseUint(plain, 10, 31); err == nil && number > 0 { // +0100 is a zone
		if len(plain) == 4 {
			return d.setDay(int(number), 0, 0)
		}
		return d.setDay(0, 0, int(number))
	}
	for _, form := range []string{"Jan", "January"} {
		if t, err := time.Parse(form, plain); err == nil {
			return d.setDay(0, t.Month(), 0)
		}
	}
	for day := time.Sunday; day <= time.Saturday; day++ {
		if name := strings.ToLower(day.String()); (plain == name || plain == name[:3]) && d.weekday == "" {
			d.weekday = day.String()
			return nil
		}
	}
	return d.setZone(word)
}

// setDay sets the parts of the date that are not 0. It fails if one of them is already set.
func (d *dateParser) setDay(year int, month time.Month, day int) error {
	if d.relativeDay || year != 0 && d.year != 0 || month != 0 && d.month != 0 || day != 0 && d.day != 0 {
		return ErrPoint
	}
	d.year, d.month, d.day = d.year+year, d.month+month, d.day+day
	return nil
}

func (d *dateParser) hasDate() bool {
	return d.relativeDay || d.year != 0 || d.month != 0 || d.day != 0
}

// readClock parses a time of day, which may end in a zone, and reports whether it succeeded.
func (d *dateParser) readClock(word string) bool {
	clock, zone := word, ""
	if i := strings.IndexAny(word, "+-z"); i > 0 {
		clock, zone = word[:i], word[i:]
	}
	for _, form := range clockLayouts {
		if t, err := time.Parse(form, clock); err == nil && !d.hasClock {
			d.clock, d.hasClock = t, true
			return zone == "" || d.setZone(zone) == nil
		}
	}
	return false
}

// browserZone matches an offset as browsers write it, such as GMT+5:30.
var browserZone = regexp.MustCompile(`^(?:GMT|UTC)([+-])(\d\d?)(:\d\d)?$`)

// setZone parses a zone: an offset, a name such as Europe/Berlin, or an abbreviation.
func (d *dateParser) setZone(zone string) error {
	offset := strings.ToUpper(zone)
	if m := browserZone.FindStringSubmatch(offset); m != nil {
		offset = fmt.Sprintf("%s%02s%s", m[1], m[2], m[3])
	}
	for _, form := range []string{"Z07:00", "Z0700", "Z07"} {
		if t, err := time.Parse(form, offset); err == nil {
			d.hasOffset = true
			if _, offset := t.Zone(); offset != 0 {
				d.zone = time.FixedZone("", offset)
			} else {
				d.zone = time.UTC
			}
			return nil
		}
	}
	if strings.Contains(zone, "/") {
		named, err := time.LoadLocation(zone)
		if err != nil {
			return fmt.Errorf("%s is not a known time zone", zone)
		}
		d.zone = named
		return nil
	}
	if d.zoneAbbreviation != "" || len(zone) < 3 || len(zone) > 5 ||
		strings.Trim(strings.ToUpper(zone), "ABCDEFGHIJKLMNOPQRSTUVWXYZ") != "" {
		return ErrPoint
	}
	d.zoneAbbreviation = strings.ToUpper(zone)
	return nil
}

// complete reports whether the words so far identify a moment.
func (d *dateParser) complete() bool {
	switch {
	case d.day == 0 && (d.year != 0 || d.month != 0), // a year or a month alone
		d.day != 0 && d.month == 0,
		d.meridiem != "" && !d.hasClock:
		return false
	}
	return d.hasDate() || d.hasClock || d.weekday != ""
}

// time returns the moment that the words describe.
func (d *dateParser) time() (time.Time, error) {
	if !d.complete() {
		return time.Time{}, ErrPoint
	}
	if d.hasOffset {
		d.zoneAbbreviation = ""
	}
	if d.zoneAbbreviation == "UTC" || d.zoneAbbreviation == "GMT" {
		d.zone, d.zoneAbbreviation = time.UTC, ""
	}
	hour := d.clock.Hour()
	if d.meridiem != "" {
		if hour == 0 || hour > 12 {
			return time.Time{}, ErrPoint
		}
		if hour %= 12; d.meridiem == "pm" {
			hour += 12
		}
	}
	today := d.now.In(d.zone)
	year, month, day := today.Date()
	if d.day != 0 {
		year, month, day = cmp.Or(d.year, year), d.month, d.day
	}
	at := func(year, day int) time.Time {
		return time.Date(year, month, day, hour, d.clock.Minute(), d.clock.Second(), d.clock.Nanosecond(), d.zone)
	}
	t := at(year, day-d.daysBack)
	switch { // fill in the missing parts with the most recent match
	case d.day != 0 && d.year == 0 && t.After(d.now):
		t = at(year-1, day)
	case !d.hasDate() && d.weekday != "":
		for back := 0; t.Weekday().String() != d.weekday || t.After(d.now); back++ {
			t = at(year, day-back)
		}
	case !d.hasDate() && t.After(d.now):
		t = at(year, day-1)
	}
	if d.day != 0 && time.Date(t.Year(), month, day, 12, 0, 0, 0, time.UTC).Day() != day {
		return time.Time{}, ErrPoint // 30 February
	}
	if d.weekday != "" && t.Weekday().String() != d.weekday {
		return time.Time{}, ErrPoint // the weekday contradicts the date
	}
	return d.applyAbbreviation(t)
}

// applyAbbreviation interprets t in the zone that the abbreviation names, if there is one. That selects the
// right hour of the two when the clocks go back.
func (d *dateParser) applyAbbreviation(t time.Time) (time.Time, error) {
	if d.zoneAbbreviation == "" {
		return t, nil
	}
	const form = "2006-01-02 15:04:05.999999999 "
	named, err := time.ParseInLocation(form+"MST", t.Format(form)+d.zoneAbbreviation, d.zone)
	if _, offset := named.Zone(); err != nil || offset == 0 && named.Location() != d.zone {
		return t, fmt.Errorf("%s is not the local time zone, and is ambiguous: give the offset, such as +02:00",
			d.zoneAbbreviation)
	}
	return named, nil
}
