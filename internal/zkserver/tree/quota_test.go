package tree_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/hquorum/hquorum/internal/zkserver/quota"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// limiting makes the quota of a znode at the top.
func limiting(of znode.Path, limits string) []tree.Request {
	var list []tree.Request
	for _, p := range []znode.Path{"", "/zookeeper_limits", "/zookeeper_stats"} {
		list = append(list, internal(tree.Create{Path: znode.Quota + of + p, Data: []byte(limits), ACL: znode.OpenACL}))
	}
	return list
}

func (w *world) limit(of znode.Path, limits string) {
	w.t.Helper()
	for _, r := range limiting(of, limits) {
		w.must(r)
	}
}

// keeping makes b keep to quotas.
func keeping(b *tree.Batch, exceeded *[]quota.Excess) *tree.Batch {
	b.EnforceQuota = true
	b.Exceeded = func(e quota.Excess) { *exceeded = append(*exceeded, e) }
	return b
}

func sized(p znode.Path, n int) tree.Create {
	c := create(p)
	c.Data = make([]byte, n)
	return c
}

func TestQuotaIsKept(t *testing.T) {
	set := func(p znode.Path, n int, version int32) tree.Op {
		return tree.SetData{Path: p, Data: make([]byte, n), Version: version}
	}
	multi := func(ops ...tree.Op) tree.Op { return tree.Multi{Ops: ops} }
	type step struct {
		op  tree.Op
		err error
	}
	for name, c := range map[string]struct {
		limits   string
		partial  bool
		steps    []step
		exceeded []quota.Excess
	}{
		"hard count": {limits: "countHardLimit=3", steps: []step{
			{sized("/q/b", 1), nil}, {sized("/q/c", 1), tree.ErrQuotaExceeded}, {sized("/other", 1), nil},
			{tree.Delete{Path: "/q/b", Version: -1}, nil}, {sized("/q/d", 1), nil}, {set("/q/d", 99, -1), nil},
		}, exceeded: []quota.Excess{{Of: "/q", Path: "/q/c", Hard: true, Would: 4, Limit: 3}}},
		"hard bytes": {limits: "byteHardLimit=20", steps: []step{
			{set("/q", 11, -1), tree.ErrQuotaExceeded}, {set("/q", 10, -1), nil}, {sized("/q/b", 0), nil}, {sized("/q/c", 1), tree.ErrQuotaExceeded},
			{set("/q", 0, -1), nil}, {sized("/q/c", 10), nil}, {set("/q/c", 21, 7), tree.ErrQuotaExceeded}, {set("/q/c", 10, 7), tree.ErrBadVersion},
		}, exceeded: []quota.Excess{
			{Of: "/q", Path: "/q", Bytes: true, Hard: true, Would: 21, Limit: 20}, {Of: "/q", Path: "/q/c", Bytes: true, Hard: true, Would: 21, Limit: 20},
			{Of: "/q", Path: "/q/c", Bytes: true, Hard: true, Would: 31, Limit: 20},
		}},
		"soft": {limits: "count=2", steps: []step{
			{sized("/q/b", 1), nil}, {sized("/q/c", 1), nil},
		}, exceeded: []quota.Excess{{Of: "/q", Path: "/q/b", Would: 3, Limit: 2}, {Of: "/q", Path: "/q/c", Would: 4, Limit: 2}}},
		"a failed multi counts for nothing": {limits: "countHardLimit=3", steps: []step{
			{multi(sized("/q/b", 1), sized("/q/c", 1)), tree.ErrQuotaExceeded},
			{multi(sized("/q/b", 1), tree.Delete{Path: "/nowhere", Version: -1}), tree.ErrNoNode},
			{multi(sized("/q/b", 1), tree.Delete{Path: "/q/b", Version: -1}, sized("/q/c", 1)), nil},
			{sized("/q/d", 1), tree.ErrQuotaExceeded},
		}, exceeded: []quota.Excess{
			{Of: "/q", Path: "/q/c", Hard: true, Would: 4, Limit: 3}, {Of: "/q", Path: "/q/d", Hard: true, Would: 4, Limit: 3},
		}},
		"without zookeeper_stats": {limits: "countHardLimit=1", partial: true, steps: []step{{sized("/q/b", 1), nil}}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.do(sized("/q", 5), sized("/q/a", 10))
			w.limit("/q", c.limits)
			if c.partial {
				w.do(tree.Delete{Path: "/zookeeper/quota/q/zookeeper_stats"})
			}
			var exceeded []quota.Excess
			b := keeping(w.within(plenty.Bytes, nil), &exceeded)
			for i, s := range c.steps {
				if r, ok := b.Add(w.request(s.op)); !ok || !errors.Is(r.Err, s.err) {
					t.Errorf("step %d: %v, want %v", i, r.Err, s.err)
				}
			}
			if !slices.Equal(exceeded, c.exceeded) {
				t.Errorf("exceeded %+v", exceeded)
			}
		})
	}
}

// TestQuotaAheadOfTheTree: the batch behind one that is under way counts what that one adds, once.
func TestQuotaAheadOfTheTree(t *testing.T) {
	w := newWorld(t)
	w.do(sized("/q", 0))
	w.limit("/q", "countHardLimit=3")
	var exceeded []quota.Excess
	first := keeping(w.within(plenty.Bytes, nil), &exceeded)
	results := w.add(first, w.request(sized("/q/a", 0)))
	second := func() {
		t.Helper()
		first.SetView(w.view())
		b := keeping(tree.NewBatch(first, first.Next(), plenty), &exceeded)
		for i, want := range []error{nil, tree.ErrQuotaExceeded} {
			if r := w.add(b, w.request(sized(znode.Path(fmt.Sprint("/q/b", i)), 0)))[0]; !errors.Is(r.Err, want) {
				t.Errorf("%s: %v, want %v", r.Path, r.Err, want)
			}
		}
	}
	second()
	w.land(first, results)
	second()
}

func TestQuotasNeedNotBeKept(t *testing.T) {
	w := newWorld(t)
	w.do(sized("/q", 0))
	w.limit("/q", "countHardLimit=1")
	w.do(sized("/q/a", 9))
	// What the server does itself is not refused.
	var exceeded []quota.Excess
	b := keeping(w.within(plenty.Bytes, nil), &exceeded)
	if r := w.add(b, internal(sized("/q/b", 9)))[0]; r.Err != nil || exceeded != nil {
		t.Error(r.Err, exceeded)
	}
}
