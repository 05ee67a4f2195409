// Package election elects one leader among several programs: the one running copy of a job, or an HBase cluster's
// active master. It works on hquorum and on ZooKeeper.
//
// A job needs one call, which owns the session, the candidate's name and the loop:
//
//	err := election.Run(ctx, quorum.Options{Servers: []string{"zk1,zk2,zk3"}}, "/my-job", 0, work)
//
// A cluster's master takes the steps itself:
//
//	candidate, err := election.New(election.Options{Client: session, Parent: "/hbase", Server: me})
//	term, err := candidate.Campaign(ctx) // waits until this program leads
//	<-term.Lost()                        // stop working; term.Reason() says why
//
// With Job.Etcd or Options.Etcd, candidates also queue, and Term.Fence guards their writes to that etcd. Everywhere
// else, Term.Epoch lets a store refuse the writes of a leader that was paused.
//
// A candidate without a Parent uses "/hbase", as a cluster of Go servers does, but stays out of an HBase of Java
// servers. It does not campaign where one has run, and withdraws when one starts (ErrHBase).
//
// The queue elects the candidate, the znode elects the master. Candidates queue
// in etcd (concurrency.Election, each on a lease for its session's timeout); the
// first of them creates the znode <parent>/master as a Java master does, and while
// anybody else holds it, the first alone watches it. It leaves the queue when it is
// in office. The znode is the one truth: for Java, for Leader and Observe, and for
// the fence, which is that etcd has the key of the znode's own office.
//
// # Where the quorum may be
//
//   - hquorum in this process: quorum.Connect with the shim.Server's Dial, and the
//     etcd client of its backend;
//   - an etcd cluster or PD that other hquorums serve: the same, with a shim.Server
//     that nothing listens for (shim.New over backend.External, no Serve). The
//     server dies with the candidate then, which the others have to notice: nobody is
//     in office for the session's timeout and a second or so, but for 6 to 7 s at least;
//   - hquorum elsewhere: quorum.Connect with Servers, and a client of its etcd. An
//     embedded etcd takes no clients, so such an hquorum counts as any ZooKeeper;
//   - any ZooKeeper: quorum.Connect with Servers, and no etcd. There is no queue
//     then: candidates contend as Java masters do, all at once and in no fair order.
//     And there is no fence: Fence returns ErrNoFence. Only Deadline and Epoch keep a
//     master that was paused from writing on.
//
// # Promises
//
//   - No two terms, Go's or Java's, share an Epoch, and a later one's is higher.
//     The exception is a quorum that is restored or wiped while its zxids are ahead
//     of the clock, as after a rehearsed way back or an earlier restore: Epochs can
//     then fall or repeat (docs/design/storage.md#zxids).
//   - A write under Fence lands only while the very znode of its term exists,
//     whatever clocks and pauses do.
//   - A term is known to be lost before another may take over: at its Deadline if
//     the quorum is silent, at once if it says so. That depends on the machine's
//     clock, and on nobody deleting the znode by hand; the fence does not.
//   - Candidates that queue are served in the order in which they came; one that the
//     quorum has not heard for its session's timeout queues anew. Java masters and
//     candidates without etcd stand outside of the queue, and whoever creates the znode
//     first has it. One candidate wakes for each change.
//   - A waiting candidate is a backup master to others: backup-masters/<server>
//     exists from the start of Campaign until it is in office or has given up.
//     If the cleanup takes over a tenth of the session timeout, the term begins
//     anyway, and the new master keeps trying to delete that znode.
//   - Two copies of a job never depose each other, whatever their names.
//   - Data of others that are null, empty or broken hold the office like any: they
//     neither disturb nor hasten a candidate.
//   - No create is taken for failed that may have succeeded: after a broken
//     connection the znode tells, by its session and the salt in its data.
//
// # Asks
//
//   - In a cluster, one process an address: a candidate deletes the znode of whoever has its
//     host and port, as HBase does (Options.WaitForPredecessor: it waits instead). A parent is
//     a cluster's if it has the child hbaseid, or is given as "/hbase". Without a Parent, the
//     child rs counts too.
//   - A session of its own for each candidate of a parent.
//   - That a master stops when Lost says so; by Deadline if it cannot ask.
//   - Close before the session's: then the next candidate need not wait for a lease.
//
// # Concurrency
//
// An Election and a Term are safe for concurrent use. One goroutine an Election
// holds the term, or withdraws after it; Close waits for it. While a candidate queues
// another one keeps its place, beside those of etcd's client. Without a Parent, a third one
// watches for HBase. Term.Lost is closed, never sent on.
//
// # Source of truth
//
// HBase's classes ActiveMasterManager (blockUntilBecomingActiveMaster),
// MasterAddressTracker and HMaster (startActiveMasterManager), 1.x to 3.x;
// etcd's package concurrency; docs/design/go-programs.md for the fence.
package election
