// Package files reads, checks and repairs the WAL and the database of a stopped etcd. It needs no network and no
// running etcd, and changes nothing unless it is asked to. What a crash or a power cut leaves does not count as damage.
//
// etcd makes no compatibility promise for these formats. This package and package embedded are the only ones that may
// depend on such things: see docs/design/testing.md#upgrading-the-embedded-etcd.
package files
