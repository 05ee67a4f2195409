package dashboard

import (
	"slices"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// Labels fit on their tiles and still distinguish the servers.
func TestLabelsFitAndStayDistinct(t *testing.T) {
	for servers, want := range map[string]string{
		"rs1.example,1,1 rs2.example,1,1":         "rs1 rs2",
		"rs1.one.example,1,1 rs2.two.example,1,1": "rs1.….example rs2.….example",
		"a,1,1 a,2,1": ":1 :2",
		"a-very-long-name,1,1 a-very-long-name,2,1": ":1 :2",
		"a,1,1 a,2,1 b,1,1":                         "a:1 a:2 b",
		"10.0.0.1,1,1 10.0.0.2,1,1":                 "…1 …2",
		"hbase-regionserver-01.hbase.prod.svc,1,1 hbase-regionserver-02.hbase.prod.svc,1,1": "…01 …02",
		"ip-10-0-101-201.ec2.internal,1,1 ip-10-0-102-201.ec2.internal,1,1":                 "…101-201 …102-201",

		"rack7-regionserver-one,1,1 data-regionserver-two,1,1": "rack…rver-one data…rver-two",
		"hbase-regionserver-01,1,1":                            "hbas…erver-01",
	} {
		var rows []*hbasemodel.RegionServer
		for _, name := range strings.Fields(servers) {
			server, err := payload.ParseServerName(name)
			if err != nil {
				t.Fatal(err)
			}
			rows = append(rows, &hbasemodel.RegionServer{Name: name, Server: server})
		}
		if got := labels(rows); !slices.Equal(got, strings.Fields(want)) {
			t.Errorf("%s: %q, want %s", servers, got, want)
		}
	}
}
