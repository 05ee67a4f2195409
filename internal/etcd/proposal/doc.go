// Package terms ends the wait for a proposal as soon as its leader has been replaced, instead of after etcd's timeout.
// The outcome of such a proposal is unknown. All methods are safe for concurrent use.
package proposal
