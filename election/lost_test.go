package election_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/shim"
)

func TestLostTermEndsWithItsReason(t *testing.T) {
	for _, test := range []struct {
		name string
		why  error
		do   func(t *testing.T, r *rig, a *candidate)
	}{
		{"deleted by another", election.ErrDeposed, func(t *testing.T, r *rig, _ *candidate) {
			if err := plain(t, r.server).Delete(master, -1); err != nil {
				t.Fatal(err)
			}
		}},
		{"deleted and made again by another, at once", election.ErrDeposed, func(t *testing.T, r *rig, _ *candidate) {
			data := payload.Encode("x", payload.Master{Server: name("x", 1)})
			_, err := plain(t, r.server).Multi(&zk.DeleteRequest{Path: master, Version: -1},
				&zk.CreateRequest{Path: master, Data: data, Acl: open, Flags: zk.FlagEphemeral})
			if err != nil {
				t.Fatal(err)
			}
		}},
		{"session closed", quorum.ErrClosed, func(_ *testing.T, _ *rig, a *candidate) { a.session.Close() }},
		{"out of reach", election.ErrDoubt, func(_ *testing.T, _ *rig, a *candidate) { a.line.set(true) }},
	} {
		t.Run(test.name, func(t *testing.T) {
			bubble(t, func(t *testing.T, r *rig) {
				a, see := r.candidate("a", 1), plain(t, r.server)
				term := a.campaign(t.Context()).won(t)
				time.Sleep(timeout / 3)
				test.do(t, r, a)
				lost(t, term, test.why)
				if !errors.Is(test.why, election.ErrDoubt) {
					return
				}
				if after := time.Since(term.Deadline()); after != 0 {
					t.Errorf("lost %v after the deadline", after)
				}
				// No other candidate can have become the active master yet.
				if _, stat, err := see.Get(master); err != nil || stat.Czxid != term.Epoch() {
					t.Errorf("the znode is not there any more: %+v %v", stat, err)
				}
			})
		})
	}
}

// longTimeoutClient is a client that overestimates its session timeout.
type longTimeoutClient struct{ election.Client }

func (c longTimeoutClient) Timeout() time.Duration { return 3 * c.Client.Timeout() }

// If the quorum reports that the session has expired, the term ends without a period of doubt.
func TestSessionExpired(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		a := r.candidate("a", 1, func(o *election.Options) { o.Client = longTimeoutClient{o.Client} })
		term := a.campaign(t.Context()).won(t)
		a.line.set(true)
		time.Sleep(timeout + time.Second)
		a.line.set(false)
		lost(t, term, election.ErrSession)
		if !errors.Is(term.Reason(), quorum.ErrExpired) {
			t.Error(term.Reason())
		}
	})
}

// A server in the candidate's process may lose contact with the store. The other servers then consider it dead and
// let another master take over, but not before the deadline.
func TestTheServerLosesTheStore(t *testing.T) {
	for i := range 12 {
		bubble(t, func(t *testing.T, r *rig) {
			a := r.candidate("a", 1)
			beside, err := shim.New(t.Context(), shim.Config{}, r.store.Open("/hquorum/", nil))
			if err != nil {
				t.Fatal(err)
			}
			defer beside.Close()
			see := plain(t, beside)
			term := a.campaign(t.Context()).won(t)
			time.Sleep(time.Duration(i) * timeout / 5)                      // vary the time since the last heartbeat
			for before := term.Deadline(); term.Deadline().Equal(before); { // until it has just heard from the quorum
				time.Sleep(time.Millisecond)
			}
			away := memstore.Hook(func(memstore.Call) memstore.Fault {
				return memstore.Fault{Outcome: memstore.Unavailable}
			})
			r.hook.Store(&away)
			time.Sleep(time.Until(term.Deadline()))
			if !exists(t, see, master) {
				t.Error("the office was free before the deadline")
			}
			lost(t, term, election.ErrDoubt)
			r.hook.Store(nil)
		})
	}
}

// A master that reconnects after a period of doubt finds that its term has ended.
func TestDoubtThatPasses(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		a := r.candidate("a", 1, func(o *election.Options) { o.Margin = timeout / 2 })
		see := plain(t, r.server)
		term := a.campaign(t.Context()).won(t)
		a.line.set(true)
		lost(t, term, election.ErrDoubt)
		a.line.set(false) // within the margin, so the session is still alive
		if err := term.Resign(t.Context()); err != nil {
			t.Error(err)
		}
		if a.session.Context().Err() != nil || exists(t, see, master) {
			t.Errorf("session %v, znode there %v", context.Cause(a.session.Context()), exists(t, see, master))
		}
		a.campaign(t.Context()).won(t)
	})
}

// An outage that ends before the deadline does not affect the active master.
func TestShortBreak(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		a := r.candidate("a", 1)
		term := a.campaign(t.Context()).won(t)
		for range 5 {
			a.line.set(true)
			time.Sleep(timeout / 2)
			a.line.set(false)
			time.Sleep(timeout / 2)
		}
		if term.Reason() != nil {
			t.Error(term.Reason())
		}
	})
}
