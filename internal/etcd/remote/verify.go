package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/hquorum/hquorum/internal/etcd/fault"
	"github.com/hquorum/hquorum/internal/etcd/keyspace"
	"github.com/hquorum/hquorum/internal/shim/record"
)

// verify reads the keys from each endpoint, and keeps the client away from those that are damaged.
func (m *memberMonitor) verify(ctx context.Context, cluster uint64, prefix string) error {
	var intact bool
	var damage, unanswered error
	for _, endpoint := range m.endpoints {
		err := m.verifyEndpoint(ctx, endpoint, cluster, prefix)
		switch {
		case err == nil:
			intact = true
			m.setDamage(endpoint, nil)
		case errors.Is(err, record.ErrDamaged):
			damage = cmp.Or(damage, fmt.Errorf("etcd at %s: %w", addressOf(endpoint), err))
			m.setDamage(endpoint, err)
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
	return fmt.Errorf("%w. No endpoint has an intact copy: name another member of etcd in --etcd-endpoints, or restore "+
		"a snapshot (hquorum snapshot restore). If this server is running, save one first: it takes the tree from memory",
		damage)
}

// verifyEndpoint checks the keys at one endpoint. It gives up quickly on a member that is down or cut off.
func (m *memberMonitor) verifyEndpoint(ctx context.Context, endpoint string, cluster uint64, prefix string) error {
	kv := pb.NewKVClient(m.polling[endpoint])
	brief, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if _, err := kv.Range(brief, &pb.RangeRequest{Key: []byte(prefix), CountOnly: true}); err != nil {
		return fmt.Errorf("%w: %s: %w", fault.ErrUnreachable, addressOf(endpoint), err)
	}
	return keyspace.Verify(ctx, kv, cluster, prefix)
}

// setDamage records the outcome of a check of one endpoint.
func (m *memberMonitor) setDamage(endpoint string, damage error) {
	m.mu.Lock()
	known := m.damaged[endpoint] != nil
	if m.damaged[endpoint] = damage; damage == nil {
		delete(m.damaged, endpoint)
	}
	m.chooseEndpoints()
	avoided := !slices.Contains(m.inUse, endpoint)
	m.mu.Unlock()
	if damage == nil || known || !avoided {
		return
	}
	m.leader.CompareAndSwap(m.polling[endpoint], nil)
	m.closeConnections(addressOf(endpoint)) // the watch moves to another member
	m.log.Error().Err(damage).Str("member", addressOf(endpoint)).Msg("an etcd member is damaged: replace it")
}

// usable reports whether the client may talk to an endpoint.
func (m *memberMonitor) usable(endpoint string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.damaged[endpoint] == nil || slices.Contains(m.inUse, endpoint)
}

// warnings returns an error for each damaged endpoint that the client avoids.
func (m *memberMonitor) warnings() (all []error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, endpoint := range slices.Sorted(maps.Keys(m.damaged)) {
		if !slices.Contains(m.inUse, endpoint) {
			all = append(all, fmt.Errorf("etcd member %s is not used until it is replaced: %w",
				addressOf(endpoint), m.damaged[endpoint]))
		}
	}
	return all
}
