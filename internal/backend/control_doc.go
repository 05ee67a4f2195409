// Package control serves HTTP on a Unix socket in a data directory. Only users who may open the directory can connect,
// and nobody can over the network.
package backend
