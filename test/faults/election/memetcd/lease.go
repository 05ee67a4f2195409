package memetcd

import (
	"context"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/shim/store"
)

// lease implements the part of clientv3.Lease that concurrency.NewSession and package election need.
type lease struct {
	clientv3.Lease // nil: the other methods are not implemented
	etcd           *Etcd
	store          *memstore.Store
}

// Grant implements clientv3.Lease.
func (l *lease) Grant(ctx context.Context, ttl int64) (*clientv3.LeaseGrantResponse, error) {
	id := clientv3.LeaseID(l.etcd.granted.Add(1))
	granted, err := l.store.Grant(ctx, store.LeaseID(id), time.Duration(ttl)*time.Second)
	if err != nil {
		return nil, failed(ctx, err)
	}
	return &clientv3.LeaseGrantResponse{ID: id, TTL: int64(granted / time.Second)}, nil
}

// KeepAliveOnce implements clientv3.Lease.
func (l *lease) KeepAliveOnce(ctx context.Context, id clientv3.LeaseID) (*clientv3.LeaseKeepAliveResponse, error) {
	gone, err := l.store.Renew(ctx, []store.LeaseID{store.LeaseID(id)})
	if err == nil && len(gone) > 0 {
		err = store.ErrLeaseGone
	}
	if err != nil {
		return nil, failed(ctx, err)
	}
	return &clientv3.LeaseKeepAliveResponse{ID: id}, nil
}

// KeepAlive implements clientv3.Lease, for contexts that end soon.
func (l *lease) KeepAlive(ctx context.Context, id clientv3.LeaseID) (<-chan *clientv3.LeaseKeepAliveResponse, error) {
	out := make(chan *clientv3.LeaseKeepAliveResponse)
	l.etcd.running.Go(func() {
		defer close(out)
		if _, err := l.KeepAliveOnce(ctx, id); err != nil {
			return
		}
		<-ctx.Done()
	})
	return out, nil
}

// Revoke implements clientv3.Lease. Unlike in etcd, revoking a lease that is gone is not an error.
func (l *lease) Revoke(ctx context.Context, id clientv3.LeaseID) (*clientv3.LeaseRevokeResponse, error) {
	if err := l.store.Revoke(ctx, store.LeaseID(id)); err != nil {
		return nil, failed(ctx, err)
	}
	return &clientv3.LeaseRevokeResponse{}, nil
}

// Close implements clientv3.Lease.
func (*lease) Close() error { return nil }
