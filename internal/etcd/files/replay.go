package files

import (
	"maps"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// replay brings the keys and the revision up to date in memory, as etcd will at its start. On a slow disk, the database
// may lack the last minute. It stops at the first entry whose effect is uncertain, so the result is always a state that
// the data has really been in.
func (f *Files) replay() {
	d := f.db
	for _, e := range f.log.upTo(f.log.commit) {
		if e.index <= d.applied.index {
			continue
		}
		r := e.decode()
		switch txn := asTxn(r); {
		case d.alarmed, r.Alarm.GetAction() != pb.AlarmRequest_GET, r.AuthEnable != nil, !isPlain(txn):
			return
		case r.LeaseGrant != nil:
			d.leases[uint64(r.LeaseGrant.ID)] = true
		case r.LeaseRevoke != nil:
			d.revoke(uint64(r.LeaseRevoke.ID))
		case slices.ContainsFunc(txn.GetCompare(), d.failsCompare):
			d.write(txn.GetFailure())
		default:
			d.write(txn.GetSuccess())
		}
	}
}

// isPlain reports whether a transaction uses only what replay knows. All those that serve clients do.
func isPlain(txn *pb.TxnRequest) bool {
	unknown := func(c *pb.Compare) bool {
		return c.Result != pb.Compare_EQUAL || len(c.RangeEnd) > 0 ||
			c.Target != pb.Compare_MOD && c.Target != pb.Compare_CREATE && c.Target != pb.Compare_VALUE
	}
	unusual := func(op *pb.RequestOp) bool {
		return op.GetRequestRange().GetRevision() != 0 || len(op.GetRequestDeleteRange().GetRangeEnd()) > 0
	}
	return hasPlainPuts(txn) && !slices.ContainsFunc(txn.GetCompare(), unknown) &&
		!slices.ContainsFunc(slices.Concat(txn.GetSuccess(), txn.GetFailure()), unusual)
}

// failsCompare reports whether a plain comparison is false.
func (d *database) failsCompare(c *pb.Compare) bool {
	switch r := d.keys[string(c.Key)]; {
	case r == nil:
		return c.Target == pb.Compare_VALUE || c.GetModRevision() != 0 || c.GetCreateRevision() != 0
	case c.Target == pb.Compare_CREATE:
		return uint64(c.GetCreateRevision()) != r.created
	}
	return !d.heldSinceNewestPut(c)
}

// write applies one branch of a transaction. It has no effect if a lease is missing.
func (d *database) write(ops []*pb.RequestOp) {
	if slices.ContainsFunc(ops, d.lacksLease) {
		return
	}
	next := d.revision + 1
	for _, op := range ops {
		if put := op.GetRequestPut(); put != nil {
			r := &revision{main: next, created: next, lease: uint64(put.Lease), key: put.Key, value: put.Value}
			if before := d.keys[string(put.Key)]; before != nil {
				r.created = before.created
			}
			d.keys[string(put.Key)], d.revision = r, next
		}
		if del := op.GetRequestDeleteRange(); d.keys[string(del.GetKey())] != nil {
			delete(d.keys, string(del.Key))
			d.revision = next
		}
	}
}

func (d *database) lacksLease(op *pb.RequestOp) bool {
	lease := uint64(op.GetRequestPut().GetLease())
	return lease != 0 && !d.leases[lease]
}

func (d *database) revoke(lease uint64) {
	if !d.leases[lease] {
		return
	}
	delete(d.leases, lease)
	before := len(d.keys)
	maps.DeleteFunc(d.keys, func(_ string, r *revision) bool { return r.lease == lease })
	if len(d.keys) < before {
		d.revision++
	}
}
