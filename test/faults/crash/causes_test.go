package crash

import (
	"context"
	"encoding/json"
	"net"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/zksource"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/liveness"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// watcher is a program that follows region servers through the client ports alone.
type watcher struct {
	*testing.T
	*liveness.Watcher
	lastDialled atomic.Value // the last server that has accepted a connection
}

func newWatcher(t *testing.T, servers ...string) *watcher {
	p := &watcher{T: t}
	source, err := zksource.New(zksource.Options{
		Servers: servers, Roots: []string{"/hbase"},
		Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
			c, err := new(net.Dialer).DialContext(ctx, network, address)
			if err == nil {
				p.lastDialled.Store(address)
			}
			return c, err
		},
	})
	check(t, err)
	p.Watcher = liveness.WatchSource(source, liveness.WatchOptions{})
	t.Cleanup(p.Close)
	return p
}

func (p *watcher) next() liveness.Event {
	p.Helper()
	ctx, cancel := context.WithTimeout(p.Context(), waitLimit)
	defer cancel()
	e, err := p.Next(ctx)
	check(p.T, err)
	return e
}

// wantOffline checks how the explanation of the next departure begins.
func (p *watcher) wantOffline(want string) {
	p.Helper()
	if e, ok := p.next().(liveness.Offline); !ok || !strings.HasPrefix(e.Explanation, want) {
		p.Errorf("got %+v, want an Offline with %q", e, want)
	}
}

// joinAndLeave registers a region server and closes its session. It checks the cause that each watcher reports.
func joinAndLeave(t *testing.T, server, name string, acl []zk.ACL, want map[*watcher]string) {
	t.Helper()
	c := connect(t, server)
	_, err := c.Create(znodeOf(name), nil, zk.FlagEphemeral, acl)
	check(t, err)
	for p := range want {
		p.next()
	}
	c.Close()
	for p, explanation := range want {
		p.wantOffline(explanation)
	}
}

// TestCausesOverTheClientPort kills one region server, and then another one together with the member that the watcher
// is connected to.
func TestCausesOverTheClientPort(t *testing.T) {
	suite.In(t, suite.Faults)
	onBothStores(t, func(t *testing.T, o peer.HquorumOptions) {
		members := peer.Serve(t, 3, o)
		p := newWatcher(t, members[0].Addr(), members[1].Addr(), members[2].Addr())
		poll.Until(t, waitLimit, "the first look", func() bool { _, ready := p.Model().Observed(); return ready })
		at := slices.IndexFunc(members, func(m *peer.Hquorum) bool { return m.Addr() == p.lastDialled.Load() })
		members[at], members[2] = members[2], members[at]
		s := &site{T: t, members: members, client: connect(t, members[0].Addr())}
		s.create("/hbase", "/hbase/rs", "/hbase/hbaseid")
		var servers []*regionServer
		for range 2 {
			address := peer.FreeAddress(t)
			server, found := launchRegionServer(t, localMachine, members[0].Addr(), address, address, "keeps")
			servers, s.starting = append(servers, server), append(s.starting, found)
			p.next()
		}
		s.awaitProbes()

		// As in a secure HBase, the program may list these two but not read them.
		private := zk.DigestACL(zk.PermAll, "hbase", "secret")
		_, err := s.client.Create(znodeOf("127.0.0.1:1"), nil, zk.FlagEphemeral, private)
		check(t, err)
		p.next()
		joinAndLeave(t, members[1].Addr(), "127.0.0.1:2", private, map[*watcher]string{p: "exited"})

		check(t, servers[0].Process.Kill())
		p.wantOffline("crashed")
		check(t, members[2].Kill(), servers[1].Process.Kill())
		p.wantOffline("crashed")

		rows := func(output string) []hbasemodel.Leaver {
			var dead struct{ Rows []hbasemodel.Leaver }
			_ = json.Unmarshal([]byte(output), &dead) // no rows after an error
			return dead.Rows
		}
		for n, m := range members[:2] {
			var want []hbasemodel.Leaver
			poll.Until(t, waitLimit, "three departures", func() bool {
				want = rows(s.query(n, "rs", "--dead", "-o", "json"))
				return len(want) == 3
			})
			output, _ := s.hquorum("rs", "--dead", "-o", "json", "--zk", m.Addr())
			if got := rows(output); !reflect.DeepEqual(got, want) {
				t.Errorf("with --zk got\n%+v, want\n%+v", got, want)
			}
		}
	})
}

func TestZooKeeperReportsNoCauses(t *testing.T) {
	suite.In(t, suite.Faults)
	zookeeper, err := peer.StartZooKeeper(t.Context(), peer.ZooKeeperOptions{})
	check(t, err)
	peer.Own(t, zookeeper)
	(&site{T: t, client: connect(t, zookeeper.Addr())}).create("/hbase", "/hbase/rs")
	p := newWatcher(t, zookeeper.Addr())
	for name, acl := range map[string][]zk.ACL{
		"127.0.0.1:1": zk.WorldACL(zk.PermAll), "127.0.0.1:2": zk.DigestACL(zk.PermAll, "hbase", "secret"),
	} {
		joinAndLeave(t, zookeeper.Addr(), name, acl, map[*watcher]string{p: "cause unknown"})
	}
}
