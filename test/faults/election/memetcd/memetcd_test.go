package memetcd_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/test/faults/election/memetcd"
)

// bubble gives test an Etcd with two leases, and a client.
func bubble(
	t *testing.T, test func(ctx context.Context, server *memstore.Server, e *memetcd.Etcd, c *clientv3.Client),
) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		e := memetcd.New(server)
		ctx, cancel := context.WithCancel(t.Context())
		defer func() { cancel(); e.Close() }()
		c := e.Client(ctx, nil)
		for id := range clientv3.LeaseID(2) {
			if granted, err := c.Grant(ctx, 3600); err != nil || granted.ID != id+1 || granted.TTL != 3600 {
				t.Fatal(granted, err)
			}
		}
		test(ctx, server, e, c)
	})
}

// TestElection: etcd's own election works on it: who comes second waits for the end
// of the first one's lease.
func TestElection(t *testing.T) {
	bubble(t, func(ctx context.Context, server *memstore.Server, _ *memetcd.Etcd, c *clientv3.Client) {
		campaign := func(lease clientv3.LeaseID) *concurrency.Election {
			s, err := concurrency.NewSession(c, concurrency.WithLease(lease), concurrency.WithContext(ctx))
			if err != nil {
				t.Fatal(err)
			}
			s.Orphan()
			return concurrency.NewElection(s, "/q")
		}
		first, second := campaign(1), campaign(2)
		if err := first.Campaign(ctx, "one"); err != nil {
			t.Fatal(err)
		}
		won := make(chan error, 1)
		go func() { won <- second.Campaign(ctx, "two") }()
		synctest.Wait()
		select {
		case err := <-won:
			t.Fatal("two leaders", err)
		default:
		}
		server.Expire(1)
		if err := <-won; err != nil {
			t.Error(err)
		}
		leader, err := second.Leader(ctx)
		if err != nil || string(leader.Kvs[0].Value) != "two" {
			t.Errorf("%v, %v", leader, err)
		}
	})
}

// TestCompares: what a Txn compares, of a key that was written twice and of one
// that is not there.
func TestCompares(t *testing.T) {
	bubble(t, func(ctx context.Context, _ *memstore.Server, _ *memetcd.Etcd, c *clientv3.Client) {
		for _, lease := range []clientv3.LeaseID{1, 2} {
			if _, err := c.Put(ctx, "k", "v", clientv3.WithLease(lease)); err != nil {
				t.Fatal(err)
			}
		}
		for name, x := range map[string]struct {
			cmp  clientv3.Cmp
			want bool
		}{
			"created":            {clientv3.Compare(clientv3.CreateRevision("k"), "=", 2), true},
			"not created then":   {clientv3.Compare(clientv3.CreateRevision("k"), "=", 3), false},
			"changed":            {clientv3.Compare(clientv3.ModRevision("k"), "=", 3), true},
			"version":            {clientv3.Compare(clientv3.Version("k"), "=", 2), true},
			"value":              {clientv3.Compare(clientv3.Value("k"), "=", "v"), true},
			"lease":              {clientv3.Compare(clientv3.LeaseValue("k"), "=", 2), true},
			"another lease":      {clientv3.Compare(clientv3.LeaseValue("k"), "=", 1), false},
			"nothing there":      {clientv3.Compare(clientv3.CreateRevision("n"), "=", 0), true},
			"no lease of none":   {clientv3.Compare(clientv3.LeaseValue("n"), "=", 0), true},
			"no value of none":   {clientv3.Compare(clientv3.Value("n"), "=", ""), false},
			"something there":    {clientv3.Compare(clientv3.CreateRevision("n"), "=", 1), false},
			"nothing of what is": {clientv3.Compare(clientv3.CreateRevision("k"), "=", 0), false},
			"there":              {clientv3.Compare(clientv3.CreateRevision("k"), ">", 0), true},
			"not there":          {clientv3.Compare(clientv3.CreateRevision("n"), ">", 0), false},
			"not greater":        {clientv3.Compare(clientv3.Version("k"), ">", 2), false},
		} {
			resp, err := c.Txn(ctx).If(x.cmp).Then(clientv3.OpPut("done", name)).Else(clientv3.OpGet("k")).Commit()
			if err != nil || resp.Succeeded != x.want {
				t.Errorf("%s: %v, %v", name, resp, err)
			}
		}
	})
}

// TestLeases: one lives as long as it is renewed, and its keys go with it.
func TestLeases(t *testing.T) {
	bubble(t, func(ctx context.Context, _ *memstore.Server, _ *memetcd.Etcd, c *clientv3.Client) {
		lease, err := c.Grant(ctx, 10)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.Put(ctx, "k", "v", clientv3.WithLease(lease.ID)); err != nil {
			t.Fatal(err)
		}
		there := func(want int64) {
			t.Helper()
			if resp, err := c.Get(ctx, "k"); err != nil || resp.Count != want {
				t.Errorf("%v, %v: want %d", resp, err, want)
			}
		}
		for range 3 {
			time.Sleep(9 * time.Second)
			if _, err := c.KeepAliveOnce(ctx, lease.ID); err != nil {
				t.Fatal(err)
			}
		}
		there(1)
		time.Sleep(11 * time.Second)
		there(0)
		if _, err := c.KeepAliveOnce(ctx, lease.ID); !errors.Is(err, rpctypes.ErrLeaseNotFound) {
			t.Error(err)
		}
		if _, err := c.Put(ctx, "k", "v", clientv3.WithLease(1)); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Revoke(ctx, 1); err != nil {
			t.Error(err)
		}
		there(0)
	})
}

func TestErrors(t *testing.T) {
	bubble(t, func(ctx context.Context, server *memstore.Server, e *memetcd.Etcd, c *clientv3.Client) {
		if _, err := c.Put(ctx, "k", "v", clientv3.WithLease(99)); !errors.Is(err, rpctypes.ErrLeaseNotFound) {
			t.Errorf("lease: %v", err)
		}
		if _, err := c.Txn(ctx).If(clientv3.Compare(clientv3.ModRevision("k"), "<", 9)).Commit(); err == nil {
			t.Error("a compare that it does not know is taken")
		}
		for range 3 {
			if _, err := c.Put(ctx, "k", "v"); err != nil {
				t.Fatal(err)
			}
		}
		synctest.Wait()
		e.Compact(e.Rev())
		if resp := <-c.Watch(ctx, "k", clientv3.WithRev(2)); !errors.Is(resp.Err(), rpctypes.ErrCompacted) {
			t.Errorf("compacted: %v", resp)
		}
		server.SetDown(true)
		if _, err := c.Get(ctx, "k"); err == nil {
			t.Error("a server that is down answers")
		}
	})
}
