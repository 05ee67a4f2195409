package doctor

import (
	"slices"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// fixRoot is the advice for znodes that belong to another root directory than the master's. The master has copied the
// location of hbase:meta by then, so its new directory is of no use either.
func fixRoot() string {
	return "Kill HBase's servers, and repair nothing. If the earlier files still exist, correct hbase.rootdir or " +
		"its mount, and start HBase. If they are gone, as after formatting HDFS, set both hbase.rootdir and " +
		"zookeeper.znode.parent to new values, and start HBase. Give hquorum that parent in " +
		textfmt.FlagOrField("--znode-parent", "its options") + "."
}

func checkRoot() string {
	return "Then check that hbase.rootdir has the folder data/hbase/meta/1588230740. If not, it is empty or " +
		"wrong. " + fixRoot() + " Only if the folder is there, "
}

// idChange returns the event that gave the cluster its id. It returns nil if there is none, or if the cluster has only
// got its earlier id back.
func (x *examination) idChange() *hbasemodel.Event {
	changes := slices.DeleteFunc(slices.Clone(x.Events), func(e hbasemodel.Event) bool {
		return e.Kind != hbasemodel.ClusterIDChanged
	})
	id := x.Snapshot.Cluster.ID
	if len(changes) == 0 || changes[0].Old == id || changes[len(changes)-1].New != id {
		return nil
	}
	return &changes[len(changes)-1]
}

// metaOfFormerRoot reports whether hbase:meta is recorded on a dead server from before the cluster got another id.
func (x *examination) metaOfFormerRoot() bool {
	change, meta := x.idChange(), serverstate.Meta(x.Snapshot)
	return change != nil && meta != nil && !meta.ServerLives && meta.Server.StartTime().Before(change.Time)
}

func idChanged(x *examination) {
	if e := x.idChange(); e != nil && x.recent(e.Time, x.t.IDChanged) && !x.Snapshot.Cluster.Deleted() {
		x.add(finding{
			subject: x.path("hbaseid"), since: e.Time, znodes: []string{x.path("hbaseid")},
			summary: "The id of the cluster was " + e.Old + " and is now " + e.New,
		})
	}
}
