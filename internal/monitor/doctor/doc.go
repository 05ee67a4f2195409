// Package doctor inspects an HBase cluster through its znodes and the responses of its servers, and reports what is
// wrong with it, why that matters, and what to do. Further rules cover the quorum itself.
//
// Rules lists what it looks for. An Input is all that is known about a cluster at one moment. An Evaluator takes one
// Input after another, and returns a Report for each: the findings (of the public type Anomaly), those that have not
// lasted long enough yet, the rules that could not be evaluated for lack of data, and what has changed since the
// previous Input.
//
// It guarantees that
//   - a rule is a pure function of the Input and the Thresholds;
//   - a finding keeps its identity, which is its rule and subject, as long as it lasts, although its message may
//     change;
//   - a rule that cannot be evaluated reports that, instead of finding nothing, and its earlier findings stay, marked
//     as Stale;
//   - a finding that another one explains names that Cause, and has no advice of its own;
//   - if a rule fires for more than three subjects, the result is one finding that lists them all;
//   - it shows no secrets, because it never sees any.
//
// An Evaluator serves one cluster, and one goroutine at a time. Nothing here starts a goroutine or reads a clock.
//
// HBase's behaviour is the reference: each rule's explanation names the class or the behaviour that it relies on.
package doctor
