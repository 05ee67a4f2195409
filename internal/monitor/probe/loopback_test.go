package probe

import (
	"net/netip"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbaserpc"
)

func TestMasterOnLoopback(t *testing.T) {
	for name, c := range map[string]struct {
		address    string
		everywhere bool
		want       int
	}{
		"only there":           {"127.0.1.1", false, 1},
		"on all addresses":     {"127.0.1.1", true, 0},
		"on its own interface": {"198.18.9.9", false, 0},
	} {
		inWorld(t, "2.6.4", 1, func(w *world) {
			w.set(func() {
				w.addresses["m"] = netip.MustParseAddr(c.address)
				if w.origins[1] = w.addresses["m"]; c.everywhere {
					w.addresses["m, from outside"] = ownAddress
				}
			})
			time.Sleep(visitInterval)
			if got := w.snapshot(0).Probes.Master.RefusesAt; len(got) != c.want {
				t.Errorf("it listens %s: got refusals at %q; want %d", name, got, c.want)
			}
		})
	}
}

// The very first master writes the cluster's id only when HDFS has left safe mode.
func TestFirstMasterIsCalled(t *testing.T) {
	inWorld(t, "2.6.4", 1, func(w *world) {
		w.quorum.Put("/hbase/splitWAL", nil, 0)
		w.quorum.Delete("/hbase/running")
		w.quorum.Delete("/hbase/hbaseid")
		w.set(func() { w.answers["m"] = exception(hbaserpc.ServerNotRunning) })
		time.Sleep(2 * visitInterval)
		w.expect(0, "A1", "safe mode")
	})
}
