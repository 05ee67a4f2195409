// Package probe calls the servers of HBase clusters, and stores the results in an hbasemodel.Model. The calls find
// problems that znodes do not show: a master that is not ready, a server that does not answer, regions that are stuck.
// There are four kinds of work:
//   - a visit is one round of calls to one server (master.go, server.go);
//   - the region check finds out whether every region is served (regioncheck.go, regionscan.go);
//   - the write check finds region servers on which writes hang (writes.go, progress.go);
//   - an inspection reads a few regions of one region server, and its counters if that is allowed (inspection.go).
//
// One run of a check or of an inspection is called a reading. Separately, WatchAborts finds out why region servers have
// exited (aborts.go).
//
// The write check reads the servers' reports to the master. Those also show the load of servers, tables and regions,
// and the lag of replication (reports.go).
//
// Run visits the servers periodically. It promises that
//   - it only reads, asks for no value of a user's table, and keeps no row key of one;
//   - it runs no coprocessor but HBase's own, except in the master's hooks for the cluster's status;
//   - its reads of users' tables put nothing into the block cache, and a denied one is not repeated for an hour;
//   - a server is visited at most once in 30 s, by one member on behalf of the whole quorum;
//   - a visit repeats its first call once if that times out, unless the server is known to be silent;
//   - a server that has answered slowly also gets an empty call every 8 s;
//   - a check is repeated at most once in 8 s, and covers at most 2,000 regions and 40 servers a second on average;
//   - a server is inspected at most once in 10 s, and a cluster gets at most two inspections a second;
//   - every call has a deadline, and the number of concurrent visits is bounded;
//   - it connects only where dialer.AllowedAddresses allows it, and logs in only where hbaseclient.Trust does;
//   - after a server has refused a login, it does not try again for an hour, unless a new ticket may help. If that
//     server is the master, it does not log in to the region servers at all.
//
// Once visits the servers for a command that a user has run. Like any client of HBase, it connects to the names in the
// znodes.
//
// A Prober is not safe for concurrent use. Its own goroutines end before Run or Once returns.
//
// The source of truth is HBase: MasterRpcServices, HMaster.getClusterMetrics and RSRpcServices.
package probe
