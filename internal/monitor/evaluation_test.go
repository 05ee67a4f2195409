package monitor

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

func TestManyClustersSlowTheDoctor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := sourcetest.NewQuorum(time.Now)
		for i := range 15 * clustersPerInterval {
			q.Put(fmt.Sprintf("/h%d/hbaseid", i), nil, 0)
		}
		l := New(Options{Quorum: q})
		go func() { _ = l.Run(t.Context()) }()
		examined := map[time.Time]bool{}
		for range 7 {
			time.Sleep(time.Second)
			l.Reevaluate()
			found, err := l.Anomalies("/h0")
			if err != nil {
				t.Fatal(err)
			}
			examined[found.Examined] = true
		}
		if state := l.State(); len(examined) != 2 || !strings.Contains(state.Problem, "every 4 s") || state.Stale {
			t.Errorf("got %d examinations in 7 s and the state %+v; want 2, and a notice", len(examined), state)
		}
	})
}
