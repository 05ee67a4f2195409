package election_test

import (
	"testing"
	"time"
)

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
