// Package liveness lets a Go program be a region server of an HBase cluster, next
// to Java ones or alone: Register keeps its znode rs/<ServerName> and tells at
// once when it is lost; Watch tells how others come and go, and why; Draining is
// the list of those that take no more regions.
//
// It works over a quorum.Session. A program that holds hquorum gets one without a
// socket (quorum.Options.Dial: shim.Server.Dial). One that has only etcd's or PD's
// endpoints holds a shim.Server without a listener on the same etcd and prefix; it is
// then a server of the quorum like the others. A zksource learns the causes from
// hquorum's client port. ZooKeeper reports none, and ACLs can hide them.
// Then Offline.Cause is unknown, and no BackendStall is recognised.
//
// Register promises that
//   - State, Left and Changes never say more than is certain. A session that was
//     heard from by a request of ours, sent at t, lives until t + timeout at least;
//     the deadline is that less a margin. Each sixth of the timeout a request goes
//     through the quorum's leader (sync) and looks at the znode;
//   - when the deadline passes unheard the registration is lost, for good, while
//     the session may still live: a program that stops then has the margin to do so
//     before others take over;
//   - a znode that another session deletes is told as soon as the watch on it
//     fires, one round trip later at most;
//   - it never registers again. HBase's servers abort when they lose their session
//     (ZKWatcher, KeeperState Expired): their regions are somebody else's now. A
//     program that starts anew does so under a new start code, in a new session.
//
// The znode alone makes no region server of a Java master's: that one learns of
// servers by RPC (RegionServerStatusService.RegionServerStartup) and only logs a
// znode that it does not know, until the next master takes it for a server. So a
// program joins an HBase of Java servers only if it names the Parent. Otherwise it
// does not register where one has run, and withdraws when one starts (ErrHBase).
//
// Watch promises that each event is told once, and those of one server in order, but
// that servers whose sessions expired are held back for a moment
// (WatchOptions.Hold): three or more, and a fifth of all, that expired within one
// session timeout are one BackendStall, since servers do not die together by
// themselves. What follows a held event waits with it. ViewLost says that the
// quorum is away, and ViewRestored that all changes since then have been reported.
//
// It asks that whoever registers closes the Registration, and acts as a region
// server only while Left is not zero. Deadlines live on Go's monotonic clock, which
// stands still while a machine is suspended: after a suspend they tell too much.
//
// A Registration and a Draining are safe for concurrent use. A Registration has up to
// three goroutines, and Close waits for them. A Watcher is for one goroutine at a time;
// only WatchSource starts one of its own, which Close ends.
//
// The truth is HBase: HRegionServer.createMyEphemeralNode, RegionServerTracker,
// DrainingServerTracker, HMaster.decommissionRegionServers, and 1.x's
// bin/draining_servers.rb; and the ZooKeeper Programmer's Guide, "ZooKeeper
// Sessions".
package liveness
