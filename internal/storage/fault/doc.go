// Package fault names what can go wrong with an etcd and its directory. Each error is one line that says what to do.
//
// It is the only thing that all parts of the backend share, and it depends on none of them.
package fault
