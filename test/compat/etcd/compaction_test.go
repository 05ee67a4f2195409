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

// severalLooks is how long a server takes to look at etcd's history several times.
const severalLooks = 4 * time.Second

func (s *site) startSmallEtcd() {
	s.Helper()
	s.startEtcd(peer.EtcdOptions{Args: []string{fmt.Sprint("--quota-backend-bytes=", smallQuota)}})
}

// fill lets a neighbour write until etcd uses a number of bytes, or is full. It returns the last revision. key names
// the key of each write: what a neighbour overwrites is history, and the rest is current data.
func (s *site) fill(bytes int64, key func(i int) string) (revision int64) {
	s.Helper()
	ctx, i := s.Context(), 0
	poll.Until(s, patience, "a larger database", func() bool {
		i++
		_, full := s.admin.Put(ctx, key(i), strings.Repeat("x", 200<<10))
		s.must(pb.NewMaintenanceClient(s.admin.ActiveConnection()).Hash(ctx, &pb.HashRequest{})) // commits
		status, err := s.admin.Status(ctx, s.etcd.Endpoint())
		peer.Need(s, err)
		revision = status.Header.Revision
		return full != nil || status.DbSizeInUse >= bytes
	})
	return revision
}

func sameKey(int) string  { return "/neighbour" }
func newKey(i int) string { return fmt.Sprint("/neighbour/", time.Now().UnixNano(), "/", i) }

// keeps reports whether etcd still has a revision.
func (s *site) keeps(revision int64) bool {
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
		if kept, logged := s.keeps(2), s.compacted(); kept || !logged {
			s.Errorf("the first revisions are kept: %t, a compaction is logged: %t; want only the latter", kept, logged)
		}
		s.says("ok", "health")
	})
}

func TestCompactionWaitsForHalfOfTheQuota(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	onBothVersions(t, func(s *site) {
		s.startSmallEtcd()
		s.serve(s.etcd.Endpoint())
		recent := s.fill(smallQuota/100*40, sameKey)
		if time.Sleep(severalLooks); !s.keeps(2) || s.compacted() {
			s.Fatal("got a compaction at 40% of the quota; want none")
		}
		s.stopServers()
		s.fill(smallQuota/100*55, sameKey)
		s.must(s.run("snapshot", "save", "--etcd-endpoints", s.etcd.Endpoint(), "tree.snap"))
		s.restartServers()
		poll.Until(s, patience, "a compaction", s.compacted)
		if time.Sleep(severalLooks); s.keeps(2) || !s.keeps(recent) {
			s.Errorf("revision 2 is kept: %t, and %d: %t; want only the newer", s.keeps(2), recent, s.keeps(recent))
		}
	})
}

func TestCompactionSparesALargeNeighbour(t *testing.T) {
	suite.In(t, suite.Compat)
	onBothVersions(t, func(s *site) {
		s.startSmallEtcd()
		revision := s.fill(smallQuota/100*60, newKey)
		s.must(s.admin.Compact(s.Context(), revision))
		s.serve(s.etcd.Endpoint())
		s.fill(smallQuota/100*65, sameKey)
		if time.Sleep(severalLooks); !s.keeps(revision) || s.compacted() {
			s.Error("got a compaction of an etcd that has mostly current data; want none")
		}
	})
}

func TestCompactionIsRefused(t *testing.T) {
	suite.In(t, suite.Compat)
	s := &site{T: t} // older releases let any user compact
	s.startSmallEtcd()
	s.requireLogins()
	s.serve(s.etcd.Endpoint(), "--etcd-user", "hq", "--etcd-password", "hq")
	s.fill(smallQuota/100*40, sameKey)
	s.finds("", "")
	revision := s.fill(smallQuota/100*55, sameKey)
	s.finds("Q18", "permission denied")
	s.exports(`hquorum_quorum_problems{name="etcd-not-compacted",rule="Q18"} 1`)
	s.must(s.admin.Compact(s.Context(), revision))
	s.finds("", "")
}
