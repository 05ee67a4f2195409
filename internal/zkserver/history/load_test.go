package history

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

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
