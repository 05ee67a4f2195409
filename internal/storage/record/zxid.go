package record

import "github.com/hquorum/hquorum/shim/znode"

// In format 1, which snapshots still have, a zxid is base + (etcd revision << 12 | position in the etcd Txn). One that
// was stored with the revision that it names is pending: a negative number that holds only the position.

// MaxPosition is the highest position of a transaction within one etcd Txn.
const MaxPosition = 1<<12 - 1

// PendingZxid returns the zxid of the transaction at pos in the Txn that stores it.
func PendingZxid(pos int) znode.Zxid { return znode.Zxid(^pos) }

// ResolveZxid turns a pending zxid into the final one, given the stored base and the etcd revision that holds it. It
// returns a final zxid as it is.
func ResolveZxid(z, base znode.Zxid, revision int64) znode.Zxid {
	if z >= 0 {
		return z
	}
	return base + znode.Zxid(revision<<12|int64(^z))
}

// LastZxid returns the highest zxid that revision can hold.
func LastZxid(base znode.Zxid, revision int64) znode.Zxid {
	return base + znode.Zxid(revision<<12|MaxPosition)
}
