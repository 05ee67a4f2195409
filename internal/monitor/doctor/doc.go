// Package doctor looks at an HBase cluster through its znodes and the answers of its
// servers, and says what is wrong with it, why that matters, and what to do.
//
// Rules lists what it looks for. A Input is all that is known of a cluster at one
// moment; an Evaluator is shown one Input after the other and answers with a Report:
// the anomalies, those that have not held for long enough yet, what it could not
// examine because the quorum does not tell, and what became of it since the last
// Case.
//
// It promises that
//   - a rule is a pure function of the Input and of the Thresholds;
//   - an anomaly keeps its identity, rule and subject, as long as it lasts, while
//     its message may change;
//   - a rule that cannot be examined says so, instead of finding nothing, and what it had
//     found before stays, as Stale;
//   - an anomaly that another one explains names that Cause, and has no advice of its own;
//   - what a rule finds on more than three subjects is one anomaly, which lists them all;
//   - secrets are not shown, since it never sees any.
//
// An Evaluator is for one cluster and for one goroutine at a time. Nothing here
// starts a goroutine or reads a clock.
//
// The truth is HBase: each rule's explanation names the class or the behaviour
// that it leans on.
package doctor
