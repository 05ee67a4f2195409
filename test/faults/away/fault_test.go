package away

import (
	"context"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/test/harness/link"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// fault is a way for the backend to be gone.
type fault struct {
	name string
	// setUp starts what hquorum is to run on.
	setUp func(t *testing.T) backend
	// stops says that the clocks of etcd's leases stop too, or start again.
	stops bool
	// refused says that hquorum learns at once that etcd is gone.
	refused bool
}

// backend is an etcd, or several, that can go away.
type backend struct {
	endpoints []string
	away      func()
	// back returns when etcd answers again.
	back func()
}

var faults = []fault{
	{"killed", killed, true, true},
	{"stopped", stopped, false, false},
	{"hangs", cut(hangs), false, false},
	{"refuses", cut(link.Rule{Reset: true}), false, true},
	{"quorum lost", quorumLost(2), true, false},
	{"all killed", quorumLost(3), true, true},
}

func startEtcd(t *testing.T, options peer.EtcdOptions) *peer.Etcd {
	t.Helper()
	options.Progress = func(line string) { t.Log(line) }
	e, err := peer.StartEtcd(context.Background(), options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = e.Stop() })
	return e
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func killed(t *testing.T) backend {
	e := startEtcd(t, peer.EtcdOptions{})
	return backend{
		endpoints: []string{e.Endpoint()},
		away:      func() { check(t, e.Kill()) },
		back:      func() { check(t, e.Restart()) },
	}
}

func stopped(t *testing.T) backend {
	e := startEtcd(t, peer.EtcdOptions{})
	t.Cleanup(func() { _ = e.Signal(syscall.SIGCONT) })
	return backend{
		endpoints: []string{e.Endpoint()},
		away:      func() { check(t, e.Signal(syscall.SIGSTOP)) },
		back:      func() { check(t, e.Signal(syscall.SIGCONT)) },
	}
}

// hangs makes a link take connections and bytes, and pass nothing on until it heals.
var hangs = link.Rule{Up: link.Way{Cut: true}, Down: link.Way{Cut: true}}

func newLink(t *testing.T, to string) *link.Link {
	t.Helper()
	l, err := link.New(to, link.Options{})
	check(t, err)
	peer.EndWith(t, l.Close)
	return l
}

func cut(how link.Rule) func(t *testing.T) backend {
	return func(t *testing.T) backend {
		l := newLink(t, startEtcd(t, peer.EtcdOptions{}).Endpoint())
		return backend{
			endpoints: []string{l.Addr()},
			away:      func() { l.Set(how) },
			back:      func() { l.Heal() },
		}
	}
}

// quorumLost loses so many of three members.
func quorumLost(n int) func(t *testing.T) backend {
	return func(t *testing.T) backend {
		members := startCluster(t)
		b := backend{}
		for _, m := range members {
			b.endpoints = append(b.endpoints, m.Endpoint())
		}
		b.away = func() {
			for _, m := range members[:n] {
				check(t, m.Kill())
			}
		}
		b.back = func() { together(t, n, func(i int) error { return members[i].Restart() }) }
		return b
	}
}

// startCluster starts three etcd members.
func startCluster(t *testing.T) []*peer.Etcd {
	t.Helper()
	members, err := peer.StartEtcdCluster(context.Background(), 3, func(line string) { t.Log(line) })
	check(t, err)
	t.Cleanup(func() {
		for _, m := range members {
			_ = m.Stop()
		}
	})
	return members
}

// together does n things at once.
func together(t *testing.T, n int, do func(i int) error) {
	t.Helper()
	errs := make([]error, n)
	var all sync.WaitGroup
	for i := range n {
		all.Go(func() { errs[i] = do(i) })
	}
	all.Wait()
	for _, err := range errs {
		check(t, err)
	}
}

// startShim starts hquorum on a backend.
func startShim(t *testing.T, endpoints []string, args ...string) *peer.Hquorum {
	t.Helper()
	h := peer.Serve(t, 1, peer.HquorumOptions{
		EtcdEndpoints: endpoints, Admin: true, Args: append([]string{"--4lw-whitelist", "*"}, args...),
	})[0]
	peer.EndWith(t, func() error { return h.Kill() }) // its store may be gone
	return h
}

// outage is how long the backend stays away: longer than the shortest session.
const outage = 6 * time.Second
