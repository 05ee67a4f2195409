// Package etcd tests the packages backend and shim/store/etcd against etcd processes and PD: with limits, users
// and TLS, and while etcd is full, frozen or killed.
package etcd
