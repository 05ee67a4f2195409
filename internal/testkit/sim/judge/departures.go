package judge

// Causes of a stored departure.
const (
	causeClosed = 1 + iota
	causeExpired
	causeWithdrawn
	causeDeleted
	causeShimDied
)

// departures checks that the log records who created each ephemeral znode, and why it was deleted.
func (j *court) departures() {
	if !j.h.Noted {
		return
	}
	for _, c := range j.h.Changes {
		s, err := decodeChange(c)
		if err != nil || s.log == nil {
			continue // replay has reported any error
		}
		for i := range s.log.txns {
			j.noted(&c, &s.log.txns[i])
		}
	}
}

// noted checks the arrivals and departures of one transaction.
func (j *court) noted(c *Change, t *txn) {
	type owned struct { // a transaction may delete a znode, create it and delete it again
		path  string
		owner int64
	}
	came, went, ends := map[string]int64{}, map[owned]byte{}, false
	for _, s := range t.steps {
		switch s.kind {
		case arrivalSet:
			came[s.path] = s.owner
		case departureSet:
			went[owned{s.path, s.owner}] = s.cause
		case sessionEnded:
			ends = true
		default:
		}
	}
	before, after := j.tree.at(t.zxid-1), j.tree.at(t.zxid)
	for _, s := range t.steps {
		v := Violation{Property: "P16", Seq: c.Seq, Path: s.path}
		switch was, is := before.get(s.path), after.get(s.path); {
		case s.kind == created && is != nil && is.ephemeral() && came[s.path] != is.owner:
			j.find(v, "at %#x nobody says who made it", t.zxid)
		case s.kind != deleted || was == nil || !was.ephemeral():
		case !fits(went[owned{s.path, was.owner}], ends, t.session == was.owner):
			j.find(v, "at %#x it goes with cause %d; its session ends: %v; its owner asks: %v", t.zxid, went[owned{s.path, was.owner}], ends, t.session == was.owner)
		}
	}
}

// fits reports whether cause is right for a deletion. ends says that the transaction ends a
// session, and own that the znode's owner sent it.
func fits(cause byte, ends, own bool) bool {
	switch cause {
	case causeClosed, causeExpired, causeShimDied:
		return ends
	case causeWithdrawn:
		return !ends && own
	case causeDeleted:
		return !ends && !own
	}
	return false
}
