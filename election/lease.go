package election

import (
	"context"
	"errors"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// renewals is how many times a lease is renewed within one session timeout.
const renewals = 5

// lease holds a candidate's place in the queue. Its TTL is the session timeout, and it is renewed only after the
// quorum has answered a request of the session. So a candidate that is dead or cut off blocks the others no longer
// than its session would.
type lease struct {
	o          Options
	id         clientv3.LeaseID
	ttl        time.Duration
	validUntil time.Time // the lease is valid at least until then

	ctx    context.Context // ends when the lease may have expired
	cancel context.CancelFunc
	done   chan struct{} // closed when the renewals have stopped
}

// newLease obtains a lease, and renews it until ctx ends.
func newLease(ctx context.Context, o Options) (*lease, error) {
	asked := time.Now()
	granting, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	granted, err := o.Etcd.Grant(granting, int64((o.Client.Timeout()+time.Second-1)/time.Second))
	if err != nil {
		return nil, err
	}
	l := &lease{o: o, id: granted.ID, ttl: time.Duration(granted.TTL) * time.Second, done: make(chan struct{})}
	l.validUntil = asked.Add(l.ttl)
	l.ctx, l.cancel = context.WithCancel(ctx)
	go l.keepAlive()
	return l, nil
}

// keepAlive renews the lease until it is released, or may have expired.
func (l *lease) keepAlive() {
	defer close(l.done)
	defer l.cancel()
	for timeouts.Sleep(l.ctx, max(l.o.Client.Timeout()/renewals, minRetryDelay)) == nil && l.renewWithRetries() {
	}
}

// renewWithRetries retries renew until it succeeds. It returns false if the lease has expired, or may have.
func (l *lease) renewWithRetries() bool {
	ctx, cancel := context.WithDeadline(l.ctx, l.validUntil)
	defer cancel()
	for range attempts(ctx) {
		if err := l.renew(ctx); err == nil || errors.Is(err, rpctypes.ErrLeaseNotFound) {
			return err == nil
		}
	}
	return false
}

// renew renews the lease once, if both the quorum and etcd answer.
func (l *lease) renew(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if err := l.o.Client.Sync(ctx, l.o.master()); err != nil {
		return err
	}
	asked := time.Now()
	_, err := l.o.Etcd.KeepAliveOnce(ctx, l.id)
	if err == nil {
		l.validUntil = asked.Add(l.ttl)
	}
	return err
}

// end revokes the lease, which gives up the place in the queue.
func (l *lease) end(ctx context.Context) error {
	l.cancel()
	<-l.done
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	_, err := l.o.Etcd.Revoke(ctx, l.id)
	if errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return nil
	}
	return err
}
