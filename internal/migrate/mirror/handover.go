// Package handover writes the records with which hquorum becomes the quorum in place of a ZooKeeper.
//
// A commit can take effect long after it was sent, when the ZooKeepers may serve again. So a handover is pending
// until another record follows it, and any server can withdraw a pending handover. The package promises that it
// withdraws none after a write. The caller decides whether the ZooKeepers serve.
//
// The records change no znode, and only their writer's ID tells them apart. All functions are safe for concurrent use.
package mirror

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// The writers of the records. The first two are followed by the last zxid before the handover.
const (
	begun     = "handover:"
	withdrawn = "withdrawn:"
	finished  = "handed-over"
)

// Position is the end of the log at one moment. Whatever is written there fails if the log has grown since.
type Position struct {
	record.Head
	rev    store.Revision
	server *zkserver.Server
}

// PositionOf returns the end of the log, as the server sees it now.
func PositionOf(server *zkserver.Server) Position {
	p := Position{server: server}
	server.Replica().View(func(v *replica.View) { p.Head, p.rev = v.Head() })
	return p
}

// Begin returns the transaction that lets the servers serve the tree. If a ZooKeeper could continue their sessions,
// the zxids jump out of its reach.
func (p Position) Begin() store.Txn {
	last := p.Zxid
	if p.server.Replica().CanReturn() {
		last += replica.ZxidJump
	}
	writer := begun + strconv.FormatInt(int64(p.Zxid), 16)
	return p.txn(writer, replica.NextZxid(last, time.Now()), store.Op{Key: record.SourceKey, Delete: true})
}

// Pending reports whether the last record begins a handover.
func (p Position) Pending() bool { return strings.HasPrefix(p.Writer.ID, begun) }

// Settle ends a pending handover. It withdraws it if the ZooKeepers have returned, and otherwise makes it final.
// Afterwards the server shows the result, which another server may have decided.
func (p Position) Settle(ctx context.Context, returned bool) error {
	before, pending := strings.CutPrefix(p.Writer.ID, begun)
	if !pending {
		return nil
	}
	txn := p.txn(finished, p.Zxid+1)
	if returned {
		left := record.CopySource{Since: time.Now().UnixMilli()}
		txn = p.txn(withdrawn+before, p.Zxid+1, store.Op{Key: record.SourceKey, Value: left.Append(nil)})
	}
	return p.Commit(ctx, txn)
}

// Commit commits txn unless the log has grown, and waits until the server shows the result.
func (p Position) Commit(ctx context.Context, txn store.Txn) error {
	if _, err := replica.CommitOnce(ctx, p.server.Store(), txn); err != nil {
		return err
	}
	return p.server.Replica().WaitZxid(ctx, p.Zxid+1)
}

// Withdrawn reports whether the last record withdraws a handover.
func (p Position) Withdrawn() bool { return strings.HasPrefix(p.Writer.ID, withdrawn) }

// LastChange returns the last zxid of a log, not counting a handover that was withdrawn.
func LastChange(head record.Head) znode.Zxid {
	before, is := strings.CutPrefix(head.Writer.ID, withdrawn)
	zxid, err := strconv.ParseInt(before, 16, 64)
	if !is || err != nil {
		return head.Zxid
	}
	return znode.Zxid(zxid)
}

func (p Position) txn(writer string, zxid znode.Zxid, ops ...store.Op) store.Txn {
	r := &record.Record{
		Head:   record.Head{Zxid: zxid, Term: zxid, Number: 1, Writer: record.Writer{ID: writer}},
		Before: p.Zxid, Txns: []record.Txn{{Time: time.Now().UnixMilli()}},
	}
	return store.Txn{
		Compares: []store.Compare{{Key: record.HeadKey, ModRevision: p.rev, Value: p.Append(nil)}},
		Ops:      append(r.Ops(), ops...),
	}
}
