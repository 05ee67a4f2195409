package doctor

import (
	"fmt"
	"maps"
	"slices"

	"github.com/dustin/go-humanize"

	"github.com/hquorum/hquorum/hbasemodel"
)

// A server claims a dead server's queue with one multi, which creates and deletes a znode for each WAL
// (ZKReplicationQueueStorage.claimQueue). These are the bytes that a WAL takes there besides its paths.
const claimRequestOverhead, claimReplyOverhead = 65, 22

// claim is the multi that would take over a queue. Its sizes are in bytes for each WAL.
type claim struct {
	queue          *hbasemodel.Queue
	request, reply int64
}

// claimOf assumes that the new owner's name is as long as the old one's.
func claimOf(q *hbasemodel.Queue) claim {
	wal := len(q.Owner) + len("2C2C.1700000000000") // the owner with escaped commas, and a time
	if len(q.WALs) > 0 {
		wal = len(q.WALs[0].Name)
	}
	from := int64(len(q.Origin.Path) + len("/") + wal)
	to := from + int64(len("-")+len(q.Owner))
	return claim{q, claimRequestOverhead + from + to, claimReplyOverhead + to}
}

func (c claim) wals() int64  { return int64(c.queue.Size()) }
func (c claim) bytes() int64 { return c.wals() * c.request }

// maxMulti returns the longest claim that the quorum accepts. One that does not say is assumed to have its defaults.
func (x *examination) maxMulti() int64 {
	if x.About.Kind == "hquorum" && x.About.MaxBuffer == 0 {
		return max(x.buffer(), 4<<20)
	}
	return max(x.buffer(), int64(x.About.MaxMulti))
}

// longQueues looks at the largest claim for each peer.
func longQueues(x *examination) {
	largest := map[string]claim{}
	for _, q := range x.Snapshot.Replication.Queues.Rows {
		peer, c := "peer "+q.Peer, claimOf(q)
		known, found := largest[peer]
		if q.Backlog == nil && !x.version3() && x.wants(peer, q.Owner) && (!found || c.bytes() > known.bytes()) {
			largest[peer] = c
		}
	}
	for _, peer := range slices.Sorted(maps.Keys(largest)) {
		c := largest[peer]
		accepted, readable := x.maxMulti()/c.request, x.buffer()/c.reply
		if float64(c.wals()) <= x.t.ListingWarning*float64(min(accepted, readable)) {
			continue
		}
		f := finding{subject: peer, merged: true, znodes: []string{c.queue.Origin.Path}}
		f.summary = fmt.Sprintf("A queue of %s at %s has %d WALs, and another server can claim about %d",
			peer, short(c.queue.Owner), c.wals(), min(accepted, readable))
		if readable < accepted {
			f.detail = " Beyond that, the reply exceeds that server's own jute.maxbuffer, and it ships nothing from " +
				"the queue."
		}
		f.detail += fmt.Sprintf(" Beyond %d, the quorum refuses the claim, which now takes %s, and each server that "+
			"tries it aborts.", accepted, humanize.IBytes(uint64(c.bytes())))
		if c.wals() > accepted {
			f.severity = Critical
		}
		x.add(f)
	}
}
