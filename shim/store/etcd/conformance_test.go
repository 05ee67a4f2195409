package etcd_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/hquorum/hquorum/backend"
	"github.com/hquorum/hquorum/internal/member/peers"
	"github.com/hquorum/hquorum/internal/testkit/certstest"
	"github.com/hquorum/hquorum/internal/testkit/porttest"
	"github.com/hquorum/hquorum/internal/testkit/storetest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/store/etcd"
)

func TestEmbedded(t *testing.T) {
	t.Parallel()
	conform(t, small(embedded(t).Conn))
}

// TestUntrusted runs without progress notifications, as with an etcd whose
// notifications overtake events.
func TestUntrusted(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	t.Parallel()
	conn := small(embedded(t).Conn)
	conn.ProgressTrusted = false
	conform(t, conn)
}

// small sets lower limits than the server's, so that tests at the limits do not
// stall those beside them.
func small(conn etcd.Conn) etcd.Conn {
	conn.MaxTxnOps, conn.MaxRequestBytes = 1000, 2<<20
	return conn
}

func conform(t *testing.T, conn etcd.Conn) {
	storetest.Run(t, storetest.Subject{
		Open: func(t *testing.T, prefix string) store.Store { return open(t, conn, prefix) },
		Compact: func(t *testing.T, rev store.Revision) {
			if _, err := conn.KV.Compact(context.Background(), &pb.CompactionRequest{Revision: int64(rev), Physical: true}); err != nil {
				t.Fatal(err)
			}
		},
	})
}

func open(t *testing.T, conn etcd.Conn, prefix string) *etcd.Store {
	t.Helper()
	s, err := etcd.New(conn, etcd.Options{Prefix: prefix, ID: "test"})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// TestPrefix: another place than what others mean is refused.
func TestPrefix(t *testing.T) {
	for _, prefix := range []string{"", "/hquorum", "hquorum/"} {
		if _, err := etcd.New(etcd.Conn{}, etcd.Options{Prefix: prefix}); err == nil || !strings.Contains(err.Error(), "must start and end with /") {
			t.Errorf("%q: %v", prefix, err)
		}
	}
}

func embedded(t *testing.T) *backend.Backend {
	t.Helper()
	return ended(t)(backend.Embedded(t.Context(), backend.EmbeddedConfig{
		Dir: t.TempDir(), UnsafeNoSync: true, Log: zerolog.New(zerolog.NewTestWriter(t)),
	}))
}

// ended closes a backend with the test.
func ended(t *testing.T) func(*backend.Backend, error) *backend.Backend {
	return func(b *backend.Backend, err error) *backend.Backend {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := b.Close(); err != nil {
				t.Errorf("close: %v", err)
			}
		})
		return b
	}
}

// TestMember runs through one member of an embedded cluster of three, whose leader
// may be another.
func TestMember(t *testing.T) {
	t.Parallel()
	conform(t, small(trio(t)[1].Conn))
}

// trio is an embedded cluster.
func trio(t *testing.T) []*backend.Backend {
	t.Helper()
	if testing.Short() {
		t.Skip("starts a cluster")
	}
	cluster, shared := make([]string, 3), certstest.Write(t, t.TempDir(), "secret", peers.NewSecret())
	for i := range cluster {
		cluster[i] = fmt.Sprintf("n%d=%s", i, porttest.Address(t))
	}
	members, failed := make([]*backend.Backend, 3), make([]error, 3)
	var starting sync.WaitGroup
	for i := range members {
		c := backend.EmbeddedConfig{
			Dir: t.TempDir(), UnsafeNoSync: true, Log: zerolog.Nop(),
			Member: backend.Member{Name: fmt.Sprintf("n%d", i), List: cluster, SecretFile: shared},
		}
		starting.Go(func() { members[i], failed[i] = backend.Open(t.Context(), backend.Options{Embedded: c}) })
	}
	starting.Wait()
	for i := range members {
		ended(t)(members[i], failed[i])
	}
	return members
}
