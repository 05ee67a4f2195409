package conn_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/internal/zkserver/conn/conntest"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
)

// A restore that keeps the sessions can leave a client ahead. Its attempts must not keep its session alive.
func TestClientAheadLearnsOfItsExpiry(t *testing.T) {
	run(t, zkserver.Config{}, func(r *rig) {
		request, began := resume(r.client().Session), time.Now()
		request.LastZxidSeen = r.server.Zxid() + replica.ZxidsPerDay
		for ; time.Since(began) < 2*time.Minute; time.Sleep(time.Second) {
			s, answered := r.dial().Handshake(request)
			if !answered {
				continue
			}
			if s.SessionID != 0 || time.Since(began) < time.Minute {
				r.Errorf("got %+v after %v; want an expiry after the timeout", s, time.Since(began))
			}
			return
		}
		r.Error("got no answer; want an expiry")
	})
}

// syncHook is a store that calls a function before its next Sync.
type syncHook struct {
	store.Store
	before atomic.Pointer[func() error]
}

func (s *syncHook) Sync(ctx context.Context) (store.Revision, error) {
	if before := s.before.Swap(nil); before != nil {
		if err := (*before)(); err != nil {
			return 0, err
		}
	}
	return s.Store.Sync(ctx)
}

func TestOnlyACurrentServerRespondsExpired(t *testing.T) {
	for name, test := range map[string]struct {
		meanwhile func(*rig) error
		expired   bool
	}{
		"it is current":       {func(*rig) error { return nil }, true},
		"it cannot catch up":  {func(*rig) error { return store.ErrUnavailable }, false},
		"the quorum has left": {func(r *rig) error { return r.server.Leave(r.Context()) }, false},
	} {
		run(t, zkserver.Config{}, func(r *rig) {
			st := &syncHook{Store: r.store.Open("/hquorum/", nil)}
			server, err := zkserver.New(r.Context(), zkserver.Config{}, st)
			if err != nil {
				r.Fatal(err)
			}
			defer server.Close()
			nc, err := server.Dial(r.Context())
			if err != nil {
				r.Fatal(err)
			}
			password := r.client().Session.Password
			synctest.Wait()
			st.before.Store(new(func() error { return test.meanwhile(r) }))
			s, answered := conntest.New(r, nc).Handshake(proto.ConnectRequest{
				Timeout: 30000, SessionID: 7, Password: password, LastZxidSeen: server.Zxid() + replica.ZxidsPerDay,
			})
			if answered != test.expired || s.SessionID != 0 {
				r.Errorf("%s: got %+v, answered: %v; want an expiry: %v", name, s, answered, test.expired)
			}
		})
	}
}
