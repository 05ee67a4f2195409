// Package fault describes what can go wrong with an etcd and its data directory: the errors, the results of the checks
// before a server starts (Finding), and the advice for operators after a crash or a loss of data. Each error is one
// line that explains what to do.
//
// All parts of the backend share this package, and it depends on none of them.
package fault
