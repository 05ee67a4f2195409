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
	runConformance(t, connectExternal(t, startEtcdProcess(t)).Conn)
}

// TestStoreOnPD runs on PD or its stand-in, where other tenants write too, and leases last at least 5 s.
func TestStoreOnPD(t *testing.T) {
	suite.In(t, suite.Compat)
	t.Parallel()
	for _, members := range []int{1, 3} {
		t.Run(fmt.Sprint(members), func(t *testing.T) {
			t.Parallel() // much of it waits for leases
			runConformance(t, connectPD(t, members).Conn)
		})
	}
}

// connectPD starts a PD with the given number of members, and connects to it.
func connectPD(t *testing.T, members int) *backend.Backend {
	t.Helper()
	pd, err := peer.StartPD(t.Context(), peer.PDOptions{Members: members})
	if err != nil {
		t.Fatal(err)
	}
	peer.EndWith(t, pd.Stop)
	c := backend.ExternalConfig{Endpoints: pd.Endpoints(), Log: zerolog.Nop()}
	return closeWithTest(t)(backend.Open(t.Context(), backend.Options{External: c}))
}

func connectExternal(t *testing.T, e *peer.Etcd) *backend.Backend {
	t.Helper()
	c := backend.ExternalConfig{Endpoints: []string{e.Endpoint()}, Log: zerolog.Nop()}
	return closeWithTest(t)(backend.External(t.Context(), c))
}

// startEtcdProcess runs an etcd process.
func startEtcdProcess(t *testing.T, args ...string) *peer.Etcd {
	t.Helper()
	e, err := peer.StartEtcd(t.Context(), peer.EtcdOptions{Args: args})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, e)
	return e
}

func runConformance(t *testing.T, conn etcd.Conn) {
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

// closeWithTest returns a function that fails t if a backend did not open, and otherwise closes it when t ends.
func closeWithTest(t *testing.T) func(*backend.Backend, error) *backend.Backend {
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
	e := startEtcdProcess(t)
	admin, ctx := connectExternal(t, e).Client, t.Context()
	_, err := admin.UserAdd(ctx, "root", "secret")
	_, role := admin.UserGrantRole(ctx, "root", "root")
	_, enable := admin.AuthEnable(ctx)
	if err := errors.Join(err, role, enable); err != nil {
		t.Fatal(err)
	}
	b := closeWithTest(t)(backend.External(ctx, backend.ExternalConfig{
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
