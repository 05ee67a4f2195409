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

// This file writes the records with which hquorum becomes the quorum in place of a ZooKeeper.
//
// A commit can take effect long after it was sent, when the ZooKeepers may be serving again. So a handover is pending
// until another record follows it, and any server can withdraw a pending handover. None is withdrawn after a write. The
// caller decides whether the ZooKeepers are serving.
//
// The records change no znode, and differ only in their writer's ID. All functions here are safe for concurrent use.

// The writer IDs that mark the records. The first two are prefixes, followed by the last zxid before the handover.
const (
	begunPrefix     = "handover:"
	withdrawnPrefix = "withdrawn:"
	finishedWriter  = "handed-over"
)

// Position is the end of the log at one moment. A write at a Position fails if the log has grown since.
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

// Begin returns the transaction that lets the servers serve the tree. If a rollback is possible, so that a ZooKeeper
// could resume the same sessions, the zxids jump far beyond those that it could reach.
func (p Position) Begin() store.Txn {
	last := p.Zxid
	if p.server.Replica().CanReturn() {
		last += replica.ZxidJump
	}
	writer := begunPrefix + strconv.FormatInt(int64(p.Zxid), 16)
	return p.txn(writer, replica.NextZxid(last, time.Now()), store.Op{Key: record.SourceKey, Delete: true})
}

// Pending reports whether the last record begins a handover.
func (p Position) Pending() bool { return strings.HasPrefix(p.Writer.ID, begunPrefix) }

// Settle ends a pending handover. It withdraws the handover if the ZooKeepers have started again (returned), and
// otherwise makes it final. Afterwards the server's replica has the result, which another server may have decided.
func (p Position) Settle(ctx context.Context, returned bool) error {
	before, pending := strings.CutPrefix(p.Writer.ID, begunPrefix)
	if !pending {
		return nil
	}
	txn := p.txn(finishedWriter, p.Zxid+1)
	if returned {
		left := record.CopySource{Since: time.Now().UnixMilli()}
		txn = p.txn(withdrawnPrefix+before, p.Zxid+1, store.Op{Key: record.SourceKey, Value: left.Append(nil)})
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
func (p Position) Withdrawn() bool { return strings.HasPrefix(p.Writer.ID, withdrawnPrefix) }

// LastChange returns the last zxid of a log, not counting a handover that was withdrawn.
func LastChange(head record.Head) znode.Zxid {
	before, is := strings.CutPrefix(head.Writer.ID, withdrawnPrefix)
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
