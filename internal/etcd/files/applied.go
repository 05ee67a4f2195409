package files

import (
	"bytes"
	"fmt"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// This file checks that the database has applied exactly the WAL entries that its consistent index claims. It finds the
// entry that made the database's newest put, and looks at the entries after that.

// checkApplied returns an error unless the database has applied exactly the entries up to index. Otherwise etcd would
// skip or repeat entries, and this member would diverge from the others.
func checkApplied(d *database, l *raftLog, index uint64) error {
	applied := l.upTo(index)
	newest, _ := d.newestPuts()
	source := lastPut(applied, newest)
	if source < 0 {
		if later := l.sourceOfNewest(d); later > index {
			return fmt.Errorf("the database has entry %d of the WAL, but says that it ends with %d", later, index)
		}
	}
	if d.alarmed || newest == nil || d.compacted > newest.main { // writes may have been refused, or left no trace
		return nil
	}
	var lacks uint64
	for _, e := range applied[source+1:] {
		switch r := e.decode(); {
		case r.Alarm != nil, !hasPlainPuts(asTxn(r)):
			return nil
		case lacks == 0 && d.lacks(r):
			lacks = e.index
		}
	}
	if lacks > 0 {
		return fmt.Errorf("the database lacks entry %d of the WAL, but says that it has all entries up to %d",
			lacks, index)
	}
	return nil
}

// sourceOfNewest returns the index of the entry that made the newest put of d, or 0 if it is uncertain. The same
// request may be in the log twice, so the log must also contain the previous put.
func (l *raftLog) sourceOfNewest(d *database) uint64 {
	newest, previous := d.newestPuts()
	if at, before := lastPut(l.entries, newest), lastPut(l.entries, previous); before >= 0 && before < at {
		return l.entries[at].index
	}
	return 0
}

// hasTwoPuts reports whether the log has enough puts for sourceOfNewest to find one.
func (l *raftLog) hasTwoPuts() bool {
	found := 0
	isPut := func(op *pb.RequestOp) bool { return op.GetRequestPut() != nil }
	return slices.ContainsFunc(l.entries, func(e raftEntry) bool {
		if slices.ContainsFunc(asTxn(e.decode()).GetSuccess(), isPut) {
			found++
		}
		return found == 2
	})
}

// lastPut returns the position in entries of the last one that requests the put r, or -1.
func lastPut(entries []raftEntry, r *revision) int {
	if r == nil {
		return -1
	}
	isPut := func(op *pb.RequestOp) bool {
		put := op.GetRequestPut()
		return bytes.Equal(put.GetKey(), r.key) && bytes.Equal(put.Value, r.value) && uint64(put.Lease) == r.lease
	}
	for i, e := range slices.Backward(entries) {
		txn := asTxn(e.decode())
		if slices.ContainsFunc(txn.GetSuccess(), isPut) || slices.ContainsFunc(txn.GetFailure(), isPut) {
			return i
		}
	}
	return -1
}

// decode returns the entry's request, or an empty request if the entry has none.
func (e raftEntry) decode() *pb.InternalRaftRequest {
	r := &pb.InternalRaftRequest{}
	if e.kind != raftpb.EntryNormal || proto.Unmarshal(e.data, r) != nil {
		r.Reset()
	}
	return r
}

// mayWrite reports whether the entry may change a key or the members. etcd's own entries, such as the one that sets
// the cluster's version, do neither.
func (e raftEntry) mayWrite() bool { return e.kind != raftpb.EntryNormal || asTxn(e.decode()) != nil }

func asTxn(r *pb.InternalRaftRequest) *pb.TxnRequest {
	var op pb.RequestOp
	switch {
	case r.Put != nil:
		op.Request = &pb.RequestOp_RequestPut{RequestPut: r.Put}
	case r.DeleteRange != nil:
		op.Request = &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: r.DeleteRange}
	default:
		return r.Txn
	}
	return &pb.TxnRequest{Success: []*pb.RequestOp{&op}}
}

// hasPlainPuts reports whether lastPut can recognise all puts of a transaction.
func hasPlainPuts(txn *pb.TxnRequest) bool {
	return !slices.ContainsFunc(slices.Concat(txn.GetSuccess(), txn.GetFailure()), func(op *pb.RequestOp) bool {
		return op.GetRequestTxn() != nil || op.GetRequestPut().GetIgnoreValue() || op.GetRequestPut().GetIgnoreLease()
	})
}

// NextValue returns the value that key will have after etcd has applied its WAL. It assumes that only one server
// writes the key.
func (f *Files) NextValue(key string) []byte {
	for _, e := range slices.Backward(f.log.entries) {
		if e.index <= f.db.applied.index {
			break
		}
		for _, op := range asTxn(e.decode()).GetSuccess() {
			if put := op.GetRequestPut(); string(put.GetKey()) == key {
				return put.Value
			}
		}
	}
	if r := f.db.keys[key]; r != nil {
		return r.value
	}
	return nil
}

// lacks reports whether a request that came after the newest put of d would certainly have changed d.
func (d *database) lacks(r *pb.InternalRaftRequest) bool {
	if r.LeaseRevoke != nil {
		return d.leases[uint64(r.LeaseRevoke.ID)]
	}
	txn := asTxn(r)
	for _, c := range txn.GetCompare() {
		if !d.heldSinceNewestPut(c) {
			return false
		}
	}
	puts := false
	for _, op := range txn.GetSuccess() {
		if op.GetRequestRange() != nil || d.lacksLease(op) {
			return false // it may have failed
		}
		puts = puts || op.GetRequestPut() != nil
	}
	return puts
}

// heldSinceNewestPut reports whether the comparison c has certainly been true since the newest put.
func (d *database) heldSinceNewestPut(c *pb.Compare) bool {
	r := d.keys[string(c.Key)]
	if r == nil || c.Result != pb.Compare_EQUAL || len(c.RangeEnd) > 0 {
		return false
	}
	return c.Target == pb.Compare_MOD && uint64(c.GetModRevision()) == r.main ||
		c.Target == pb.Compare_VALUE && bytes.Equal(c.GetValue(), r.value)
}
