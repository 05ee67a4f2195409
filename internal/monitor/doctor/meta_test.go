package doctor

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
)

func TestRestoreGoesBackToTheFirstDeletion(t *testing.T) {
	const stranger = 7
	p, by := healthy(t), hbasemodel.Author{Session: stranger}
	p.peer()
	p.queue(rs[1], "1", 1)
	p.write("table/old", payload.Table{})
	p.m = hbasemodel.New(hbasemodel.Options{
		Now: func() time.Time { return p.now }, Endings: true,
		Author: func(int64) (hbasemodel.Author, bool) { return by, true },
	})
	for _, z := range p.nodes {
		p.m.Put(z)
	}
	p.m.Ready(p.zxid, p.now)

	// Neither an earlier cleanup nor the master's own work is part of the deletion.
	p.vanish("table/old")
	p.wait(time.Hour)
	by.Session = activeSession
	p.vanish("table/t")
	by.Session = stranger
	want := fmt.Sprintf("%sRestore %d.", stopMasters+rewindsAll, p.zxid)
	p.vanish("replication/peers/1/peer-state")
	p.vanish("replication/peers/1")
	p.put("rs/notes", nil) // raises another finding
	for _, step := range []struct{ znode, rule string }{{"running", "T7"}, {"hbaseid", "T6"}} {
		p.wait(40 * time.Second)
		p.vanish(step.znode)
		c := p.look()
		c.Restore = func(zxid int64) string { return fmt.Sprintf("Restore %d.", zxid) }
		got := p.examiner.Evaluate(c).Anomalies
		if len(got) < 2 || got[0].Rule != step.rule {
			t.Fatalf("without %s: got %q, want %s before others", step.znode, texts(got), step.rule)
		}
		for _, a := range got {
			if !strings.HasPrefix(a.Advice, want) {
				t.Errorf("without %s: %s advises %q, want %q", step.znode, a.Rule, a.Advice, want)
			}
		}
	}
}

// The Lily HBase Indexer and the Kafka proxy pose as a peer cluster.
func TestConsumerIsNoHBase(t *testing.T) {
	p := newCluster(t)
	p.put("hbaseid", []byte("3f1d6c0e-7a54-4c4e-9d6b-2f8a1b7c5e90"))
	p.put("splitWAL", nil)
	p.own("rs/"+rs[0].String(), nil, 1)
	p.m.Put(hbasemodel.Znode{Path: "/real/hbaseid", Data: payload.Encode("master:1", payload.ClusterID{ID: "a"})})
	p.m.Ready(p.zxid, p.now)
	p.examine()
	p.wait(time.Hour)
	if got := p.examine().Anomalies; len(got) > 0 {
		t.Errorf("got %q, want no finding", texts(got))
	}
	if got := hbasemodel.WithoutJobs(p.m.Clusters()); len(got) != 1 || got[0].Parent != "/real" {
		t.Errorf("got the clusters %+v, want only /real", got)
	}
	p.write("meta-region-server", payload.MetaRegionServer{Server: rs[0]})
	if !p.look().Snapshot.Cluster.HasHBase() {
		t.Error("got no HBase although hbase:meta has a location, want one")
	}
}
