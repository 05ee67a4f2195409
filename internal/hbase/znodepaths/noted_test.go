package znodepaths

import "testing"

func TestBelow(t *testing.T) {
	for _, test := range []struct {
		path        string
		roots       []string
		parent, rel string
	}{
		{"/hbase/rs/x", nil, "/hbase", "rs/x"},
		{"/hbase/master", nil, "/hbase", "master"},
		{"/hbase/rs/master", nil, "/hbase", "rs/master"},
		{"/rs/x", nil, "/rs", "x"},
		{"/a/b/rs/x", nil, "/a/b", "rs/x"},
		{"/a/b/c/meta-region-server-1", nil, "/a/b/c", "meta-region-server-1"},
		{"/hbase", nil, "", ""},
		{"/hbase/", nil, "", ""},
		{"/", nil, "", ""},
		{"", nil, "", ""},
		{"hbase/master", nil, "", ""},
		{"//master", nil, "", ""},
		{"/zookeeper/config", nil, "", ""},
		{"/a/b/master", []string{"/a/b"}, "/a/b", "master"},
		{"/a/b", []string{"/a/b"}, "", ""},
		{"/a/bc/master", []string{"/a/b"}, "", ""},
		{"/hbase/master", []string{"/a/b"}, "", ""},
		{"/hbase/master", []string{"/a/b", "/hbase"}, "/hbase", "master"},
		{"/master", []string{"/"}, "/", "master"},
		{"/rs/x", []string{"/"}, "/", "rs/x"},
		{"/", []string{"/"}, "", ""},
	} {
		parent, rel, ok := Below(test.path, test.roots)
		if parent != test.parent || rel != test.rel || ok != (test.parent != "") {
			t.Errorf("Below(%q, %q) = %q, %q, %v", test.path, test.roots, parent, rel, ok)
		}
	}
}

func TestNotedAndSought(t *testing.T) {
	deep := []string{"/a/b"}
	for _, test := range []struct {
		path          string
		roots         []string
		noted, sought bool
	}{
		{"/hbase/master", nil, true, true},
		{"/hbase/backup-masters/m,1,2", nil, true, false},
		{"/hbase/rs/r,1,2", nil, true, false},
		{"/hbase/tokenauth/keymaster", nil, true, false},
		{"/hbase/hbaseid", nil, false, true},
		{"/hbase/meta-region-server", nil, false, true},
		{"/hbase/rs", nil, false, false},
		{"/hbase/rs/", nil, false, false},
		{"/hbase/rs/r,1,2/x", nil, false, false},
		{"/hbase/draining/r,1,2", nil, false, false},
		{"/hbase/master/x", nil, false, false},
		{"/hbase/x/master", nil, true, false},
		{"/master", nil, false, false},
		{"/zookeeper/master", nil, false, false},
		{"/a/b/master", nil, true, false},
		{"/a/b/c/rs/r,1,2", nil, true, false},
		{"/a/b/backup-masters/m,1,2", nil, true, false},
		{"/a/b/tokenauth/keymaster", nil, true, false},
		{"/a/b/hbaseid", nil, false, true},
		{"/a/b/draining/r,1,2", nil, false, false},
		{"/zookeeper/quota/hbase/master", nil, false, false},
		{"/c/d/master", deep, false, false},
		{"/a/b/master", deep, true, true},
		{"/a/b/rs/r,1,2", deep, true, false},
		// Who looks elsewhere is the one that is sought.
		{"/hbase/hbaseid", deep, false, true},
		{"/hbase/master", deep, false, true},
	} {
		if got := IsServerZnode(test.path, test.roots); got != test.noted {
			t.Errorf("Noted(%q, %q) = %v", test.path, test.roots, got)
		}
		if got := IsClientLookup(test.path, test.roots); got != test.sought {
			t.Errorf("Sought(%q, %q) = %v", test.path, test.roots, got)
		}
	}
	if n := testing.AllocsPerRun(100, func() {
		IsServerZnode("/hbase/rs/r,1,2", deep)
		IsClientLookup("/hbase/table/t", deep)
	}); n != 0 {
		t.Errorf("%v allocations", n)
	}
}
