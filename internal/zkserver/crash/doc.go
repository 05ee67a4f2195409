// Package crash detects that the process that owns a session has died, long before the session times out. The processes
// are HBase's masters and region servers. A "server" in this package is an hquorum server, and "the session's server"
// is the one that the client last connected to, which tracks the session's timeout.
//
// When a process dies, its kernel closes its connections and refuses new ones at its port, which its znodes name. A
// firewall can refuse connections too, but it only responds to packets: it never closes a connection on which nothing
// is sent. So a Detector keeps an idle connection to the port. A session ends early if all of these conditions hold:
//
//   - its client has no connection to any server, and has not been heard from since it lost the last one;
//   - the other side has ended the idle connection unprompted or, if the program closes idle connections at once, has
//     ended the session's connection unprompted;
//   - each port that its znodes name accepted a connection before, and now refuses every attempt;
//   - if there are other processes, a connected one accepts a connection. If none responds, this machine may be the
//     one that is cut off;
//   - no other server of the quorum sees a sign of life at the port;
//   - its machine has refused a connection at an unused port, and no server has found a transparent proxy there, whose
//     exit would look like a crash;
//   - no verdict in the same cluster has turned out to be a Mistake.
//
// If the client closed its connection cleanly, the port must refuse connections for a third of a second. Otherwise it
// must refuse them for longer than the interval at which the process reports to its master, and the master must not
// have received a report in that time.
//
// A container's address may vanish with its process, so that nothing refuses. A port that does not answer counts only
// if the process has closed the idle connection cleanly and ended the session's connection with it (see closedPeriod),
// and no other server's idle connection is still open. The longer wait always applies.
//
// The session's server decides whether the process has crashed. If that server dies together with the process, the
// others do not wait for its lease to expire. Their idle connections are broken, so they ask it every second, and its
// silence during the longer wait replaces the first condition.
//
// A paused process and a machine without power end no connection. To distinguish them (Machine), a Detector keeps a
// second connection to the port, the keepalive connection, whose TCP keepalive probes only a running kernel answers. A
// server that gets no answers polls the other servers. With Options.UnreachableTimeout, the session ends if:
//
//   - every registered server answers, and none has reached the machine for that long while it served clients;
//   - most of them have a keepalive connection to it, and have reached more than half of the cluster's machines all
//     along;
//   - none of them has learned from the master of a new report.
//
// All other failures are left to the session timeout. So is every failure while a Detector has panicked or hangs: it
// ends no session, and objects when another server asks.
//
// A Detector knows which sessions belong to server processes. So it also reports which of them are silent (Silent),
// ends them when an operator declares that their machine is off (Expire), and lets them connect in spite of connection
// limits (IsServerSession).
//
// A port is probed at the IP address at which it was first reached, so that another machine that takes over the host
// name cannot affect the verdict. The servers of a quorum communicate through notes on a notes.Cache. All methods are
// safe for concurrent use.
package crash
