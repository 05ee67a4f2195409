package external

import (
	"context"
	"errors"
	"fmt"
	"sort"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/dustin/go-humanize"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/storage/record"
)

// This file compacts an external etcd before hquorum's revisions fill its quota. A compaction also drops the history of
// etcd's other users, so hquorum counts the bytes that it writes, and compacts only if they are a large share.

// compactionTime is how long etcd's size is unreliable after a compaction, which first rewrites pages.
const compactionTime = 2 * time.Second

// evaluateGrowth decides whether to compact a database in which hquorum's revisions take own bytes. A compaction drops
// everybody's history, so it is due only if own is at least an eighth of the quota, and at least as much as is free.
// Otherwise, problem may explain why etcd's owner has to act.
func evaluateGrowth(d membership.Database, own int64) (due bool, problem string) {
	switch {
	case d.QuotaAssumed:
		return false, "etcd does not report its quota, which may be larger"
	case own >= max(d.Quota-d.InUse, d.Quota/8):
		return true, ""
	case d.InUse-own >= d.Quota/2:
		return false, fmt.Sprintf("its own revisions take only about %s", humanize.IBytes(uint64(own)))
	}
	return false, ""
}

// fullest returns the database that uses the largest part of its quota. Its Quota is 0 if no member reports both size
// and quota. A member whose quota is assumed counts only if no other reports one.
func (m *monitor) fullest() (fullest membership.Database) {
	m.mu.Lock()
	defer m.mu.Unlock()
	most := 0.0
	for _, e := range m.endpoints {
		d := e.gauges.database(e.status, m.pd)
		share := float64(d.InUse) / float64(d.Quota)
		if !d.QuotaAssumed {
			share++
		}
		if !e.silent && d.Quota > 0 && share > most {
			fullest, most = d, share
		}
	}
	return fullest
}

// compactIfDue drops the older half of hquorum's revisions before they fill the quota. It returns what remains of h.
func (m *monitor) compactIfDue(ctx context.Context, kv pb.KVClient, h history) history {
	d := m.fullest()
	if d.Quota == 0 || d.InUse < d.Quota/2 {
		h.problem = ""
		return h
	}
	if time.Since(h.since) < compactionTime {
		m.written.save(ctx, kv, 0) // an idle etcd would keep reporting its size from before the compaction
		return h
	}
	now, err := m.written.at(ctx, kv, 0)
	if err == nil && !h.exact {
		h.oldest, err = m.firstWith(ctx, kv, writeCount{}, h.oldest)
		h.exact = err == nil
	}
	if err != nil {
		return h
	}
	then, err := m.written.at(ctx, kv, max(h.oldest, now.created))
	if err != nil {
		return h
	}
	own := now.bytes - then.bytes
	due, problem := evaluateGrowth(d, own)
	if !due {
		h.problem = problem
		return h
	}
	middle, err := m.firstWith(ctx, kv, writeCount{bytes: now.bytes - own/2, created: now.created}, now.revision)
	if err != nil {
		return h
	}
	log := m.log.With().Str("used", humanize.IBytes(uint64(d.InUse))).Str("quota", humanize.IBytes(uint64(d.Quota))).
		Str("own", humanize.IBytes(uint64(own))).Int64("revision", middle).Logger()
	_, err = kv.Compact(ctx, &pb.CompactionRequest{Revision: middle})
	switch code := status.Code(err); {
	case err == nil:
		log.Warn().Msg("compacted the older part of etcd's history, because hquorum's revisions fill its quota")
		return historyFrom(h.last)
	case errors.Is(rpctypes.Error(err), rpctypes.ErrCompacted): // another server was faster
		return historyFrom(h.last)
	case code == codes.PermissionDenied || code == codes.Unimplemented:
		if problem = "etcd refuses that (" + status.Convert(err).Message() + ")"; problem != h.problem {
			log.Warn().Err(err).Msg("etcd fills up, and does not let hquorum compact it; " +
				"set its auto-compaction-retention")
		}
		h.problem = problem
	}
	return h
}

// firstWith returns the oldest revision that etcd still has, and at which the count had reached least. That
// must hold for last, which is also the result after an error.
func (m *monitor) firstWith(ctx context.Context, kv pb.KVClient, least writeCount, last int64) (int64, error) {
	var failed error
	first := 1 + int64(sort.Search(int(last-1), func(i int) bool {
		then, err := m.written.at(ctx, kv, int64(i+1))
		if err != nil && !errors.Is(rpctypes.Error(err), rpctypes.ErrCompacted) {
			failed = err
		}
		return err == nil && then.created >= least.created && then.bytes >= least.bytes
	}))
	if failed != nil {
		return last, failed
	}
	return first, nil
}

const (
	// writtenKey is below the prefix. Its value is a decimal number of bytes.
	writtenKey = "m/note/etcd/written"
	// minWritten is how many bytes are worth a write of that key.
	minWritten = 64 << 10
	// keyBytes is about what etcd's database needs for a new version or a deletion of a key, beside its value.
	keyBytes = 110
)

// writeCounter counts the bytes that hquorum's writes add to etcd's database. All processes on a prefix add theirs to
// one key. So that key's own history shows how much of etcd's history is hquorum's, whichever process has written it.
type writeCounter struct {
	pb.KVClient // the client whose transactions are counted
	prefix      string
	pending     atomic.Int64 // bytes that have not been added to the key yet
}

// Txn implements pb.KVClient.
func (w *writeCounter) Txn(ctx context.Context, r *pb.TxnRequest, o ...grpc.CallOption) (*pb.TxnResponse, error) {
	answer, err := w.KVClient.Txn(ctx, r, o...)
	if err != nil || !answer.Succeeded {
		return answer, err
	}
	var bytes int64
	for _, op := range r.Success {
		if put := op.GetRequestPut(); put != nil {
			bytes += keyBytes + int64(len(put.Value))
		}
	}
	for _, op := range answer.Responses {
		bytes += keyBytes * op.GetResponseDeleteRange().GetDeleted()
	}
	w.pending.Add(bytes)
	return answer, nil
}

// writeCount is the state of the key at one revision. The zero value means that the key did not exist.
type writeCount struct{ bytes, created, revision int64 }

// at reads the key at a revision. Revision 0 means the current one.
func (w *writeCounter) at(ctx context.Context, kv pb.KVClient, revision int64) (writeCount, error) {
	found, err := kv.Range(ctx, &pb.RangeRequest{Key: []byte(w.prefix + writtenKey), Revision: revision})
	if err != nil || len(found.Kvs) == 0 {
		return writeCount{}, err
	}
	bytes, _ := strconv.ParseInt(string(found.Kvs[0].Value), 10, 64) // otherwise it starts anew
	return writeCount{bytes, found.Kvs[0].CreateRevision, found.Kvs[0].ModRevision}, nil
}

// save adds the pending bytes to the key, unless they are fewer than least, or the tree is gone. If that fails, they
// stay pending.
func (w *writeCounter) save(ctx context.Context, kv pb.KVClient, least int64) {
	bytes, key := w.pending.Load(), []byte(w.prefix+writtenKey)
	if bytes < least {
		return
	}
	was, err := w.at(ctx, kv, 0)
	if err != nil {
		return
	}
	if was.created == 0 { // the first value is where counting begins, because a snapshot can bring one
		bytes = 0
	}
	put := &pb.PutRequest{Key: key, Value: strconv.AppendInt(nil, was.bytes+bytes, 10)}
	answer, err := kv.Txn(ctx, &pb.TxnRequest{
		Compare: []*pb.Compare{
			{Key: key, Target: pb.Compare_MOD, TargetUnion: &pb.Compare_ModRevision{ModRevision: was.revision}},
			{Key: []byte(w.prefix + record.MetaKey), Target: pb.Compare_VERSION, Result: pb.Compare_GREATER},
		},
		Success: []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: put}}},
	})
	if err == nil && answer.Succeeded {
		w.pending.Add(-bytes)
	}
}
