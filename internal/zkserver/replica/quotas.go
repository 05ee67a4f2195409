package replica

import (
	"iter"

	"github.com/hquorum/hquorum/internal/zkserver/quota"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// quotaState holds the limits of a quota for which at least one znode exists. Its usage comes from the tree, and is
// never read from zookeeper_stats.
type quotaState struct {
	limits    quota.Limits // Unlimited if zookeeper_limits does not exist
	hasLimits bool         // zookeeper_limits exists
	hasStats  bool         // zookeeper_stats exists
}

// addQuota updates the quotas if the znode at p is part of one. It returns an error if the limits cannot be parsed.
func (v *View) addQuota(p znode.Path, data []byte) (err error) {
	of, part := quota.Split(p)
	if part == quota.None {
		return nil
	}
	b := v.quotas[of]
	if b == nil {
		b = &quotaState{limits: quota.Unlimited}
		v.quotas[of] = b
	}
	if part == quota.Stats {
		b.hasStats = true
		return nil
	}
	b.hasLimits = true
	b.limits, err = quota.ParseLimits(data)
	return err
}

// removeQuota undoes addQuota.
func (v *View) removeQuota(p znode.Path) {
	of, part := quota.Split(p)
	b := v.quotas[of]
	switch {
	case part == quota.None || b == nil:
		return
	case part == quota.Stats:
		b.hasStats = false
	default:
		b.hasLimits, b.limits = false, quota.Unlimited
	}
	if !b.hasStats && !b.hasLimits {
		delete(v.quotas, of)
	}
}

// usage returns the usage of the znode at p and its descendants.
func (v *View) usage(p znode.Path) quota.Usage {
	if n := v.nodes[p]; n != nil {
		return n.usage
	}
	return quota.Usage{}
}

// Quota implements tree.View.
func (v *View) Quota(p znode.Path) (q tree.Quota, ok bool) {
	if len(v.quotas) == 0 {
		return q, false
	}
	for ; p != znode.Root; p = p.Parent() {
		if b := v.quotas[p]; b != nil && b.hasLimits {
			return b.quota(v, p), true
		}
	}
	return q, false
}

// Quotas yields all quotas, in no particular order. A quota without limits has quota.Unlimited.
func (v *View) Quotas() iter.Seq[tree.Quota] {
	return func(yield func(tree.Quota) bool) {
		for p, b := range v.quotas {
			if !yield(b.quota(v, p)) {
				return
			}
		}
	}
}

func (b *quotaState) quota(v *View, of znode.Path) tree.Quota {
	return tree.Quota{
		Of: of, Limits: b.limits, Complete: b.hasLimits && b.hasStats, Usage: v.usage(of), At: v.head.Zxid,
	}
}

// withUsage returns the znode n at p as readers see it: zookeeper_stats holds the current usage. As in
// DataTree.updateQuotaStat, its version does not change.
func (v *View) withUsage(p znode.Path, n *tree.Node) *tree.Node {
	of, part := quota.Split(p)
	if part != quota.Stats || v.quotas[of] == nil {
		return n
	}
	shown := *n
	shown.Data = v.usage(of).Text()
	return &shown
}
