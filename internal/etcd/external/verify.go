package external

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/hquorum/hquorum/internal/etcd/verify"
	"github.com/hquorum/hquorum/internal/storage/fault"
	"github.com/hquorum/hquorum/internal/storage/record"
)

// verify reads the keys from each endpoint, and keeps the client away from those that are damaged.
func (m *monitor) verify(ctx context.Context) error {
	var intact bool
	var damage, unanswered error
	for _, e := range m.endpoints {
		err := e.verify(ctx, m.cluster, m.prefix)
		switch {
		case err == nil:
			intact = true
			m.setDamage(e, nil)
		case errors.Is(err, record.ErrDamaged):
			damage = cmp.Or(damage, fmt.Errorf("etcd at %s: %w", addressOf(e.name), err))
			m.setDamage(e, err)
		default:
			unanswered = err
		}
	}
	switch {
	case intact:
		return nil
	case damage == nil:
		return unanswered
	}
	return fmt.Errorf("%w. No endpoint has an intact copy: name another member of etcd in --etcd-endpoints, or "+
		"restore a snapshot (hquorum snapshot restore). If this server is running, save one first: "+
		"it takes the tree from memory", damage)
}

// verify checks the keys at one endpoint. It gives up quickly on a member that is down or cut off.
func (e *endpoint) verify(ctx context.Context, cluster uint64, prefix string) error {
	kv := pb.NewKVClient(e.conn)
	brief, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if _, err := kv.Range(brief, &pb.RangeRequest{Key: []byte(prefix), CountOnly: true}); err != nil {
		return fmt.Errorf("%w: %s: %w", fault.ErrUnreachable, addressOf(e.name), err)
	}
	return verify.Checksum(ctx, kv, cluster, prefix)
}

// setDamage records the outcome of a check of one endpoint.
func (m *monitor) setDamage(e *endpoint, damage error) {
	var wasDamaged bool
	m.update(func() { wasDamaged, e.damage = e.damage != nil, damage })
	if damage != nil && !wasDamaged {
		m.log.Error().Err(damage).Str("member", addressOf(e.name)).Msg("an etcd member has damaged data")
	}
}

// warnings returns an error for each damaged endpoint that the client avoids.
func (m *monitor) warnings() (all []error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, e := range m.endpoints {
		if e.damage != nil && e.avoided {
			all = append(all, fmt.Errorf("etcd member %s is not used until it is replaced: %w",
				addressOf(e.name), e.damage))
		}
	}
	return all
}
