package away

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// stall is how long a client may wait for a write while a member of three is lost,
// the leader at worst: for a write whose outcome nobody will tell (4 s), to come back
// with its session, and what a busy machine adds.
const stall = 8 * time.Second

// One member of three, whichever it is, may stop or be killed: clients are served on.
func TestMinority(t *testing.T) {
	suite.In(t, suite.Faults)
	members := startCluster(t)
	var endpoints []string
	for _, m := range members {
		endpoints = append(endpoints, m.Endpoint())
	}
	h := startShim(t, endpoints)
	w := &writer{client: open(t, h.Addr(), long), shim: h}
	for name, fault := range map[string]struct{ begin, end func(m *peer.Etcd) error }{
		"stopped": {begin: func(m *peer.Etcd) error { return m.Signal(syscall.SIGSTOP) }, end: func(m *peer.Etcd) error { return m.Signal(syscall.SIGCONT) }},
		"killed":  {begin: func(m *peer.Etcd) error { return m.Kill() }, end: (*peer.Etcd).Restart},
	} {
		for i, m := range members { // one of them is the leader when it comes to it
			t.Run(fmt.Sprintf("%s %d", name, i), func(t *testing.T) {
				w.t = t
				end := time.Now().Add(outage)
				check(t, fault.begin(m))
				defer func() { check(t, fault.end(m)) }()
				longest, lost := w.writes(end)
				t.Logf("longest stall %v, connections lost %d", longest.Round(time.Millisecond), lost)
				if longest > stall {
					t.Errorf("a client waited %v for its write", longest)
				}
			})
		}
	}
}

// writer is a client that comes back with its session when it loses its connection.
type writer struct {
	*client
	shim *peer.Hquorum
}

// writes writes until a time has come, and tells the longest time between two writes
// that were acknowledged, and how many connections that took.
func (w *writer) writes(until time.Time) (longest time.Duration, lost int) {
	w.t.Helper()
	for last := time.Now(); last.Before(until); {
		f, err := w.ask(wire.Op{Code: wire.SetData, Path: "/", Version: -1})
		if err == nil && f.Err == wire.OK {
			longest = max(longest, time.Since(last))
			last = time.Now()
			continue
		}
		lost++
		within(w.t, patience, "the client comes back", func() bool {
			back, err := connect(w.t, w.shim.Addr(), w.again())
			if err == nil {
				w.client = back
			}
			return err == nil
		})
	}
	return longest, lost
}
