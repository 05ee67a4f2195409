// Package guard says which writes would break an HBase cluster, so that a quorum
// can refuse them. HBase itself never makes them; a hand at a shell, a script or
// a program that takes a wrong path does.
//
// It refuses
//   - to delete master, backup-masters/* or rs/* of a server that lives, unless
//     that server asks itself: an active master does not notice that its znode is
//     gone and goes on beside the next one, a region server is declared dead and
//     aborts;
//   - to write what HBase cannot read into master (a backup master then spins on
//     it, or dies), rs/* or meta-region-server, or to make a master or a region
//     server that is not ephemeral, which nobody could ever succeed;
//   - a name below rs that is no server's.
//
// It allows what HBase does: a server's deletion of its own znodes; that of a
// server without a connection, which is how HBase's scripts clean up after a crash
// (ZNodeClearer); and that of master by a master that was started again at the
// same address and so knows its predecessor dead (ActiveMasterManager,
// ServerName.isSameAddress): it owns a znode below backup-masters that says so. Where no
// server has ever registered, master may be persistent: that is the copy which a
// master writes to the quorum of hbase.client.zookeeper.quorum (ClientZKSyncer).
//
// Everything here is a pure function of the Write and the Tree, safe for
// concurrent use. The truth is HBase: ActiveMasterManager, MasterAddressTracker,
// RegionServerTracker and MetaTableLocator, and what package payload says.
package guard
