//go:build linux

package availability

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/link"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// setup is a way to run a quorum.
type setup struct {
	name  string
	size  int
	start func(*site)
}

var (
	single     = setup{"single", 1, (*site).startHquorums}
	members    = setup{"members", 3, (*site).startHquorums}
	five       = setup{"five", 5, (*site).startHquorums}
	etcds      = setup{"etcds", 3, (*site).startOnEtcds}
	zooKeepers = setup{"ZooKeeper", 3, func(q *site) { q.run(q.servers, q.startZooKeeper) }}
	tunedEtcds = setup{"tuned-etcds", 3, func(q *site) {
		q.etcdArgs = []string{"--backend-batch-interval", "10s"}
		q.startOnEtcds()
	}}
	// With this latency between them, the members have several records in flight.
	distant = setup{"distant", 3, func(q *site) {
		stop, err := q.lab.Delay(10 * time.Millisecond)
		check(q.t, err)
		peer.EndWith(q.t, stop)
		q.startHquorums()
	}}
)

// mixedVersions returns a setup in which the members with an index below old run the release at commit.
func mixedVersions(commit string, old int) setup {
	return setup{fmt.Sprintf("%d-of-%s", old, commit), 3, func(q *site) {
		released, err := peer.ReleasedHquorum(q.t.Context(), commit, nil)
		check(q.t, err)
		q.run(q.servers, func(s *server) error {
			if s.index < old {
				return q.startHquorum(s, released)
			}
			return q.startHquorum(s, "")
		})
	}}
}

// open starts a quorum on a new site.
func (s setup) open(t *testing.T) *site {
	q := newSite(t, s.size)
	s.start(q)
	return q
}

func (q *site) startZooKeeper(s *server) error {
	config := map[string]string{"initLimit": "10", "syncLimit": "5", "clientPortAddress": s.IP}
	for _, other := range q.servers {
		config[fmt.Sprint("server.", other.index+1)] = lab.Name(other.IP) + ":2888:3888"
	}
	z, err := peer.StartZooKeeper(q.t.Context(), peer.ZooKeeperOptions{
		Dir: s.dir, ID: s.index + 1, Fsync: true, Config: config, Enter: slices.Concat(s.Enter, s.disk.Enter),
	})
	if err == nil {
		s.addr = z.Addr()
		s.process.Store(z.Process)
	}
	return err
}

func (q *site) startHquorums() {
	q.run(q.servers, func(s *server) error { return q.startHquorum(s, "") })
}

// startHquorum starts the given binary, or this build if binary is empty.
func (q *site) startHquorum(s *server, binary string) (err error) {
	s.addr = s.IP + ":2181"
	o := peer.HquorumOptions{
		Binary: binary, Dir: s.dir, Addr: s.addr, Enter: slices.Concat(s.Enter, s.disk.Enter),
		Args: append([]string{"--admin-listen", s.admin()}, q.args...),
	}
	switch {
	case q.external():
		o.EtcdEndpoints = strings.Split(joinServers(q.voters, "%[2]s:2379"), ",")
	case len(q.servers) > 1:
		o.Secret = []byte(q.secret)
		o.Args = append(o.Args, "--name", s.name, "--members", joinServers(q.servers, "%s=%s:2380"))
	}
	if q.proxied {
		err = q.addProxies(s, &o)
	}
	if err == nil {
		s.hquorum, err = peer.StartHquorum(q.t.Context(), o)
	}
	if err == nil {
		s.process.Store(s.hquorum.Process)
	}
	return err
}

// startOnEtcds runs an etcd for each server, on the same disk, but with an address of its own.
func (q *site) startOnEtcds() {
	q.voters = nil
	for i, s := range q.servers {
		e := q.newServer("e", i)
		e.addr, e.disk = e.IP+":2379", s.disk
		var err error
		e.etcd, err = dial(e.addr)
		check(q.t, err)
		peer.EndWith(q.t, e.etcd.Close)
		q.voters = append(q.voters, e)
	}
	q.run(q.voters, func(e *server) error { return q.startEtcd(e, "new") })
	q.startHquorums()
}

// startEtcd starts an etcd without data. state is its --initial-cluster-state.
func (q *site) startEtcd(e *server, state string) error {
	o := peer.EtcdOptions{Dir: e.dir, Addr: e.addr, Enter: slices.Concat(e.Enter, e.disk.Enter), Args: []string{
		"--name", e.name, "--initial-cluster", joinServers(q.voters, "%s=http://%s:2380"),
		"--initial-cluster-state", state,
		"--listen-peer-urls", "http://" + e.IP + ":2380", "--initial-advertise-peer-urls", e.peerURL(),
		"--log-level", "warn",
	}}
	o.Args = append(o.Args, q.etcdArgs...)
	if q.proxied {
		o.Args = append(o.Args, "--snapshot-count", "100", "--quota-backend-bytes", strconv.Itoa(64<<20))
	}
	etcd, err := peer.StartEtcd(q.t.Context(), o)
	if err == nil {
		e.process.Store(etcd.Process)
	}
	return err
}

func (s *server) peerURL() string { return "http://" + lab.Name(s.IP) + ":2380" }

// links are the proxies of a server on a proxied site. They can break individual connections.
type links struct {
	front *link.Link   // from its clients
	back  []*link.Link // to each external etcd
	side  *link.Link   // from the servers that forward their writes, on external etcds
}

// addProxies routes a server's connections through proxies. It also halves the tick time, so that short faults exceed
// the server's timeouts.
func (q *site) addProxies(s *server, o *peer.HquorumOptions) (failed error) {
	to := func(target string) (l *link.Link, name string) {
		l, err := link.New(target, link.Options{Listen: q.lab.IP + ":0"})
		if err != nil {
			failed = err
			return nil, ""
		}
		peer.EndWith(q.t, l.Close)
		return l, strings.Replace(l.Addr(), q.lab.IP, lab.Name(q.lab.IP), 1)
	}
	s.front, _ = to(s.addr)
	o.Env = []string{"GOMAXPROCS=1", "NO_COLOR=1"}
	o.Args = append(o.Args, "--tick-time", "1000", "--min-session-timeout", "2000", "--max-client-cnxns", "0",
		"--container-check-interval", "1000")
	if !q.external() {
		return failed
	}
	s.back = make([]*link.Link, len(q.voters))
	for i, e := range q.voters {
		s.back[i], o.EtcdEndpoints[i] = to(e.addr)
	}
	relay, advertised := s.IP+":2888", ""
	s.side, advertised = to(relay)
	if q.noRelay {
		relay = "off"
	}
	o.Args = append(o.Args, "--relay-listen", relay, "--relay-advertise", advertised)
	return failed
}
