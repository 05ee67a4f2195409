package away

import (
	"errors"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// lookUp is how gohbase finds hbase:meta: a session of 30 s, and one read.
func lookUp(t *testing.T, addr string) (took time.Duration, err error) {
	t.Helper()
	start := time.Now()
	c := peer.Client(t, addr, 30*time.Second)
	defer c.Close()
	_, _, err = c.Get("/hbase/meta-region-server")
	return time.Since(start), err
}

// The test that this project began with: with its store closed, a look-up hung for
// 30 s. It fails at once, and says that there is no server.
func TestLookUpWithoutStore(t *testing.T) {
	suite.In(t, suite.Faults)
	for _, f := range faults {
		if f.name != "killed" && f.name != "hangs" {
			continue
		}
		t.Run(f.name, func(t *testing.T) {
			b := f.setUp(t)
			h := startShim(t, b.endpoints)
			if took, err := lookUp(t, h.Addr()); !errors.Is(err, zk.ErrNoNode) {
				t.Fatalf("with the store: %v after %v", err, took)
			}
			b.away()
			took, err := lookUp(t, h.Addr())
			t.Logf("just after the store went: %v after %v", err, took.Round(time.Millisecond))
			limit := knowing + telling
			if !f.refused {
				limit += holding
			}
			if took > limit || err == nil {
				t.Errorf("just after the store went: %v after %v", err, took)
			}
			if !f.refused {
				time.Sleep(time.Second)
			}
			poll.Until(t, knowing, "hquorum knows", func() bool {
				got, _ := peer.FourLetters(h.Addr(), "ruok")
				return got != "imok"
			})
			for range 3 {
				took, err := lookUp(t, h.Addr())
				t.Logf("without the store: %v after %v", err, took.Round(time.Millisecond))
				if took > 3*time.Second || !errors.Is(err, zk.ErrNoServer) {
					t.Errorf("without the store: %v after %v", err, took)
				}
			}
			for word, want := range map[string]string{
				"isro": "null", "srvr": "This ZooKeeper instance is not currently serving requests\n",
			} {
				if got, err := peer.FourLetters(h.Addr(), word); got != want {
					t.Errorf("%s: %q, %v", word, got, err)
				}
			}
		})
	}
}
