package hbase

import (
	"fmt"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

func TestHBase(t *testing.T) {
	suite.In(t, suite.HBase, suite.Quick, suite.Sample)
	for _, row := range []struct {
		version                peer.HBaseVersion
		kind                   peer.QuorumKind
		masters, regionServers int
		steps                  []step
		suite                  suite.Name
	}{
		{peer.HBase26, peer.KindCluster, 2, 2, wholeLife, suite.Quick},
		{peer.HBase22, peer.KindHquorum, 1, 1, crashOfQuorum, suite.Sample},
		{peer.HBase26, peer.KindEtcd, 1, 1, crashOfQuorum, suite.Sample},
		{peer.HBase26, peer.KindHquorum, 2, 2, wholeLife, suite.HBase},
		{peer.HBase22, peer.KindHquorum, 2, 2, wholeLife, suite.HBase},
		{peer.HBase25, peer.KindCluster, 2, 2, wholeLife, suite.HBase},
		{peer.HBase22, peer.KindEtcd, 1, 1, crashOfQuorum, suite.HBase},
		{peer.HBase30, peer.KindCluster, 1, 1, version3, suite.HBase},
	} {
		t.Run(fmt.Sprint(row.version, "-", row.kind, "-", row.regionServers), func(t *testing.T) {
			suite.In(t, row.suite)
			peer.SideBySide(t, func(t *testing.T) {
				s := start(t, peer.KindFromEnv(row.kind), peer.HBaseOptions{
					Version: row.version, Masters: row.masters, RegionServers: row.regionServers,
					DefaultRegistry: true,
				})
				for _, step := range append(row.steps, shutDown) {
					s.run(step)
				}
			})
		})
	}
}

// wholeLife is everything that HBase does with its quorum.
var wholeLife = []step{
	createTable, putGetScan, callsWork, splitRegion, disableAndEnable, takeSnapshot, replicationPeer,
	killRegionServer, killActiveMaster, killQuorumUnderLoad, dropTable,
}

// crashOfQuorum is the short life with the one crash that depends on how the quorum keeps its state.
var crashOfQuorum = []step{createTable, putGetScan, splitRegion, killQuorumUnderLoad, dropTable}

// version3 is what an application does, and what HBase 3 keeps outside the quorum.
var version3 = []step{createTable, putGetScan, callsWork, inventory, dropTable}
