package remote

import (
	"context"
	"errors"
	"time"

	"github.com/dustin/go-humanize"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/hquorum/hquorum/internal/hbase/membership"
)

// compactionTime is how long etcd's size means little after a compaction, because that first rewrites pages.
const compactionTime = 2 * time.Second

// growth follows how a database has filled since it was last compacted. The zero value has seen nothing.
type growth struct {
	revision, inUse int64 // the last sample
	floor           int64 // the fewest bytes in use; compacting again would not free these
	middle          int64 // the revision at which the database was halfway from the floor to its limit
}

// next adds a sample. due means that etcd should be compacted up to the middle, which keeps the newer half of the
// history, counted in bytes.
//
// The limit is half of the quota. It is higher if a compaction has left more than a third of the quota in use, because
// that is current data, for which nobody's history should be dropped again and again.
func (g growth) next(revision int64, d membership.Database) (_ growth, due bool) {
	if g.revision == 0 {
		g = growth{revision, d.InUse, d.InUse, revision}
	}
	g.floor = min(g.floor, d.InUse)
	limit := max(d.Quota/2, g.floor+(d.Quota-g.floor)/4)
	if missing := (g.floor+limit)/2 - g.inUse; missing > 0 {
		share := float64(missing) / float64(max(d.InUse-g.inUse, missing))
		g.middle = g.revision + int64(share*float64(revision-g.revision))
	}
	g.revision, g.inUse = revision, d.InUse
	return g, d.InUse >= limit && d.InUse > g.floor
}

// fullest returns the database that uses the largest part of its quota. Its Quota is 0 if no member tells both.
func (m *monitor) fullest() (fullest membership.Database) {
	m.mu.Lock()
	defer m.mu.Unlock()
	most := 0.0
	for _, e := range m.endpoints {
		d := e.gauges.database(e.status, m.pd)
		if share := float64(d.InUse) / float64(d.Quota); !e.silent && d.Quota > 0 && share > most {
			fullest, most = d, share
		}
	}
	return fullest
}

// compactIfDue drops the older part of etcd's history before it fills the quota. It returns what remains of h.
func (m *monitor) compactIfDue(ctx context.Context, kv pb.KVClient, h history) history {
	d, due := m.fullest(), false
	if d.Quota == 0 {
		return h
	}
	if h.growth, due = h.growth.next(h.last, d); !due || time.Since(h.since) < compactionTime {
		h.refusal = ""
		return h
	}
	log := m.log.With().Str("used", humanize.IBytes(uint64(d.InUse))).Str("quota", humanize.IBytes(uint64(d.Quota))).
		Int64("revision", h.growth.middle).Logger()
	_, err := kv.Compact(ctx, &pb.CompactionRequest{Revision: h.growth.middle})
	switch code := status.Code(err); {
	case err == nil:
		log.Warn().Msg("compacted the older part of etcd's history, because over half of its quota is used")
		return historyFrom(h.last)
	case errors.Is(rpctypes.Error(err), rpctypes.ErrCompacted): // another server was faster
		return historyFrom(h.last)
	case h.refusal == "" && (code == codes.PermissionDenied || code == codes.Unimplemented):
		h.refusal = status.Convert(err).Message()
		log.Warn().Err(err).Msg("etcd fills up, and does not let hquorum compact it; set its auto-compaction-retention")
	}
	return h
}
