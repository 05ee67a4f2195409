package tree

import (
	"github.com/hquorum/hquorum/internal/zkserver/quota"
	"github.com/hquorum/hquorum/shim/znode"
)

// Quota is a quota as a View shows it.
type Quota struct {
	Of     znode.Path
	Limits quota.Limits
	// Complete means that both znodes of the quota, zookeeper_limits and zookeeper_stats, exist. Otherwise ZooKeeper
	// does not enforce it.
	Complete bool
	Usage    quota.Usage
	// At is the last zxid that Usage includes.
	At znode.Zxid
}

// checkQuota returns ErrQuotaExceeded if the change exceeds a hard limit of the quota for path. Only the
// nearest quota is checked, as in ZooKeeperServer.checkQuota.
func (p *plan) checkQuota(path znode.Path, change quota.Usage) error {
	if !p.EnforceQuota || p.Internal {
		return nil
	}
	q, ok := p.view.Quota(path)
	if !ok || !q.Complete {
		return nil
	}
	var err error
	for _, e := range q.Limits.Check(q.Usage.Add(p.usage.values[q.Of]), change) {
		if e.Hard {
			err = ErrQuotaExceeded
		}
		if p.Exceeded != nil {
			e.Of, e.Path = q.Of, path
			p.Exceeded(e)
		}
	}
	return err
}

// countUsage counts a change at path against every quota that covers the path.
func (b *Batch) countUsage(path znode.Path, change quota.Usage) {
	if !b.EnforceQuota {
		return
	}
	for q, ok := b.view.Quota(path); ok; q, ok = b.view.Quota(q.Of.Parent()) {
		b.usage.set(q.Of, b.usage.values[q.Of].Add(change))
	}
}

// Quota implements View. It returns the limits from before the batch: as in ZooKeeper, new limits apply only
// once the tree shows them.
func (b *Batch) Quota(p znode.Path) (Quota, bool) {
	q, ok := b.view.Quota(p)
	if ok && q.At < b.Next()-1 { // otherwise the view already includes the batch
		q.Usage = q.Usage.Add(b.usage.values[q.Of])
	}
	return q, ok
}
