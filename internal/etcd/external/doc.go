// Package external connects to an etcd that somebody else runs, or to TiKV's PD.
//
// It uses only the client port, and changes neither auth nor members. It finds out at startup what that etcd cannot do,
// and either works around it or refuses to use that etcd. It polls each endpoint, so that requests avoid members that
// hang, lag, are cut off, or are damaged. The same polls describe etcd for the doctor. It compacts etcd if hquorum's
// own revisions fill its quota. A Client is safe for concurrent use.
package external
