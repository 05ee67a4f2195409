// Package datadir manages the data directory of a server with an embedded etcd. It locks the directory, distinguishes a
// new one from one that has lost its data, checks that its disk is suitable, and sets damaged data aside.
//
// It never deletes data that a client has written, and never lets a directory that has lost its data pass for a new
// one. A caller that changes a directory must hold its Lock.
package datadir
