package election_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/zkclient"
)

const splitWAL = "/hbase/splitWAL"

func under(parent string) func(*election.Options) {
	return func(o *election.Options) { o.Parent = parent }
}

// put creates a persistent znode and its ancestors, as a Java server does.
func (r *rig) put(path string) {
	r.t.Helper()
	s, _ := connect(r.t, r.server, timeout)
	if err := zkclient.MakeDirectories(r.t.Context(), s, path, open); err != nil {
		r.t.Fatal(err)
	}
}

// wantNoCandidates fails if /hbase has an active or a backup master.
func (r *rig) wantNoCandidates() {
	r.t.Helper()
	see := plain(r.t, r.server)
	active, _, err := see.Exists(master)
	waiting, _, _ := see.Children(backups)
	if err != nil || active || len(waiting) > 0 {
		r.t.Errorf("got an active master: %v, the backups %q, and %v; want none", active, waiting, err)
	}
}

func TestOnlyANamedParentJoinsHBase(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		r.put(splitWAL)
		unnamed := r.candidate("a", 1)
		for _, acl := range [][]zk.ACL{open, zk.DigestACL(zk.PermAll, "hbase", "secret")} {
			if _, err := plain(t, r.server).SetACL(splitWAL, acl, -1); err != nil {
				t.Fatal(err)
			}
			if _, err := unnamed.Campaign(t.Context()); !errors.Is(err, election.ErrHBase) {
				t.Errorf("Campaign() beside a splitWAL with %v = %v; want ErrHBase", acl, err)
			}
		}
		r.wantNoCandidates()
		for _, parent := range []string{"/hbase", "/my-job"} {
			if got := r.candidate("b", 1, under(parent)).campaign(t.Context()).won(t).Parent(); got != parent {
				t.Errorf("got a term under %s; want %s", got, parent)
			}
		}
		if l, err := unnamed.Leader(t.Context()); err != nil || l.Server != name("b", 1) {
			t.Errorf("Leader() = %v, %v; want b, because reading needs no parent", l, err)
		}
	})
}

func TestStaysOutOfTheCopyForClients(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		r.put(master)
		data := payload.Encode("master:16000", payload.Master{Server: name("java", 1)})
		if _, err := plain(t, r.server).Set(master, data, -1); err != nil {
			t.Fatal(err)
		}
		if _, err := r.candidate("a", 1).Campaign(t.Context()); !errors.Is(err, election.ErrHBase) {
			t.Errorf("Campaign() = %v; want ErrHBase", err)
		}
	})
}

func TestLeavesWhenHBaseStarts(t *testing.T) {
	for _, cutOff := range []bool{false, true} {
		bubble(t, func(t *testing.T, r *rig) {
			a := r.candidate("a", 1)
			term := a.campaign(t.Context()).won(t)
			waiting := r.candidate("b", 1).campaign(t.Context())
			synctest.Wait()
			a.line.set(cutOff)
			r.put(splitWAL)
			time.Sleep(time.Second)
			a.line.set(false)
			lost(t, term, election.ErrHBase)
			time.Sleep(time.Second)
			if !waiting.over() || !errors.Is(waiting.err, election.ErrHBase) {
				t.Errorf("the waiting candidate got %v; want ErrHBase", waiting.err)
			}
			r.wantNoCandidates()
		})
	}
}

func TestNamedParentStaysWhenHBaseStarts(t *testing.T) {
	bubble(t, func(t *testing.T, r *rig) {
		term := r.candidate("a", 1, under("/hbase")).campaign(t.Context()).won(t)
		r.put(splitWAL)
		time.Sleep(timeout)
		if err := term.Reason(); err != nil {
			t.Errorf("the term has ended with %v; want it to last", err)
		}
	})
}

func TestOnlyAClustersMasterReplacesItsPredecessor(t *testing.T) {
	for _, test := range []struct {
		name, parent, znode string
		replaces            bool
	}{
		{"a job", "/my-job", "/other", false},
		{"a job with workers", "/my-job", "/my-job/rs", false},
		{"a job without a parent", "", "/other", false},
		{"HBase's parent", "/hbase", "/other", true},
		{"a cluster elsewhere", "/zetta", "/zetta/hbaseid", true},
		{"a cluster without a parent", "", "/hbase/hbaseid", true},
		{"region servers without a parent", "", "/hbase/rs", true},
	} {
		t.Run(test.name, func(t *testing.T) {
			bubble(t, func(t *testing.T, r *rig) {
				r.put(test.znode)
				term := r.candidate("a", 1, under(test.parent)).campaign(t.Context()).won(t)
				second := r.candidate("a", 2, under(test.parent)).campaign(t.Context())
				time.Sleep(3 * timeout)
				if deposed := term.Reason() != nil; deposed != test.replaces || second.over() != test.replaces {
					t.Errorf("deposed: %v, replaced: %v; want %v", deposed, second.over(), test.replaces)
				}
				if err := term.Resign(t.Context()); err != nil {
					t.Fatal(err)
				}
				second.won(t)
			})
		})
	}
}
