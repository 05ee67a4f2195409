package zkserver

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/metrics"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
)

// While etcd elects a leader, it refuses calls at once. A refusal that lasts must still end the start.
func TestStartOutlastsAnElection(t *testing.T) {
	for name, method := range map[string]memstore.Method{"Load": memstore.Load, "Grant": memstore.Grant} {
		for outage, want := range map[time.Duration]error{8 * time.Second: nil, time.Minute: store.ErrUnavailable} {
			synctest.Test(t, func(t *testing.T) {
				began, created := time.Now(), new(atomic.Bool)
				st := memstore.NewServer(memstore.Options{}).Open("/x/", func(c memstore.Call) memstore.Fault {
					if len(c.Txn.Ops) > 0 { // until the tree exists, New waits without a limit
						created.Store(true)
					}
					if created.Load() && c.Method == method && time.Since(began) < outage {
						return memstore.Fault{Outcome: memstore.Unavailable}
					}
					return memstore.Fault{}
				})
				s, err := New(t.Context(), Config{}, st)
				if err == nil {
					err = s.Close()
				}
				if !errors.Is(err, want) {
					t.Errorf("%s is refused for %v: got %v; want %v", name, outage, err, want)
				}
			})
		}
	}
}

// laterMeta is the start of the meta record of a later format.
var laterMeta = append([]byte{9, 5}, "2.3.4, and whatever else"...)

// If a later version converts the store, or a restore begins, the server disconnects its clients permanently,
// stops writing, and reports why.
func TestLaterFormat(t *testing.T) {
	for name, c := range map[string]struct {
		meta []byte
		want string
	}{
		"converted": {laterMeta, "hquorum 2.3.4 or later is needed"},
		"restored":  {record.Restoring{}.Append(nil), "hquorum snapshot restore"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var log bytes.Buffer
				server := memstore.NewServer(memstore.Options{})
				s := open(t, Config{Log: zerolog.New(zerolog.SyncWriter(&log)).Level(zerolog.InfoLevel)},
					server.Open("/x/", nil))
				defer s.Close()
				synctest.Wait()
				other := server.Open("/x/", nil)
				rev, err := other.Commit(t.Context(), store.Txn{Ops: []store.Op{{Key: record.MetaKey, Value: c.meta}}})
				if err != nil {
					t.Fatal(err)
				}
				synctest.Wait()
				if err := s.Health(); err == nil || !strings.Contains(err.Error(), c.want) {
					t.Errorf("it says: %v", err)
				}
				if _, _, ok := connect(t, s, proto.ConnectRequest{}); ok || word(t, s, "isro") == "ro" {
					t.Error("clients are let in to read what is no longer so")
				}
				time.Sleep(time.Hour)
				synctest.Wait()
				if err := s.Health(); err == nil {
					t.Error("clients are served again")
				}
				rev++ // the store removes the server's key
				if now, err := other.Sync(t.Context()); err != nil || now != rev {
					t.Errorf("it has written on: revision %d after %d, %v", now, rev, err)
				}
				if n := bytes.Count(log.Bytes(), []byte(c.want)); n != 1 {
					t.Errorf("the log has it %d times: %s", n, &log)
				}
			})
		})
	}
}

// A server refuses to start on a later format, and names the version that is needed.
func TestStartOnLaterFormat(t *testing.T) {
	server := memstore.NewServer(memstore.Options{})
	st := server.Open("/x/", nil)
	txn := store.Txn{Ops: []store.Op{{Key: record.MetaKey, Value: laterMeta}}}
	if _, err := st.Commit(t.Context(), txn); err != nil {
		t.Fatal(err)
	}
	_, err := New(t.Context(), Config{Log: zerolog.Nop()}, st)
	if !errors.Is(err, record.ErrVersion) || !strings.Contains(err.Error(), "hquorum 2.3.4 or later is needed") {
		t.Errorf("got %v; want ErrVersion, asking for hquorum 2.3.4 or later", err)
	}
}

// On a full store clients may read, and the server reports why they cannot write.
func TestStartOnFullStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		st := server.Open("/x/", nil)
		if err := open(t, Config{}, st).Close(); err != nil {
			t.Fatal(err)
		}
		server.SetFull(true)
		s := open(t, Config{}, st)
		defer s.Close()
		if err := s.Health(); !errors.Is(err, store.ErrNoSpace) {
			t.Errorf("got %v; want ErrNoSpace", err)
		}
		time.Sleep(time.Minute)
		if _, got, ok := connect(t, s, proto.ConnectRequest{}); !ok || !got.ReadOnly ||
			!errors.Is(s.Health(), store.ErrNoSpace) {
			t.Errorf("got %+v, %v, health %v; want a read-only session and ErrNoSpace", got, ok, s.Health())
		}
		server.SetFull(false)
		time.Sleep(time.Second)
		mustCreate(client(t, s), "/a", 0)
	})
}

// With RequireData, an empty store is refused and stays empty. A store with a tree is accepted.
func TestRequireData(t *testing.T) {
	server := memstore.NewServer(memstore.Options{})
	st := server.Open("/x/", nil)
	if _, err := New(t.Context(), Config{Log: zerolog.Nop(), RequireData: true}, st); !errors.Is(err, ErrNoData) {
		t.Errorf("got %v; want ErrNoData", err)
	}
	if rev, err := st.Sync(context.Background()); err != nil || rev != 1 {
		t.Errorf("revision %d, %v", rev, err)
	}
	for _, required := range []bool{false, true} {
		s, err := New(t.Context(), Config{Log: zerolog.Nop(), RequireData: required}, st)
		if err != nil {
			t.Fatal(err)
		}
		if s.Founded() == required {
			t.Errorf("required: %v, founded: %v", required, s.Founded())
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}
}

// Once the server has retired, writes fail and do not count as calls. Reads still work.
func TestRetiredStore(t *testing.T) {
	s, ctx, why := &retiringStore{TimedStore: metrics.NewTimedStore(memstore.New(), nil)}, t.Context(),
		errors.New("that is why")
	s.retire(why)
	_, commit := s.Commit(ctx, store.Txn{})
	_, grant := s.Grant(ctx, 1, time.Second)
	_, renew := s.Renew(ctx, []store.LeaseID{5})
	for i, err := range []error{s.retired(), commit, grant, renew, s.Revoke(ctx, 1)} {
		if !errors.Is(err, why) || !errors.Is(err, store.ErrUnavailable) {
			t.Errorf("call %d: %v", i, err)
		}
	}
	if _, err := s.Sync(ctx); err != nil {
		t.Error(err)
	}
	for _, r := range s.Reports(time.Now()) {
		if count := r.Times.Count; count > 0 != (r.Call == metrics.Sync) {
			t.Errorf("%v: %d calls", r.Call, count)
		}
	}
}

// After one restore, zxids are ahead of the clock. Two jumps from there must still not meet.
func TestRestoresDoNotShareZxids(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	backup := restoredFloor(replica.NextZxid(0, now), now)
	lost, next := restoredFloor(backup, now.Add(time.Minute)), restoredFloor(backup, now.Add(2*time.Minute))
	if apart := max(next-lost, lost-next); apart < 1<<20 || next < backup+zxidsPerDay {
		t.Errorf("from %#x, two restores continue at %#x and %#x; want them a day ahead, and far apart",
			backup, lost, next)
	}
}
