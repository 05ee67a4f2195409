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

// newSite marks the test as parallel, and starts two servers on the newest etcd.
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

// awaitNoServers waits until no server is registered.
func (s *site) awaitNoServers() {
	poll.Until(s, waitLimit, "the end of the servers' leases", func() bool {
		keys, err := s.admin.Get(s.Context(), "/hquorum/m/server/", clientv3.WithPrefix())
		return err == nil && keys.Count == 0
	})
}

func TestVisitorOfACopyStopsOnlyItself(t *testing.T) {
	suite.In(t, suite.Compat)
	s := newSite(t)
	holder, visitor := s.create("/lock", zk.FlagEphemeral), s.servers[1]
	peer.Need(s, visitor.Terminate(waitLimit)) // or it may see a write that the copy lacks, and refuse the copy
	rehearsal := s.clone()
	rehearsal.servers = s.servers[1:]
	setEndpoints(visitor, rehearsal.etcd.Endpoint())
	rehearsal.restartServers()
	rehearsal.create("/trial", 0).Close()
	rehearsal.restartServers()
	rehearsal.stopServers()

	setEndpoints(visitor, s.etcd.Endpoint())
	seen := filepath.Join(visitor.DataDir(), "SEEN")
	s.wantRefusal(visitor, "remove "+seen)
	s.awaitFindings("Q15 Q2", "remove SEEN")
	s.stopServers()
	s.awaitNoServers()
	s.wantRefusal(visitor, "--restored") // the others' absence is no new evidence

	peer.Need(s, os.Remove(seen))
	s.restartServers()
	s.awaitFindings("", "")
	poll.UntilNil(s, waitLimit, "the lock", func() error { _, err := holder.Set("/lock", nil, -1); return err })

	s.must(peer.Client(s, visitor.Addr(), waitLimit).Create("/precious", nil, 0, zk.WorldACL(zk.PermAll)))
	s.stopServers()
	s.rebuildEtcd()
	s.followAdvice(s.wantRefusal(visitor, "there is no data")) // from a history that also has the rehearsal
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
		poll.Until(s, waitLimit, "the visitor's verdict", func() bool { return visitor.Said("other servers serve") })
	}
	s.must(holder.Set("/lock", nil, -1))
	s.create("/after", 0)
	s.awaitFindings("Q15", "a lock may have two holders")

	s.stopServers()
	s.awaitNoServers()
	s.wantRefusal(rehearsal.servers[0], "--restored") // it remembers that the others have served
}

// The copy of etcd holds the address of the real quorum's writer, and the secret that this writer accepts.
func TestServerOnACopyEndsNoRealSession(t *testing.T) {
	suite.In(t, suite.Compat)
	s := newSite(t, "--min-session-timeout", "3s")
	holder := peer.Client(s, s.servers[0].Addr(), 3*time.Second)
	s.must(holder.Create("/lock", nil, zk.FlagEphemeral, zk.WorldACL(zk.PermAll)))
	s.awaitFindings("", "")
	rehearsal := s.clone()
	rehearsal.awaitNoServers()
	guest := peer.Serve(s, 1, peer.HquorumOptions{EtcdEndpoints: []string{rehearsal.etcd.Endpoint()}})[0]
	poll.Until(s, waitLimit, "the session's end in the copy", func() bool { return guest.Said("its server is gone") })
	s.must(holder.Set("/lock", nil, -1))
}

// After a real restore, a server without saved state may start first. The operator then has to decide.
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
	s.wantRefusal(s.servers[1], "start once with --restored")
	s.wantOutput(`(?s)CRITICAL +Q15 .*two\s+holders.*--restored.*SEEN`, "doctor")
	s.servers[1].SetEnv("HQUORUM_RESTORED=true")
	peer.Need(s, s.servers[1].Restart())
	s.create("/lock", zk.FlagEphemeral)
	s.awaitFindings("Q10", "")
}

func TestLeftOverRestoredEndsNoSession(t *testing.T) {
	suite.In(t, suite.Compat)
	s := newSite(t)
	holder := s.create("/lock", zk.FlagEphemeral)
	s.servers[1].SetEnv("HQUORUM_RESTORED=true")
	peer.Need(s, s.servers[1].Restart())
	s.awaitFindings("", "")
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
		setEndpoints(h, s.etcd.Endpoint())
	}
	s.restartServers()
	poll.UntilNil(s, waitLimit, "the lock", func() error { _, err := holder.Set("/lock", nil, -1); return err })
	s.awaitFindings("", "")
}
