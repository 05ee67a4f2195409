package commit

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/record"
)

func TestFailedWriterIsAvoidedWithBackoff(t *testing.T) {
	failed := record.Head{Term: 1, Writer: record.Writer{ID: "a"}}
	later := record.Head{Term: 2, Writer: record.Writer{ID: "a"}}
	other := record.Head{Term: 2, Writer: record.Writer{ID: "b"}}
	for name, c := range map[string]struct {
		failures int
		cost     time.Duration
		head     record.Head
		want     time.Duration
	}{
		"the term that failed":      {1, 0, failed, 10 * time.Second},
		"another writer":            {1, 0, other, 0},
		"a later term":              {1, 0, later, 50 * time.Millisecond},
		"after three failures":      {3, 0, later, 200 * time.Millisecond},
		"after many failures":       {30, 0, later, 10 * time.Second},
		"after a dial that ran out": {1, dialTimeout, later, 10 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			var a avoidedWriter
			for range c.failures {
				a.add(failed, c.cost)
			}
			began := time.Now()
			for a.covers(c.head) {
				time.Sleep(10 * time.Millisecond)
			}
			if got := time.Since(began); got != c.want {
				t.Errorf("%s is avoided for %v; want %v", name, got, c.want)
			}
		})
	}
}
