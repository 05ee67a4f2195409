package web

import (
	"testing"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/testkit/apitest"
	"github.com/hquorum/hquorum/shim/znode"
)

func TestPublicityHidesWhatVisitorsMayNotSee(t *testing.T) {
	private := hbasemodel.ACLEntry{Scheme: "sasl", ID: "hbase", Perms: "cdrwa"}
	for _, c := range []struct {
		cluster          znode.Path
		protected        string
		login            bool
		servers, reasons bool
	}{
		{cluster: "/hbase", servers: true, reasons: true},
		{cluster: "/hbase", login: true, servers: true},
		{cluster: "/hbase", protected: "/hbase/table", servers: true},
		{cluster: "/job", servers: true, reasons: true},
		{cluster: "/job", protected: "/job/master"},
		{cluster: "/unknown"},
	} {
		q := apitest.SampleQuorum()
		for _, p := range []string{"/job", "/job/backup-masters", "/job/master"} {
			q.Put(p, nil, 0)
		}
		if c.protected != "" {
			q.SetACL(c.protected, private)
		}
		l := monitor.New(monitor.Options{Quorum: q})
		if q.Tell(l.Model()); c.login {
			l.Model().Writer().NoteLogin("/hbase")
		}
		servers, reasons := publicity{l.Public().Model()}.Shows(c.cluster)
		if servers != c.servers || reasons != c.reasons {
			t.Errorf("Shows() = %t, %t; want %+v", servers, reasons, c)
		}
	}
}
