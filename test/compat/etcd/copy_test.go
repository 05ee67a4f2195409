package etcd_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/link"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// newSite starts two servers on the newest etcd, for a test that runs beside others.
func newSite(t *testing.T, args ...string) *site {
	t.Helper()
	t.Parallel()
	s := &site{T: t}
	s.startEtcd(peer.EtcdOptions{})
	s.serve(s.etcd.Endpoint(), args...)
	return s
}

// clone returns a site without servers, whose etcd is a copy with the same cluster ID.
func (s *site) clone() *site {
	c, backup, url := &site{T: s.T}, filepath.Join(s.TempDir(), "backup"), s.etcd.PeerURL()
	c.startEtcd(peer.EtcdOptions{})
	peer.Need(s, errors.Join(s.etcd.Snapshot(s.Context(), backup),
		c.etcd.Restore(s.Context(), backup, "--initial-cluster", "test="+url, "--initial-advertise-peer-urls", url),
		c.etcd.Restart()))
	return c
}

// awaitUnserved waits until no server is registered.
func (s *site) awaitUnserved() {
	poll.Until(s, patience, "the end of the servers' leases", func() bool {
		keys, err := s.admin.Get(s.Context(), "/hquorum/m/server/", clientv3.WithPrefix())
		return err == nil && keys.Count == 0
	})
}

func TestVisitorOfACopyStopsOnlyItself(t *testing.T) {
	suite.In(t, suite.Compat)
	s := newSite(t)
	holder, visitor := s.create("/lock", zk.FlagEphemeral), s.servers[1]
	peer.Need(s, visitor.Terminate(patience)) // or it may see a write that the copy lacks, and refuse the copy
	rehearsal := s.clone()
	rehearsal.servers = s.servers[1:]
	point(visitor, rehearsal.etcd.Endpoint())
	rehearsal.restartServers()
	rehearsal.create("/trial", 0).Close()
	rehearsal.restartServers()
	rehearsal.stopServers()

	point(visitor, s.etcd.Endpoint())
	seen := filepath.Join(visitor.DataDir(), "SEEN")
	s.refuses(visitor, "remove "+seen)
	s.finds("Q15 Q2", "remove SEEN")
	s.stopServers()
	s.awaitUnserved()
	s.refuses(visitor, "--restored") // the others' absence is no new evidence

	peer.Need(s, os.Remove(seen))
	s.restartServers()
	s.finds("", "")
	poll.UntilNil(s, patience, "the lock", func() error { _, err := holder.Set("/lock", nil, -1); return err })

	s.must(peer.Client(s, visitor.Addr(), patience).Create("/precious", nil, 0, zk.WorldACL(zk.PermAll)))
	s.stopServers()
	s.rebuild()
	s.obey(s.refuses(visitor, "there is no data")) // from a history that also has the rehearsal
	s.create("/trial", 0)
}

// A load balancer or a DNS name takes a running server from the copy to the real etcd.
func TestRunningVisitorStopsOnlyItself(t *testing.T) {
	suite.In(t, suite.Compat)
	s := newSite(t)
	holder := s.create("/lock", zk.FlagEphemeral)
	rehearsal := s.clone()
	balancer, err := link.New(rehearsal.etcd.Endpoint(), link.Options{})
	peer.Need(s, err)
	rehearsal.serve(balancer.Addr())
	rehearsal.create("/trial", 0).Close()

	peer.Need(s, balancer.Close())
	balancer, err = link.New(s.etcd.Endpoint(), link.Options{Listen: balancer.Addr()})
	peer.Need(s, err)
	peer.EndWith(s, balancer.Close)
	for _, visitor := range rehearsal.servers {
		poll.Until(s, patience, "the visitor's verdict", func() bool { return visitor.Said("other servers serve") })
	}
	s.must(holder.Set("/lock", nil, -1))
	s.create("/after", 0)
	s.finds("Q15", "a lock may have two holders")

	s.stopServers()
	s.awaitUnserved()
	s.refuses(rehearsal.servers[0], "--restored") // it remembers that the others have served
}

// The copy names the real quorum's writer, and has the secret that this writer accepts.
func TestServerOnACopyEndsNoRealSession(t *testing.T) {
	suite.In(t, suite.Compat)
	s := newSite(t, "--min-session-timeout", "3s")
	holder := peer.Client(s, s.servers[0].Addr(), 3*time.Second)
	s.must(holder.Create("/lock", nil, zk.FlagEphemeral, zk.WorldACL(zk.PermAll)))
	s.finds("", "")
	rehearsal := s.clone()
	rehearsal.awaitUnserved()
	guest := peer.Serve(s, 1, peer.HquorumOptions{EtcdEndpoints: []string{rehearsal.etcd.Endpoint()}})[0]
	poll.Until(s, patience, "the session's end in the copy", func() bool { return guest.Said("its server is gone") })
	s.must(holder.Set("/lock", nil, -1))
}

// After a real restore, a server that remembers nothing may start first. The operator then decides.
func TestRestoreBesideAnUnawareServer(t *testing.T) {
	suite.In(t, suite.Compat)
	s := newSite(t)
	s.servers[0].Drop("--data-dir")
	s.create("/lock", zk.FlagEphemeral)
	restore := s.backUp("--initial-cluster-token", "another")
	s.create("/lost", 0)
	s.stopServers()
	restore()
	peer.Need(s, s.servers[0].Restart())
	s.refuses(s.servers[1], "start once with --restored")
	s.says(`(?s)CRITICAL +Q15 .*two\s+holders.*--restored.*SEEN`, "doctor")
	s.servers[1].SetEnv("HQUORUM_RESTORED=true")
	peer.Need(s, s.servers[1].Restart())
	s.create("/lock", zk.FlagEphemeral)
	s.finds("Q10", "")
}

func TestLeftOverRestoredEndsNoSession(t *testing.T) {
	suite.In(t, suite.Compat)
	s := newSite(t)
	holder := s.create("/lock", zk.FlagEphemeral)
	s.servers[1].SetEnv("HQUORUM_RESTORED=true")
	peer.Need(s, s.servers[1].Restart())
	s.finds("", "")
	s.must(holder.Set("/lock", nil, -1))
}

// The steps are those of "Moving to another etcd" in docs/etcd.md.
func TestMoveToAnotherEtcd(t *testing.T) {
	suite.In(t, suite.Compat)
	s := newSite(t)
	holder, old := s.create("/lock", zk.FlagEphemeral), s.etcd.Endpoint()
	s.startEtcd(peer.EtcdOptions{})
	s.stopServers()
	s.must(s.run("snapshot", "save", "--etcd-endpoints", old, "tree.snap"))
	s.must(s.run("snapshot", "restore", "--etcd-endpoints", s.etcd.Endpoint(), "--keep-sessions", "tree.snap"))
	for _, h := range s.servers {
		point(h, s.etcd.Endpoint())
	}
	s.restartServers()
	poll.UntilNil(s, patience, "the lock", func() error { _, err := holder.Set("/lock", nil, -1); return err })
	s.finds("", "")
}
