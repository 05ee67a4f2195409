package etcd_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/testkit/storetest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/store/etcd"
	"github.com/hquorum/hquorum/test/harness/peer"
)

func TestStoreOnEtcd(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	t.Parallel()
	conform(t, external(t, etcdProcess(t)).Conn)
}

// TestStoreOnPD runs on PD, or what stands in for it: other tenants write, leases live
// for 5 s at least.
func TestStoreOnPD(t *testing.T) {
	suite.In(t, suite.Compat)
	t.Parallel()
	for _, members := range []int{1, 3} {
		t.Run(fmt.Sprint(members), func(t *testing.T) {
			t.Parallel() // much of it waits for leases
			conform(t, placed(t, members).Conn)
		})
	}
}

// placed is PD with so many members.
func placed(t *testing.T, members int) *backend.Backend {
	t.Helper()
	pd, err := peer.StartPD(t.Context(), peer.PDOptions{Members: members})
	if err != nil {
		t.Fatal(err)
	}
	peer.EndWith(t, pd.Stop)
	c := backend.ExternalConfig{Endpoints: pd.Endpoints(), Log: zerolog.Nop()}
	return ended(t)(backend.Open(t.Context(), backend.Options{External: c}))
}

func external(t *testing.T, e *peer.Etcd) *backend.Backend {
	t.Helper()
	c := backend.ExternalConfig{Endpoints: []string{e.Endpoint()}, Log: zerolog.Nop()}
	return ended(t)(backend.External(t.Context(), c))
}

// etcdProcess runs an etcd process.
func etcdProcess(t *testing.T, args ...string) *peer.Etcd {
	t.Helper()
	e, err := peer.StartEtcd(t.Context(), peer.EtcdOptions{Args: args})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, e)
	return e
}

func conform(t *testing.T, conn etcd.Conn) {
	storetest.Run(t, storetest.Subject{
		Open: func(t *testing.T, prefix string) store.Store { return open(t, conn, prefix) },
		Compact: func(t *testing.T, rev store.Revision) {
			request := &pb.CompactionRequest{Revision: int64(rev), Physical: true}
			if _, err := conn.KV.Compact(context.Background(), request); err != nil {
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

// If etcd has users, each login costs a log entry and a password hash. Repeated lease renewals must log in
// only once.
func TestRenewLogsInOnce(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	t.Parallel()
	e := etcdProcess(t)
	admin, ctx := external(t, e).Client, t.Context()
	_, err := admin.UserAdd(ctx, "root", "secret")
	_, role := admin.UserGrantRole(ctx, "root", "root")
	_, enable := admin.AuthEnable(ctx)
	if err := errors.Join(err, role, enable); err != nil {
		t.Fatal(err)
	}
	b := ended(t)(backend.External(ctx, backend.ExternalConfig{
		Endpoints: []string{e.Endpoint()},
		User:      "root",
		Password:  "secret",
		Log:       zerolog.Nop(),
	}))
	s := open(t, b.Conn, "/renew/")
	defer s.Close()
	const lease = 4711
	if _, err := s.Grant(limit(t, time.Minute), lease, time.Minute); err != nil {
		t.Fatal(err)
	}
	logged := func() uint64 {
		t.Helper()
		status, err := b.Client.Status(ctx, e.Endpoint())
		if err != nil {
			t.Fatal(err)
		}
		return status.RaftIndex
	}
	before := logged()
	for range 10 {
		if gone, err := s.Renew(limit(t, time.Minute), []store.LeaseID{lease}); err != nil || len(gone) > 0 {
			t.Fatalf("gone %v, %v", gone, err)
		}
	}
	if entries := logged() - before; entries > 2 {
		t.Errorf("10 renewals made %d entries in etcd's log", entries)
	}
}
