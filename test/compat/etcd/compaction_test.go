package etcd_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const smallQuota = 32 << 20

// severalChecks is long enough for a server to check the size of etcd's history several times.
const severalChecks = 4 * time.Second

func (s *site) startSmallEtcd() {
	s.Helper()
	s.startEtcd(peer.EtcdOptions{Args: []string{fmt.Sprint("--quota-backend-bytes=", smallQuota)}})
}

// fill calls write until etcd uses a percentage of its quota, or a server compacts it. It returns the last revision.
func (s *site) fill(percent int64, write func(i int)) (revision int64) {
	s.Helper()
	ctx, i := s.Context(), 0
	poll.Until(s, waitLimit, "a larger database", func() bool {
		i++
		write(i)
		s.must(pb.NewMaintenanceClient(s.admin.ActiveConnection()).Hash(ctx, &pb.HashRequest{})) // commits
		status, err := s.admin.Status(ctx, s.etcd.Endpoint())
		peer.Need(s, err)
		revision = status.Header.Revision
		return status.DbSizeInUse >= smallQuota/100*percent || s.compacted()
	})
	return revision
}

func (s *site) put(key string) { s.must(s.admin.Put(s.Context(), key, strings.Repeat("x", 200<<10))) }

// A neighbour is another program on the same etcd. Overwriting one key grows etcd's history, and writing new keys grows
// its current data.
func (s *site) writeNeighbourHistory(int) { s.put("/neighbour") }
func (s *site) writeNeighbourData(i int)  { s.put(fmt.Sprint("/neighbour/", i)) }

// znodeWriter returns a function that sets a znode a number of times, to values of a size.
func (s *site) znodeWriter(times, size int) func(int) {
	c := peer.Client(s, s.servers[0].Addr(), waitLimit)
	path, err := c.Create("/position", nil, zk.FlagSequence, zk.WorldACL(zk.PermAll))
	peer.Need(s, err)
	return func(int) {
		for range times {
			s.must(c.Set(path, make([]byte, size), -1))
		}
		time.Sleep(100 * time.Millisecond) // a server checks twice a second, and this quota is tiny
	}
}

// hasRevision reports whether etcd still has a revision.
func (s *site) hasRevision(revision int64) bool {
	s.Helper()
	_, err := s.admin.Get(s.Context(), "/neighbour", clientv3.WithRev(revision), clientv3.WithCountOnly())
	if !errors.Is(err, rpctypes.ErrCompacted) {
		peer.Need(s, err)
	}
	return err == nil
}

func (s *site) compacted() bool {
	return slices.ContainsFunc(s.servers, func(h *peer.Hquorum) bool { return h.Said("compacted the older part") })
}

func TestDefaultEtcdDoesNotFillUp(t *testing.T) {
	suite.In(t, suite.Compat)
	onBothVersions(t, func(s *site) {
		s.startSmallEtcd()
		s.serve(s.etcd.Endpoint())
		c := s.create("/position", zk.FlagEphemeral)
		events := s.admin.Watch(s.Context(), "/neighbour")
		const size = 100 << 10
		for i := range smallQuota / 2 * 3 / size {
			s.must(c.Set("/position", make([]byte, size), -1))
			s.must(s.admin.Put(s.Context(), "/neighbour", fmt.Sprint(i)))
			if got := <-events; len(got.Events) != 1 {
				s.Fatalf("the neighbour's watch got %v, %v for write %d; want its event", got.Events, got.Err(), i)
			}
			time.Sleep(70 * time.Millisecond)
		}
		if kept, logged := s.hasRevision(2), s.compacted(); kept || !logged {
			s.Errorf("the first revisions are kept: %t, a compaction is logged: %t; want only the latter", kept, logged)
		}
		s.wantOutput("ok", "health")
	})
}

func TestCompactionWaitsForHalfOfTheQuota(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	onBothVersions(t, func(s *site) {
		s.startSmallEtcd()
		s.serve(s.etcd.Endpoint())
		recent := s.fill(42, s.znodeWriter(2, 100<<10))
		if time.Sleep(severalChecks); !s.hasRevision(2) || s.compacted() {
			s.Fatal("got a compaction at 42% of the quota; want none")
		}
		s.stopServers()
		s.wipeDataDirs(s.servers...) // so only etcd can show whose history it holds
		s.restartServers()
		s.fill(56, s.znodeWriter(2, 100<<10))
		poll.Until(s, waitLimit, "a compaction", s.compacted)
		if time.Sleep(severalChecks); s.hasRevision(2) || !s.hasRevision(recent) {
			s.Errorf("revision 2 is kept: %t, and %d: %t; want only the newer",
				s.hasRevision(2), recent, s.hasRevision(recent))
		}
	})
}

// Most of a small write is etcd's own overhead, which hquorum estimates.
func TestSmallWritesAreCompactedInTime(t *testing.T) {
	suite.In(t, suite.Compat)
	s := &site{T: t}
	s.startEtcd(peer.EtcdOptions{Args: []string{fmt.Sprint("--quota-backend-bytes=", smallQuota), "--unsafe-no-fsync"}})
	s.serve(s.etcd.Endpoint())
	write := s.znodeWriter(1000, 10)
	s.fill(25, write) // in two steps, because each has a time limit
	s.fill(62, write)
	poll.Until(s, waitLimit, "a compaction", s.compacted)
}

func TestCompactionSparesANeighbour(t *testing.T) {
	suite.In(t, suite.Compat)
	for name, write := range map[string]func(*site, int){
		"data": (*site).writeNeighbourData, "history": (*site).writeNeighbourHistory,
	} {
		t.Run(name, func(t *testing.T) {
			onBothVersions(t, func(s *site) {
				s.startSmallEtcd()
				s.fill(40, func(i int) { write(s, i) })
				s.serve(s.etcd.Endpoint())
				s.fill(56, func(i int) { write(s, -i) })
				own := s.znodeWriter(2, 100<<10)
				s.fill(66, own)
				if s.awaitFindings("Q18", "its own revisions take only"); !s.hasRevision(2) || s.compacted() {
					s.Fatal("got a compaction of an etcd that another program fills; want none")
				}
				s.fill(85, own)
				poll.Until(s, waitLimit, "a compaction for hquorum's own revisions", s.compacted)
			})
		})
	}
}

func TestCompactionIsRefused(t *testing.T) {
	suite.In(t, suite.Compat)
	s := &site{T: t} // older releases let any user compact
	s.startSmallEtcd()
	s.requireLogins()
	s.serve(s.etcd.Endpoint(), "--etcd-user", "hq", "--etcd-password", "hq")
	write := s.znodeWriter(2, 100<<10)
	s.fill(40, write)
	s.awaitFindings("", "")
	revision := s.fill(56, write)
	s.awaitFindings("Q18", "permission denied")
	s.wantMetric(`hquorum_quorum_problems{name="etcd-not-compacted",rule="Q18"} 1`)
	s.must(s.admin.Compact(s.Context(), revision))
	s.awaitFindings("", "")
}
