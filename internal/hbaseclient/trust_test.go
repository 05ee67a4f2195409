package hbaseclient

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbaserpc"
)

func TestTrustAllowsLoginsOnlyToNamedOrDefaultClusters(t *testing.T) {
	const always, ifProtected, never = "always", "if protected", "never"
	open := []hbasemodel.ACLEntry{{Scheme: "world", ID: "anyone", Perms: "cdrwa"}}
	secured := []hbasemodel.ACLEntry{{Scheme: "sasl", ID: "hbase", Perms: "cdrwa"}}
	for _, c := range []struct {
		clusters, named, parent string // the oldest cluster first
		acl                     []hbasemodel.ACLEntry
		want                    string
	}{
		{"/hbase", "", "/hbase", secured, always},
		{"/hbase /x", "", "/hbase", secured, always},
		{"/hbase /x", "", "/x", secured, never},
		{"/x", "", "/x", secured, never},
		{"/hbase", "", "/hbase", open, ifProtected},
		{"/hbase", "", "/hbase", nil, ifProtected},
		{"/real /hbase", "", "/hbase", secured, never},
		{"/hbase /real", "/real", "/hbase", secured, never},
		{"/hbase /real", "/other real/", "/real", open, always},
		{"", "", "/hbase", secured, never},
	} {
		m := hbasemodel.New(hbasemodel.Options{})
		for age, parent := range strings.Fields(c.clusters) {
			for _, path := range []string{parent, parent + "/hbaseid"} {
				z := hbasemodel.Znode{Path: path, ACL: c.acl}
				z.Stat.Czxid = int64(age + 1)
				m.Put(z)
			}
		}
		m.Ready(10, time.Now())
		may, got := Trust{m, strings.Fields(c.named)}.Options(hbaserpc.Options{}, c.parent).MayLogIn, always
		if may(true) != nil {
			got = never
		} else if may(false) != nil {
			got = ifProtected
		}
		if got != c.want {
			t.Errorf("%+v: got a login %s; want %s", c, got, c.want)
		}
	}
}

func TestTrustObeysTheCallersRefusal(t *testing.T) {
	trust := Trust{Model: hbasemodel.New(hbasemodel.Options{}), Named: []string{"/hbase"}}
	for _, want := range []error{nil, errors.New("not with this program")} {
		o := trust.Options(hbaserpc.Options{MayLogIn: func(bool) error { return want }}, "/hbase")
		if got := o.MayLogIn(true); !errors.Is(got, want) {
			t.Errorf("MayLogIn() = %v; want %v", got, want)
		}
	}
}
