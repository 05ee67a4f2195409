package zkserver

import (
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/znode"
)

// authors remembers which clients requested the most recent transactions. The replica's lock guards it.
type authors struct {
	addresses map[znode.SessionID]string
	recent    [treeQueue]author // a ring indexed by count
	count     int
}

type author struct {
	zxid    znode.Zxid
	session znode.SessionID
	address string
}

// reset loads the existing sessions, at the start and whenever the tree is replaced.
func (a *authors) reset(v *replica.View) {
	a.addresses = map[znode.SessionID]string{}
	for id, session := range v.Sessions() {
		a.addresses[id] = session.Client.Address
	}
}

// applied records the author of a transaction. It is one of the replica.Hooks.
func (a *authors) applied(zxid znode.Zxid, t *record.Txn) {
	if a.addresses == nil { // the tree is being loaded
		return
	}
	for i := range t.Changes {
		if c := &t.Changes[i]; c.Kind == record.SessionSet && c.Session.Client.Address != "" {
			a.addresses[c.ID] = c.Session.Client.Address
		}
	}
	a.recent[a.count%len(a.recent)] = author{zxid, t.Session, a.addresses[t.Session]}
	a.count++
	for i := range t.Changes {
		if c := &t.Changes[i]; c.Kind == record.SessionEnded {
			delete(a.addresses, c.ID)
		}
	}
}

// Author returns the session that requested a transaction, and the host:port of its client. Only the last few
// thousand transactions are known.
func (s *Server) Author(zxid znode.Zxid) (session znode.SessionID, address string, known bool) {
	s.replica.View(func(*replica.View) {
		a := &s.authors
		for i := a.count - 1; !known && i >= max(a.count-len(a.recent), 0); i-- {
			if by := &a.recent[i%len(a.recent)]; by.zxid == zxid {
				session, address, known = by.session, by.address, true
			}
		}
	})
	return session, address, known
}
