package replay

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // small containers have no zones
)

// date collects a day, a time of day and a zone from words in any order. Logs, date, journalctl and Java each
// use a different order.
type date struct {
	now  time.Time
	zone *time.Location

	year, day   int
	month       time.Month
	back        int // days before today: 1 is yesterday
	named       bool
	weekday     string
	clock       time.Time // only its time of day is used
	clocked     bool
	afternoon   string // am or pm
	abbreviated string // the zone's abbreviation, such as CET
	offset      bool   // the zone was given as an offset, which overrides an abbreviation
}

// clockLayouts lists the formats of a time of day. Those with seconds also accept a fraction.
var clockLayouts = []string{"15:04", "15:04:05", "3:04pm", "3:04:05pm", "3pm"}

// read parses one word. It ignores case, except in the names of zones.
func (d *date) read(word string) error {
	word = strings.TrimRight(word, ".,;")
	plain := strings.ToLower(word)
	switch plain {
	case "":
		return ErrPoint
	case "at":
		return nil
	case "today", "yesterday":
		if d.dated() {
			return ErrPoint
		}
		if d.named = true; plain == "yesterday" {
			d.back = 1
		}
		return nil
	case "am", "pm":
		d.afternoon = plain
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
func (d *date) setDay(year int, month time.Month, day int) error {
	if d.named || year != 0 && d.year != 0 || month != 0 && d.month != 0 || day != 0 && d.day != 0 {
		return ErrPoint
	}
	d.year, d.month, d.day = d.year+year, d.month+month, d.day+day
	return nil
}

func (d *date) dated() bool { return d.named || d.year != 0 || d.month != 0 || d.day != 0 }

// readClock parses a time of day, which may end in a zone, and reports whether it succeeded.
func (d *date) readClock(word string) bool {
	clock, zone := word, ""
	if i := strings.IndexAny(word, "+-z"); i > 0 {
		clock, zone = word[:i], word[i:]
	}
	for _, form := range clockLayouts {
		if t, err := time.Parse(form, clock); err == nil && !d.clocked {
			d.clock, d.clocked = t, true
			return zone == "" || d.setZone(zone) == nil
		}
	}
	return false
}

// browserZone matches an offset as browsers write it, such as GMT+5:30.
var browserZone = regexp.MustCompile(`^(?:GMT|UTC)([+-])(\d\d?)(:\d\d)?$`)

// setZone parses a zone: an offset, a name such as Europe/Berlin, or an abbreviation.
func (d *date) setZone(zone string) error {
	offset := strings.ToUpper(zone)
	if m := browserZone.FindStringSubmatch(offset); m != nil {
		offset = fmt.Sprintf("%s%02s%s", m[1], m[2], m[3])
	}
	for _, form := range []string{"Z07:00", "Z0700", "Z07"} {
		if t, err := time.Parse(form, offset); err == nil {
			d.offset = true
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
	if d.abbreviated != "" || len(zone) < 3 || len(zone) > 5 || strings.Trim(strings.ToUpper(zone), "ABCDEFGHIJKLMNOPQRSTUVWXYZ") != "" {
		return ErrPoint
	}
	d.abbreviated = strings.ToUpper(zone)
	return nil
}

// complete reports whether the words so far identify a moment.
func (d *date) complete() bool {
	switch {
	case d.day == 0 && (d.year != 0 || d.month != 0), // a year or a month alone
		d.day != 0 && d.month == 0,
		d.afternoon != "" && !d.clocked:
		return false
	}
	return d.dated() || d.clocked || d.weekday != ""
}

// time returns the moment that the words describe.
func (d *date) time() (time.Time, error) {
	if !d.complete() {
		return time.Time{}, ErrPoint
	}
	if d.offset {
		d.abbreviated = ""
	}
	if d.abbreviated == "UTC" || d.abbreviated == "GMT" {
		d.zone, d.abbreviated = time.UTC, ""
	}
	hour := d.clock.Hour()
	if d.afternoon != "" {
		if hour == 0 || hour > 12 {
			return time.Time{}, ErrPoint
		}
		if hour %= 12; d.afternoon == "pm" {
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
	t := at(year, day-d.back)
	switch { // fill in the missing parts with the most recent match
	case d.day != 0 && d.year == 0 && t.After(d.now):
		t = at(year-1, day)
	case !d.dated() && d.weekday != "":
		for back := 0; t.Weekday().String() != d.weekday || t.After(d.now); back++ {
			t = at(year, day-back)
		}
	case !d.dated() && t.After(d.now):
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
func (d *date) applyAbbreviation(t time.Time) (time.Time, error) {
	if d.abbreviated == "" {
		return t, nil
	}
	const form = "2006-01-02 15:04:05.999999999 "
	named, err := time.ParseInLocation(form+"MST", t.Format(form)+d.abbreviated, d.zone)
	if _, offset := named.Zone(); err != nil || offset == 0 && named.Location() != d.zone {
		return t, fmt.Errorf("%s is not the local time zone, and is ambiguous: give the offset, such as +02:00", d.abbreviated)
	}
	return named, nil
}
