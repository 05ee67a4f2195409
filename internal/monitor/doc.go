// Package monitor follows the HBase clusters of a quorum, runs the doctor on them, and answers questions about them.
// The public package lookout wraps it.
//
// New creates a Monitor for a Quorum. Run follows the quorum until its context ends, and reconnects whenever it is
// lost. Reads are served from memory and return the last known state; State reports how old that is, and why. Calls
// that query the quorum itself (Znode, Sessions, Watches, Traffic, About) fail immediately while it is unreachable.
//
// An Incident reports what happened during a period, and a Difference compares two moments. Both are complete only if
// the Quorum keeps a history (hbasemodel.Historian), and both note what is missing.
//
// The doctor's rules are evaluated after a change, at most about four times a second, and otherwise once a second,
// because some rules depend on time. While the quorum is unreachable, the findings stay as they were. A finding that is
// raised or cleared becomes an event of the Model. For the rules, the quorum's sessions are polled at most once a
// second. Resolved findings are kept for a day, and Recall imports them from an earlier process. Changes notifies a
// screen when it should refresh.
//
// A server with a history also records each evaluation there. A view of the past shows that record, and uses the
// findings from the replayed znodes only for the times when no doctor was running.
//
// Each evaluation stores one assessment of a cluster, its Anomalies. Function decide computes the Verdict from it.
// Every screen, exit code and metric only displays that verdict.
//
// HBaseOptions lets a Monitor call HBase's own servers, for region look-ups and for the doctor's probes.
//
// Secrets are never shown. That covers both the decoded value and the raw bytes of token keys and of peer
// configurations. For a digest in an ACL, only the user is shown.
//
// Public returns the view for visitors, which also hides everything that ACLs protect. No other code decides what a
// visitor may see.
//
// Everything is safe for concurrent use. Run's goroutines end before it returns.
package monitor
