package hbasemodel

import (
	"strings"
	"testing"
)

func TestJobsComeAfterHBase(t *testing.T) {
	parents := func(all []*Cluster) (text string) {
		for _, c := range all {
			text += c.Parent
		}
		return text
	}
	for _, c := range []struct{ znodes, all, withoutJobs string }{
		{"", "", ""},
		{"/a/backup-masters /b/backup-masters", "/a/b", "/a/b"},
		{"/a/backup-masters /y/hbaseid /z/hbaseid", "/y/z/a", "/y/z"},
		{"/a/backup-masters /z/backup-masters /z/splitWAL", "/z/a", "/z"},
		{"/a/rs/w,1,1 /hbase/backup-masters", "/hbase/a", "/hbase"},
		{"/hbase/backup-masters /hbase-unsecure/hbaseid", "/hbase-unsecure/hbase", "/hbase-unsecure"},
	} {
		m := New(Options{})
		for path := range strings.FieldsSeq(c.znodes) {
			m.Put(Znode{Path: path[:strings.IndexByte(path[1:], '/')+1]})
			m.Put(Znode{Path: path})
		}
		m.Ready(1, m.now())
		if all, some := parents(m.Clusters()), parents(WithoutJobs(m.Clusters())); all != c.all ||
			some != c.withoutJobs {
			t.Errorf("%s: got %q, and without jobs %q; want %q and %q", c.znodes, all, some, c.all, c.withoutJobs)
		}
	}
}
