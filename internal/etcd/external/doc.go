// Package remote connects to an etcd that somebody else runs, or to TiKV's PD.
//
// It uses only the client port, and changes neither auth nor members. It finds out at the start what that etcd cannot
// do, and works around it or refuses. It polls each endpoint, so that requests avoid members that hang, lag, are cut
// off, or are damaged. The same polls describe etcd for the doctor. It compacts an etcd whose quota hquorum's own
// revisions fill. A Client is safe for concurrent use.
package external
