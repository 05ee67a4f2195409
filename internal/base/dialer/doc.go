// Package dialer helps to make outgoing connections. It keeps slow and dead name servers from breaking them, and
// decides to which addresses of a server hquorum may connect.
//
// WithTimeout excludes DNS lookups from a time limit, in any program. InstallResolver changes how the whole process
// resolves names, because that is the only way to reach the dialer of an embedded etcd. Go's resolver still reads the
// hosts file and applies the search list; this package only transports its queries. Everything except InstallResolver
// is safe for concurrent use.
package dialer
