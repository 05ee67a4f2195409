package zkserver

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
)

// The history receives the total length of outages, including a current one, and the number of leader changes.
func TestCounts(t *testing.T) {
	for _, c := range []struct {
		leaders func() int64
		want    int64
	}{{nil, -1}, {func() int64 { return 3 }, 3}} {
		synctest.Test(t, func(t *testing.T) {
			s, err := New(t.Context(), Config{History: History{Leaders: c.leaders}}, memstore.New())
			if err != nil {
				t.Fatal(err)
			}
			synctest.Wait() // a server that serves would end the outage at its next step
			if got := s.counts(); got.Leaders != c.want || got.Away != 0 {
				t.Errorf("counts() = %+v; want %d leaders and no time away", got, c.want)
			}
			s.gauges.away.begin(time.Now(), time.Now())
			time.Sleep(time.Millisecond)
			during := s.counts().Away
			s.gauges.away.end(time.Now())
			time.Sleep(time.Millisecond)
			if after := s.counts().Away; during != time.Millisecond || after != during {
				t.Errorf("away for %v during the outage, and for %v after it; want 1ms both times", during, after)
			}
			if err := s.Close(); err != nil {
				t.Error(err)
			}
		})
	}
}
