package replica_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/zkserver/quota"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// counts is what each quota of p says, by whose it is.
func (p *probe) counts() map[znode.Path]quota.Usage {
	all := map[znode.Path]quota.Usage{}
	p.View(func(v *replica.View) {
		for q := range v.Quotas() {
			all[q.Of] = q.Usage
		}
	})
	return all
}

// byHand counts what is at or below p.
func byHand(states map[znode.Path]tree.Node, p znode.Path) (u quota.Usage) {
	for at, n := range states {
		if at == p || strings.HasPrefix(string(at), string(p)+"/") {
			u = u.Add(quota.Of(n.Data))
		}
	}
	return u
}

func limits(text string) tree.Create {
	return tree.Create{Data: []byte(text), ACL: znode.OpenACL}
}

// quotaOps make, or take away, the znodes of the quota of p.
func quotaOps(p znode.Path) []tree.Op {
	at := znode.Quota + p
	var ops []tree.Op
	for a := at; a != znode.Quota; a = a.Parent() {
		ops = append([]tree.Op{tree.Create{Path: a, ACL: znode.OpenACL}}, ops...)
	}
	l := limits("count=2,bytes=3")
	l.Path = at.Child("zookeeper_limits")
	s := limits("count=77,bytes=-1")
	s.Path = at.Child("zookeeper_stats")
	return append(ops, l, s)
}

// TestQuotasNeverDrift: what counts against a quota is what a count finds, however
// the tree came to be as it is.
func TestQuotasNeverDrift(t *testing.T) {
	subjects := []znode.Path{"/a", "/a/b", "/b", "/c/c/c", "/zookeeper"}
	for seed := range uint64(20) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			l := newLife(t, seed)
			apply := func(ops ...tree.Op) {
				for _, op := range ops { // what exists already is refused
					l.w.do(l.view, internal(op)...)
				}
			}
			for range 150 {
				l.step()
				subject := subjects[l.rnd.IntN(len(subjects))]
				switch l.rnd.IntN(8) {
				case 0:
					apply(quotaOps(subject)...)
				case 1:
					part := []string{"zookeeper_limits", "zookeeper_stats"}[l.rnd.IntN(2)]
					apply(remove((znode.Quota + subject).Child(part)))
				}
				states := l.view.states()
				for of, is := range l.view.counts() {
					// The texts of zookeeper_stats are not what is stored.
					if want := byHand(states, of); is.Count != want.Count || is != want && of != "/zookeeper" {
						t.Fatalf("revision %d: the quota of %s counts %+v, there is %+v", l.w.rev, of, is, want)
					}
				}
			}
			again := loaded(t, l.w)
			if is, was := fmt.Sprint(again.counts()), fmt.Sprint(l.view.counts()); is != was {
				t.Errorf("loaded: %s, before %s", is, was)
			}
		})
	}
}

func TestStatsAreComputed(t *testing.T) {
	w := newWorld(t)
	p := loaded(t, w)
	apply := func(ops ...tree.Op) {
		t.Helper()
		w.must(p, ops...)
	}
	const stats, limit = "/zookeeper/quota/a/zookeeper_stats", "/zookeeper/quota/a/zookeeper_limits"
	shows := func(data string) {
		t.Helper()
		n := p.node(stats)
		if string(n.Data) != data || n.Stat().DataLength != int32(len(data)) || n.Version != 0 {
			t.Errorf("%s holds %q, %+v; want %q", stats, n.Data, n.Stat(), data)
		}
	}
	apply(create("/a"), create("/a/b"))
	apply(quotaOps("/a")...)
	shows("count=2,bytes=6") // the paths are the data
	apply(remove("/a/b"), setData("/a", "1"))
	shows("count=1,bytes=1")
	apply(remove("/a"))
	shows("count=0,bytes=0")
	apply(create("/a"))
	shows("count=1,bytes=2")

	asked := func(p2 znode.Path) (q tree.Quota, ok bool) {
		p.View(func(v *replica.View) { q, ok = v.Quota(p2) })
		return q, ok
	}
	if q, ok := asked("/a/x/y"); !ok || q.Of != "/a" || !q.Complete || q.At != p.Zxid() || q.Limits != (quota.Limits{Count: 2, Bytes: 3, HardCount: -1, HardBytes: -1}) {
		t.Errorf("%+v, %v", q, ok)
	}
	if q, ok := asked("/ab"); ok {
		t.Errorf("/ab: %+v", q)
	}
	apply(setData(limit, "no numbers"))
	if q, _ := asked("/a"); q.Limits != quota.Unlimited {
		t.Errorf("%+v", q)
	}
	apply(remove(limit))
	if q, ok := asked("/a"); ok {
		t.Errorf("%+v", q)
	}
	shows("count=1,bytes=2")
	apply(remove(stats))
	if all := p.counts(); len(all) != 0 {
		t.Error(all)
	}
}

func TestNoQuotaCostsNothing(t *testing.T) {
	w := newWorld(t)
	p := loaded(t, w)
	p.View(func(v *replica.View) {
		if n := testing.AllocsPerRun(100, func() {
			v.Node("/zookeeper/quota")
			if _, ok := v.Quota("/zookeeper/quota"); ok {
				t.Error("there is a quota")
			}
		}); n != 0 {
			t.Errorf("%v allocations", n)
		}
	})
}
