// Package roster reports which master of an HBase cluster is active and which region servers are live, now and after
// each change.
//
//	quorum := roster.Options{Servers: []string{"zk1:2181", "zk2:2181", "zk3:2181"}}
//	for now, away := range roster.Follow(ctx, quorum) {
//		fmt.Println(now.Master, now.RegionServers, away)
//	}
//
// It works with hquorum and with ZooKeeper, only reads, and does not link etcd. Each loop has its own session, which
// ends with the loop, as do all its goroutines. To learn why a region server has left, use package liveness. For
// the same about masters, and for all other views, use package lookout.
//
// A loop sets three watches, however large the cluster is.
//
// The source of truth is HBase's MasterAddressTracker and RegionServerTracker.
package roster
