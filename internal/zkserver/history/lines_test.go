package history

import (
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// Reading a period skips most of a long file, but no line of the period, even after the clock has jumped.
func TestReadPeriod(t *testing.T) {
	dir, began := t.TempDir(), time.Unix(1e9, 0)
	var text []byte
	var all []Load
	for minute := range 30_000 {
		l := Load{At: began.Add(time.Duration(minute) * time.Minute)}
		switch minute / 2000 {
		case 3:
			l.At = l.At.AddDate(-30, 0, 0)
		case 9:
			l.At = l.At.AddDate(1, 0, 0)
		}
		text, all = append(text, l.line()...), append(all, l)
	}
	if err := writeLines(dir, loadsFile, os.O_TRUNC, text); err != nil {
		t.Fatal(err)
	}
	for hour := time.Duration(0); hour < 500; hour += 13 {
		since, until := began.Add(hour*time.Hour), began.Add((hour+13)*time.Hour)
		outside := func(l Load) bool { return l.At.Before(since) || !l.At.Before(until) }
		want := slices.DeleteFunc(slices.Clone(all), outside)
		if got, err := Loads(dir, since, until); err != nil || !slices.Equal(got, want) {
			t.Errorf("Loads(hour %d) has %d lines, %v; want %d", hour, len(got), err, len(want))
		}
		read := 0
		if err := readPeriod(dir, loadsFile, timeOfLoad, since, until, func(string) { read++ }); read > len(all)/3 {
			t.Errorf("readPeriod(hour %d) has read %d of %d lines, %v; want few", hour, read, len(all), err)
		}
	}
}

// As soon as an outage is over, it gets a line that starts when the outage did. A query for any part of the
// outage finds that line.
func TestOutageIsDated(t *testing.T) {
	for _, length := range []time.Duration{20 * time.Second, 10 * time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			dir, counts := t.TempDir(), Counts{}
			m := newMeter(dir, func() Counts { return counts })
			pass := func(d, away time.Duration) {
				time.Sleep(d)
				counts.Away += away
				if err := m.sample(time.Minute); err != nil {
					t.Fatal(err)
				}
			}
			pass(30*time.Second, 0)
			want := []Load{{At: time.Unix(time.Now().Unix(), 0), Away: length}}
			pass(length, length)
			pass(time.Second, 0)
			got, err := Loads(dir, time.Now().Add(-5*time.Second), time.Time{})
			if err != nil || !slices.Equal(got, want) {
				t.Errorf("got %+v, %v, want %+v", got, err, want)
			}
		})
	}
}
