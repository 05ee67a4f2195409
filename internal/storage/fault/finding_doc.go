// Package finding holds the results of looking at an etcd or a directory before a server uses it.
package fault
