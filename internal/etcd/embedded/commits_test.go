package embedded

import (
	"fmt"
	"math/rand/v2"
	"net/http/httptest"
	"reflect"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/types"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/internal/etcd/files"
	"github.com/hquorum/hquorum/internal/testkit/poll"
)

// slowMember is a member that believes that a flush takes an hour.
type slowMember struct {
	*Server
	t      *testing.T
	port   *httptest.Server // not started
	client *clientv3.Client
	flush  atomic.Int64
	check  func() // runs before a snapshot is completed
	mute   bool   // it exchanges no raft messages with a learner until MendPeer
}

// startSlowMember bootstraps a cluster, or joins leader's cluster as a learner.
func startSlowMember(t *testing.T, leader *slowMember) *slowMember {
	m := &slowMember{t: t, port: httptest.NewUnstartedServer(nil), check: func() {}}
	t.Cleanup(m.port.Close)
	m.flush.Store(int64(time.Hour))
	name := m.port.Listener.Addr().String()
	urls := types.MustNewURLs([]string{"http://" + name})
	c := &Cluster{Name: name, URLs: urls, Members: types.URLsMap{name: urls}, Join: leader != nil}
	if c.Join {
		c.Members[leader.Name()] = leader.server.Cfg.PeerURLs
		m.must(leader.AddLearner(t.Context(), "1", urls.String()))
		if leader.mute {
			leader.server.CutPeer(1)
		}
	}
	var err error
	m.Server, err = Start(Config{Dir: t.TempDir(), Cluster: c, UnsafeNoSync: true,
		MaySend: func(*Server) bool { m.check(); return true },
		Flush:   func() time.Duration { return time.Duration(m.flush.Load()) }})
	m.must(err)
	m.port.Config.Handler, m.client = m.PeerHandler(), m.Conn().Client
	t.Cleanup(func() { m.client.Close(); m.Close() })
	if !c.Join {
		m.must(m.AwaitReady(t.Context()))
	}
	return m
}

func (m *slowMember) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

func (m *slowMember) put(times int) {
	for range times {
		_, err := m.client.Put(m.t.Context(), "k", "v")
		m.must(err)
	}
}

// awaitFiles waits until a condition holds for the files as kill -9 would leave them.
func (m *slowMember) awaitFiles(what string, holds func(*files.Files) bool) {
	m.t.Helper()
	poll.Until(m.t, maxCommitInterval/3, what, func() (ok bool) {
		tx := m.server.Backend().BatchTx()
		tx.Lock()
		defer tx.Unlock()
		_ = files.Inspect(m.etcd.Config().Dir, func(f *files.Files) error { ok = holds(f); return nil })
		return ok
	})
}

func TestWhatIsCommittedAtOnce(t *testing.T) {
	t.Parallel()
	m := startSlowMember(t, nil)
	m.awaitFiles("the first commit", func(f *files.Files) bool { return len(f.Members()) == 1 })
	m.must(m.AddLearner(t.Context(), "1", "http://127.0.0.1:1"))
	m.awaitFiles("the new member", func(f *files.Files) bool { return len(f.Members()) == 2 })
	m.put(3)
	m.awaitFiles("writes that only the WAL has", func(f *files.Files) bool { return f.Committed() > 0 })
	m.flush.Store(0)
	m.awaitFiles("a commit on a fast disk", func(f *files.Files) bool { return f.Committed() == 0 })
}

// TestSnapshotDuringCommit stops a commit after it has chosen the database, and lets the leader replace that.
func TestSnapshotDuringCommit(t *testing.T) {
	t.Parallel()
	leader := startSlowMember(t, nil)
	leader.port.Start()
	leader.put(clusterEntries + 200)
	m := startSlowMember(t, leader)
	m.commits.mu.Lock()
	old := m.server.Backend()
	m.port.Start()
	poll.Until(t, time.Minute, "the snapshot", func() bool { return m.server.Backend() != old })
	leader.put(100)
	poll.Until(t, time.Minute, "the later writes", func() bool { return m.Revision() == leader.Revision() })
	err := m.Guard(func() error { old.ForceCommit(); return nil })
	m.commits.mu.Unlock()
	m.must(err)
	m.flush.Store(0)
	m.awaitFiles("a commit of the new database", func(f *files.Files) bool { return f.Committed() == 0 })
}

// TestFilesReplayAsEtcdDoes compares the keys in the files with etcd's, while the database is old.
func TestFilesReplayAsEtcdDoes(t *testing.T) {
	t.Parallel()
	m, random, replays := startSlowMember(t, nil), rand.New(rand.NewPCG(1, 1)), 0
	for round := range 30 {
		for range 15 {
			m.writeAtRandom(random)
		}
		_, err := m.client.AlarmList(t.Context()) // with this entry, the WAL records the commit of the last write
		m.must(err)
		now, err := m.client.Get(t.Context(), "", clientv3.WithPrefix())
		m.must(err)
		want := []files.Key{}
		for _, kv := range now.Kvs {
			key := files.Key{Name: string(kv.Key), Value: kv.Value, Modified: kv.ModRevision, Lease: kv.Lease}
			want = append(want, key)
		}
		m.awaitFiles(fmt.Sprint("etcd's keys of round ", round), func(f *files.Files) bool {
			replays += min(int(f.Committed()), 1)
			return f.Revision() == now.Header.Revision && reflect.DeepEqual(f.Keys(), want)
		})
	}
	if replays < 15 {
		t.Errorf("the database was old in %d of 30 rounds; want most of them", replays)
	}
}

// writeAtRandom makes a request that may well fail.
func (m *slowMember) writeAtRandom(random *rand.Rand) {
	ctx, lease := m.t.Context(), clientv3.LeaseID(random.IntN(3))
	word := func() string { return fmt.Sprint(random.IntN(3)) }
	op := func() clientv3.Op {
		return []clientv3.Op{clientv3.OpDelete(word()), clientv3.OpPut(word(), word()), clientv3.OpGet(word()),
			clientv3.OpPut(word(), word(), clientv3.WithLease(lease))}[random.IntN(4)]
	}
	revision := m.Revision() * random.Int64N(2)
	switch n := random.IntN(20); {
	case n == 0:
		_, _ = m.client.Revoke(ctx, lease)
	case n < 3:
		_, _ = m.server.LeaseGrant(ctx, &pb.LeaseGrantRequest{ID: int64(lease), TTL: 600})
	case n < 8:
		_, _ = m.client.Do(ctx, op())
	default:
		_, _ = m.client.Txn(ctx).If([]clientv3.Cmp{
			clientv3.Compare(clientv3.ModRevision(word()), "=", revision),
			clientv3.Compare(clientv3.CreateRevision(word()), "=", revision),
			clientv3.Compare(clientv3.Value(word()), "=", word()),
		}[n%3]).Then(op(), op()).Else(op()).Commit()
	}
}
