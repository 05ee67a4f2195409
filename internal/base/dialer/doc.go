// Package dns keeps slow and dead name servers from breaking connections.
//
// WithTimeout leaves look-ups out of a time limit, in any program. Install changes how the whole process looks names
// up, because that is the only way to reach the dialer of an embedded etcd. Go's resolver still reads the hosts file
// and applies the search list; this package only carries its questions. Everything except InstallResolver is safe for
// concurrent use.
package dialer
