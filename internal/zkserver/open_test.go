package zkserver

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/shim/store"
)

// While etcd elects a leader, it refuses calls at once. A refusal that lasts must still end the start.
func TestStartOutlastsAnElection(t *testing.T) {
	for name, method := range map[string]memstore.Method{"Load": memstore.Load, "Grant": memstore.Grant} {
		for outage, want := range map[time.Duration]error{8 * time.Second: nil, time.Minute: store.ErrUnavailable} {
			synctest.Test(t, func(t *testing.T) {
				began, created := time.Now(), new(atomic.Bool)
				st := memstore.NewServer(memstore.Options{}).Open("/x/", func(c memstore.Call) memstore.Fault {
					if len(c.Txn.Ops) > 0 { // until the tree exists, New waits without a limit
						created.Store(true)
					}
					if created.Load() && c.Method == method && time.Since(began) < outage {
						return memstore.Fault{Outcome: memstore.Unavailable}
					}
					return memstore.Fault{}
				})
				s, err := New(t.Context(), Config{}, st)
				if err == nil {
					err = s.Close()
				}
				if !errors.Is(err, want) {
					t.Errorf("%s is refused for %v: got %v; want %v", name, outage, err, want)
				}
			})
		}
	}
}
