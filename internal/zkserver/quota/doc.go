// Package quota holds what a quota says: which znodes it is kept in, its limits,
// and what counts against them. It is pure: no I/O, no state.
//
// It promises to read and write the texts that ZooKeeper's do. It asks nothing.
// Everything is safe for concurrent use.
//
// A quota of /a is kept in /zookeeper/quota/a: zookeeper_limits holds the limits,
// zookeeper_stats what there is. The root has none.
//
// The truth is ZooKeeper 3.9: classes Quotas, StatsTrack and
// ZooKeeperServer.checkQuota. One thing differs. Limits that cannot be read limit
// nothing, where ZooKeeper answers every write below with MARSHALLINGERROR.
package quota
