package probe

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// This file finds out how far each replication peer is behind, and whether it is catching up.
//
// A region server reports the age of the edits that it is shipping. So it reports no lag for a queue from which it
// ships nothing: if the peer is disabled, if the source cannot start, or if nobody has claimed the queue. Such a queue
// is behind by the time since it was last known to be shipped. A peer's lag is that of its worst queue.
//
// The source of truth is HBase: ReplicationLoad, MetricsSource and ReplicationSourceShipper.

const (
	// stalledLag is the lag above which a peer that is not catching up counts as stalled.
	stalledLag = 5 * time.Minute
	// trendPeriod is how far back the lag is compared. It covers several batches of a throttled peer.
	trendPeriod = 3 * time.Minute
	// maxReaderSleep is a little longer than an idle source can take to notice that its WAL was closed.
	maxReaderSleep = 6 * time.Minute
	// idleRefresh is a little longer than an idle source of HBase 2.2 takes to renew the time of its last shipment.
	idleRefresh = 25 * time.Second
)

// queueProgress is what one reading shows of a queue.
type queueProgress struct {
	owner string
	// shipping means that the owner's source runs, so that a lag of 0 means that nothing waits.
	shipping bool
	lag      time.Duration
	// shippedAt is when it last shipped a batch, or zero if that is not known.
	shippedAt time.Time
}

// peerHistory is what the readings have shown of a peer. It is immutable.
type peerHistory struct {
	// shippedUpTo has, for each queue, the time up to which its edits are known to be shipped. The key is the server
	// that has written them.
	shippedUpTo map[string]time.Time
	// samples are the lags of the last trendPeriod, and one older lag. They begin again when the peer is enabled.
	samples []lagSample
	// disabledAt is when the peer was last known to be disabled.
	disabledAt time.Time
	// doubtful names a server for which it is not known yet whether it keeps up, or is "".
	doubtful string
}

type lagSample struct {
	at  time.Time
	lag time.Duration
}

// addLags fills in the lag of all peers. version is that of the master.
func (d *digest) addLags(reports []*pb.ClusterWork_Server, before digest, s *hbasemodel.Snapshot, version string) {
	d.result.Peers, d.peers = map[string]hbasemodel.PeerLag{}, map[string]*peerHistory{}
	if len(s.Replication.Peers.Rows) == 0 || !isAtLeast(version, 2, 2) {
		return
	}
	queues := readQueues(reports, s, version, d.result.At)
	for _, peer := range s.Replication.Peers.Rows {
		if len(queues[peer.ID]) == 0 {
			continue
		}
		var last hbasemodel.PeerLag
		if before.result != nil {
			last = before.result.Peers[peer.ID]
		}
		history := cmp.Or(before.peers[peer.ID], &peerHistory{})
		d.peers[peer.ID], d.result.Peers[peer.ID] = history.next(peer, queues[peer.ID], last, d.result.At)
	}
}

// readQueues returns the queues of each peer, keyed by the server that has written their edits.
func readQueues(
	reports []*pb.ClusterWork_Server, s *hbasemodel.Snapshot, version string, now time.Time,
) map[string]map[string]queueProgress {
	versions := map[string]string{}
	for _, r := range s.RegionServers.Rows {
		versions[r.Server.String()] = r.Version
	}
	type source struct {
		peer, owner string
		claimed     bool
	}
	sources, all := map[source]queueProgress{}, map[string]map[string]queueProgress{}
	add := func(peer, writer string, q queueProgress) {
		if all[peer] == nil {
			all[peer] = map[string]queueProgress{}
		}
		all[peer][writer] = q
	}
	for _, report := range reports {
		owner := serverName(report.Server).String()
		listsQueues := isAtLeast(cmp.Or(versions[owner], version), 2, 3)
		for _, r := range report.ServerLoad.GetReplLoadSource() {
			q, writer := readSource(r, report.ServerLoad.GetReportEndTime(), listsQueues, now), owner
			q.owner = owner
			sources[source{r.GetPeerId(), owner, r.GetRecovered()}] = q
			if !listsQueues { // the report sums up the server's own queue and those that it has claimed
				sources[source{r.GetPeerId(), owner, true}] = q
			}
			if r.GetRecovered() {
				writer = r.GetQueueId()
			}
			add(r.GetPeerId(), writer, q)
		}
	}
	if isAtLeast(version, 3, 0) { // it ships nothing from queues in the quorum
		return all
	}
	for _, stored := range s.Replication.Queues.Rows {
		owner, _ := payload.ParseServerName(stored.Owner) // the zero value has no report
		writer, claimed := owner, len(stored.RecoveredFrom) > 0
		if claimed {
			writer = stored.RecoveredFrom[0]
		}
		q := sources[source{stored.Peer, owner.String(), claimed}]
		q.owner = stored.Owner
		if since := stored.WaitingSince; !since.IsZero() && now.Sub(since) > maxReaderSleep {
			q.lag = max(q.lag, now.Sub(since)) // a source that is stuck in reading reports no lag
		}
		if q.shippedAt.IsZero() && len(stored.WALs) > 0 {
			q.shippedAt = stored.WALs[0].Origin.Mtime
		}
		add(stored.Peer, writer.String(), q)
	}
	return all
}

// readSource reads what a server has reported of a source at the time end, by its own clock. listsQueues is true from
// HBase 2.3 on.
func readSource(r *pb.ReplicationLoadSource, end uint64, listsQueues bool, now time.Time) (q queueProgress) {
	millis := func(n uint64) time.Duration { return max(time.Duration(n)*time.Millisecond, 0) }
	last := r.GetTimeStampOfLastShippedOp() // when the last edit that it has shipped was written
	switch {
	case r.GetSizeOfLogQueue() == 0: // a server without regions has no WAL
		q.shipping = true
	case listsQueues:
		q.shipping, q.lag = r.GetRunning() || r.GetQueueId() == "", millis(r.GetReplicationLag())
		if last > 0 {
			q.shippedAt = now.Add(-millis(end - last - r.GetAgeOfLastShippedOp()))
		}
	case last > 0: // its own figure is 0 while the other cluster has no server
		if q.shipping, q.lag = true, millis(end-last); q.lag < idleRefresh {
			q.lag = min(q.lag, millis(r.GetReplicationLag()))
		}
	}
	return q
}

// next adds a reading to a peer's history, and returns the peer's lag. last is its previous lag, which another member
// may have found.
func (h *peerHistory) next(
	peer *hbasemodel.Peer, queues map[string]queueProgress, last hbasemodel.PeerLag, now time.Time,
) (*peerHistory, hbasemodel.PeerLag) {
	next := &peerHistory{shippedUpTo: map[string]time.Time{}, disabledAt: h.disabledAt}
	disabled := peer.State == payload.PeerDisabled
	var worst queueProgress
	for _, writer := range slices.Sorted(maps.Keys(queues)) {
		q := queues[writer]
		switch upTo, known := h.shippedUpTo[writer]; {
		case q.shipping && !disabled:
		case known:
			q.lag = max(q.lag, now.Sub(upTo))
		case q.lag == 0:
			next.doubtful = q.owner
		}
		next.shippedUpTo[writer] = now.Add(-q.lag)
		if q.lag > worst.lag {
			worst = q
		}
	}
	found := hbasemodel.PeerLag{LagMs: new(worst.lag.Milliseconds()), Server: worst.owner}
	if next.doubtful != "" && worst.lag < visitInterval {
		found = hbasemodel.PeerLag{Server: next.doubtful}
	}
	if disabled {
		next.disabledAt, next.doubtful = now, ""
		return next, found
	}
	next.samples = withSample(h.samples, lagSample{now, worst.lag})
	switch oldest := next.samples[0]; {
	case worst.lag <= stalledLag:
	case now.Sub(oldest.at) >= trendPeriod:
		found.Stalled = worst.lag >= oldest.lag
	case last.Stalled && *found.LagMs >= *last.LagMs:
		found.Stalled = true
	case worst.shippedAt.IsZero():
		next.doubtful = worst.owner
	default:
		enabledAt := cmp.Or(peer.StateOrigin, &hbasemodel.Origin{}).Mtime
		recent := func(t time.Time) bool { return now.Sub(t) < trendPeriod }
		found.Stalled = !recent(worst.shippedAt) && !recent(h.disabledAt) && !recent(enabledAt)
	}
	return next, found
}

// withSample appends a sample, and drops those that are no longer needed. A lag cannot grow faster than time passes. If
// it seems to, then the earlier samples have missed something, and are dropped too.
func withSample(samples []lagSample, s lagSample) []lagSample {
	if n := len(samples); n > 0 && s.lag-samples[n-1].lag > s.at.Sub(samples[n-1].at)+visitInterval {
		samples = nil
	}
	for len(samples) > 1 && s.at.Sub(samples[1].at) >= trendPeriod {
		samples = samples[1:]
	}
	return append(slices.Clip(samples), s)
}

// unconfirmed says why the readings so far cannot tell whether all peers keep up. It returns "" if they can.
func unconfirmed(peers map[string]*peerHistory) string {
	for _, id := range slices.Sorted(maps.Keys(peers)) {
		if server, err := payload.ParseServerName(peers[id].doubtful); err == nil {
			return server.Address() + " does not show whether peer " + id + " keeps up: " + errNeedsMoreReadings.Error()
		}
	}
	return ""
}
