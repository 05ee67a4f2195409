// Package lookout follows the HBase clusters of a quorum, runs the doctor on them, and answers questions about them.
// The public package lookout is its front.
//
// New makes one from a Quorum, Run follows it until its context ends, through every
// loss of the quorum. Reads are answered from memory and show what was seen last;
// State says how old that is, and why. What is asked of the quorum itself (Znode,
// Sessions, Watches, Traffic, About) fails at once where the quorum is away.
//
// What happened from one moment to another is on one page, an Incident; and the difference between
// two moments is a Difference. Both need a Quorum that remembers (hbasemodel.Historian) to be whole,
// and say what they lack.
//
// Anomalies are looked for when something changed, at most about four times a
// second, and every second because of the time; while the quorum is away they stay
// as they were. What comes and goes is told as events of the Model. For the rules
// the quorum is asked about its sessions once a second at most. What is over is
// remembered for a day, and Recall takes it over from an earlier process. Changes tells
// whoever shows all this when to look again.
//
// In a server with a history, each examination is also recorded there. A view of the past shows that record, and
// judges the replayed znodes only where nobody watched.
//
// Each examination stores one assessment of a cluster, its Anomalies. Function decide makes its Verdict, and every
// screen, exit code and metric only shows that.
//
// Secrets are not shown: of the keys of tokens and of the configuration of peers
// neither the value nor the bytes, of a digest in an ACL only the user.
//
// Public returns the view for visitors, which also hides all that ACLs protect. It is the one place that decides so.
//
// Everything is safe for concurrent use. Run's goroutines end before it returns.
package monitor
