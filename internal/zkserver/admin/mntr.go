package admin

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/hquorum/hquorum/internal/zkserver/metrics"
	"github.com/hquorum/hquorum/shim/znode"
)

// metric is one figure under the name that ZooKeeper gives it (without zk_), or
// that starts with hquorum_.
type metric struct {
	name    string
	help    string
	value   float64
	counter bool
	decimal bool // printed with decimals, as Java prints a double
}

func gauge(name, help string, v float64) metric { return metric{name: name, help: help, value: v} }

func count[T int | int64 | uint64](name, help string, v T) metric {
	return metric{name: name, help: help, value: float64(v), counter: true}
}

// metrics returns the figures that mntr, monitor and /metrics tell.
func (w *Words) metrics(f Figures) []metric {
	t, all := f.Traffic, f.Traffic.All()
	average := gauge("avg_latency", "Mean time from request to reply, milliseconds.", rounded(all.Avg()))
	drop := gauge("connection_drop_probability", "Probability that a connection is refused at random.",
		t.Throttled.ConnectionDropFraction)
	average.decimal, drop.decimal = true, true
	list := []metric{
		average,
		gauge("max_latency", "Longest time from request to reply, milliseconds.", float64(all.Max.Milliseconds())),
		gauge("min_latency", "Shortest time from request to reply, milliseconds.", float64(all.Min.Milliseconds())),
		gauge("packets_received", "Packets received from clients.", float64(t.Received)),
		gauge("packets_sent", "Packets sent to clients.", float64(t.Sent)),
		gauge("num_alive_connections", "Client connections.", float64(f.Connections)),
		gauge("outstanding_requests", "Requests that wait for etcd.", float64(f.Outstanding)),
		gauge("uptime", "Time since the start, milliseconds.", float64(f.Uptime.Milliseconds())),
		gauge("znode_count", "Znodes, the root counted twice as in ZooKeeper.", float64(f.Nodes)),
		gauge("watch_count", "Watches.", float64(w.source.Watches().Count())),
		gauge("ephemerals_count", "Ephemeral znodes.", float64(f.Ephemerals)),
		gauge("approximate_data_size", "Bytes of all paths and data.", float64(f.DataSize)),
		gauge("global_sessions", "Sessions on all servers of the quorum.", float64(f.Sessions)),
		gauge("local_sessions", "Always 0: there are no local sessions.", 0),
		gauge("auth_failed_count", "Logins that were refused.", float64(t.AuthFailed)),
		gauge("last_client_response_size", "Bytes of the latest reply.", float64(size(t.Replies.Last))),
		gauge("max_client_response_size", "Bytes of the largest reply.", float64(size(t.Replies.Max))),
		gauge("min_client_response_size", "Bytes of the smallest reply.", float64(size(t.Replies.Min))),
		gauge("non_mtls_local_conn_count", "Connections from this machine without TLS, since the start.", float64(t.PlainLocal)),
		gauge("non_mtls_remote_conn_count", "Connections from elsewhere without TLS, since the start.", float64(t.PlainRemote)),
		gauge("outstanding_tls_handshake", "TLS handshakes under way.", float64(t.Handshakes)),
		count("unsuccessful_handshake", "TLS handshakes that failed.", t.FailedHandshakes),
		count("tls_handshake_exceeded", "TLS handshakes refused or aborted because there were too many.", t.Exceeded),
		count("bytes_received_count", "Bytes received from clients.", t.BytesReceived),
		count("response_bytes", "Bytes sent to clients.", t.BytesSent),
		count("watch_bytes", "Bytes of events sent to clients.", t.BytesOfEvents),
		count("connection_rejected", "Connections refused because of a limit.", t.Rejected),
		count("large_requests_rejected", "Large requests refused, with their connections.", t.Throttled.Large),
		count("request_throttle_wait_count", "Times that the next write had to wait for others to be answered.",
			t.Throttled.Waits),
		count("throttled_ops", "Writes refused because they had waited for too long.", t.Throttled.Ops),
		count("stale_requests", "Writes applied although their clients had stopped waiting.", t.Throttled.Stale),
		count("stale_requests_dropped", "Writes dropped because their clients had stopped waiting.",
			t.Throttled.Dropped),
		drop,
		count("connection_request_count", "Session requests, for new and existing sessions.", t.Requested),
		count("connection_revalidate_count", "Sessions that another connection resumed.", t.Resumed),
		count("connection_drop_count", "Connections that clients left without closing their sessions.", t.Left),
		count("cnxn_closed_without_zk_server_running", "Clients refused because the server is not serving.", t.Refused),
		count("sessionless_connections_expired", "Connections that did not ask for a session in time.", t.Silent),
		count("stale_sessions_expired", "Sessions that expired because their clients were silent.", f.Lives.Expired),
		count("proposal_count", "Writes sent to etcd.", f.Commits.Writes+f.Commits.Failed),
		count("commit_count", "Writes committed to etcd.", f.Commits.Writes),
	}
	if w.source.Settings().Leads { // as in ZooKeeper, nobody else has them
		list = append(list,
			gauge("learners", "Servers that forward their writes to this one.", float64(f.Followers)),
			gauge("synced_followers", "Servers that forward their writes to this one and serve clients.",
				float64(f.Synced)))
	}
	if files, most := descriptors(); most > 0 {
		list = append(list,
			gauge("open_file_descriptor_count", "Open files and sockets.", float64(files)),
			gauge("max_file_descriptor_count", "Limit of open files and sockets.", float64(most)))
	}
	return append(list, w.own(f)...)
}

// own are the metrics that ZooKeeper has not.
func (w *Words) own(f Figures) []metric {
	near := gauge("hquorum_session_silence_ratio",
		"The longest silence of a session of this server, as a fraction of its timeout.", f.Silent)
	near.decimal = true
	lag := gauge("hquorum_replica_lag_seconds",
		"How long the tree in memory took to catch up with etcd at the last check.", f.Lag.Seconds())
	silence := gauge("hquorum_store_silence_seconds", "Time since etcd last answered.", f.Silence.Seconds())
	lag.decimal, silence.decimal = true, true
	return []metric{
		gauge("hquorum_serving", "1 while clients are served.", flag(w.source.Serving() == nil)),
		gauge("hquorum_read_only", "1 while the server is in read-only mode.", flag(w.source.ReadOnly())),
		gauge("hquorum_storage_trouble", "1 while etcd takes no writes, for example because it is full.",
			flag(w.source.Trouble() != nil)),
		gauge("hquorum_storage_damaged", "1 while the stored data is known to be damaged.", flag(w.source.Damage() != nil)),
		lag, silence, near,
		gauge("hquorum_store_revision", "The revision of etcd that the tree in memory shows.", float64(f.Revision)),
		gauge("hquorum_sessions", "Sessions whose timeouts this server watches.", float64(f.Owned)),
		gauge("hquorum_sessions_near_expiry", "Sessions of this server that were silent for two thirds of their timeout.", float64(f.NearExpiry)),
		count("hquorum_sessions_opened_total", "Sessions opened here.", f.Lives.Opened),
		count("hquorum_sessions_closed_total", "Sessions that their clients closed here.", f.Lives.Closed),
		count("hquorum_sessions_expired_total",
			"Sessions that this server ended because their clients were silent or had crashed.", f.Lives.Expired),
		count("hquorum_sessions_crashed_total", "Sessions that this server ended because their clients had crashed.",
			f.Lives.Crashed),
		gauge("hquorum_crash_detection_paused",
			"1 while crash detection is paused for a cluster, because it took a live server for crashed.",
			flag(f.Mistakes > 0)),
		count("hquorum_slow_requests_total", "Times that requests of one connection took a second or more.",
			f.Traffic.Slow),
		gauge("hquorum_commit_queued", "Writes that wait for the next batch.", float64(f.Commits.Queued)),
		count("hquorum_commit_batches_total", "Batches of writes committed to etcd.", f.Commits.Batches),
		count("hquorum_commit_writes_total", "Writes in the batches committed to etcd.", f.Commits.Writes),
		count("hquorum_commit_conflicts_total", "Batches that were redone because another server wrote first.",
			f.Commits.Conflicts),
		count("hquorum_commit_retries_total", "Batches tried again because etcd was unavailable.", f.Commits.Retries),
		count("hquorum_commit_unknown_total", "Batches whose outcome etcd did not report.", f.Commits.Unknown),
		count("hquorum_commit_failed_total", "Writes that ended without an answer.", f.Commits.Failed),
		count("hquorum_commit_forwarded_total", "Writes that this server forwarded to the one that writes for all.",
			f.Commits.Forwarded),
		count("hquorum_commit_relayed_total", "Writes that other servers forwarded to this one.", f.Commits.Relayed),
		count("hquorum_quota_soft_exceeded_total", "Writes of this server beyond the soft limit of a quota.", f.Softly),
		gauge("hquorum_writes_here", "1 while this server writes for all servers.", flag(f.WritesHere)),
	}
}

// size is a reply's, -1 if there was none, as in ZooKeeper.
func size(n int) int {
	if n == 0 {
		return -1
	}
	return n
}

// summary is a distribution under the name that ZooKeeper gives it.
type summary struct {
	name, help string
	// advanced summaries have more quantiles (MetricsContext.DetailLevel).
	advanced bool
	// unit is how many of the Snapshot's units make one that is shown.
	unit float64
	metrics.Snapshot
}

const millisecond = 1e6 // nanoseconds

// summaries returns the distributions.
func (w *Words) summaries(f Figures) []summary {
	told := func(name string, typ znode.EventType) summary {
		return summary{name, "Watchers notified per event of this type, if it had any.",
			false, 1, w.source.Watches().Told(typ).Snapshot(w.now())}
	}
	commit, load := f.call(metrics.Commit), f.call(metrics.Load)
	if journal := f.call(metrics.Append); journal.Count > 0 { // for which clients wait
		commit = journal
	}
	return []summary{
		{"readlatency", "Time from request to reply of reads, milliseconds.", true, millisecond, f.Traffic.ReadTimes},
		{"updatelatency", "Time from request to reply of writes, milliseconds.", true, millisecond, f.Traffic.WriteTimes},
		{"quorum_ack_latency", "Time until etcd has acknowledged a batch, milliseconds.", true, millisecond, commit},
		{"sync_processor_queue_flush_time_ms", "Time that etcd took for a batch, milliseconds.",
			true, millisecond, commit},
		{"sync_processor_batch_size", "Writes in a batch.", false, 1, f.Batches},
		{"request_throttle_queue_time_ms", "Time that writes wait for others to be answered, milliseconds; none without such a limit.", true, millisecond, f.Traffic.Throttled.QueueTimes},
		{"connection_token_deficit", "Tokens missing when a session is requested; none without such a limit.",
			false, 1, f.Traffic.Throttled.Deficits},
		{"dbinittime", "Time to load the tree, milliseconds.", false, millisecond, load},
		{"startup_snap_load_time", "Time to load the tree, milliseconds.", false, millisecond, load},
		{"unavailable_time", "Time for which no client was served, milliseconds.", false, millisecond, f.Away},
		told("node_created_watch_count", znode.EventCreated),
		told("node_deleted_watch_count", znode.EventDeleted),
		told("node_changed_watch_count", znode.EventDataChanged),
		told("node_children_watch_count", znode.EventChildrenChanged),
	}
}

// quantiles are those that PrometheusMetricsProvider shows.
func (s summary) quantiles() map[float64]float64 {
	all := map[float64]float64{0.5: s.Quantile(0.5) / s.unit}
	if s.advanced {
		all[0.9], all[0.99] = s.Quantile(0.9)/s.unit, s.Quantile(0.99)/s.unit
	}
	return all
}

// points are what ZooKeeper's mntr makes of a summary.
func (s summary) points() []metric {
	point := func(name string, v float64, decimal bool) metric {
		return metric{name: name + "_" + s.name, value: v, decimal: decimal}
	}
	mean := 0.0
	if s.Count > 0 {
		mean = math.Round(s.Sum/s.unit/float64(s.Count)*1e4) / 1e4
	}
	list := []metric{
		point("avg", mean, true), point("min", math.Floor(float64(s.Min)/s.unit), false), point("max", math.Floor(float64(s.Max)/s.unit), false),
		point("cnt", float64(s.Count), false), point("sum", math.Floor(s.Sum/s.unit), false),
	}
	if !s.advanced {
		return list
	}
	for _, q := range []struct {
		name  string
		share float64
	}{{"p50", 0.5}, {"p95", 0.95}, {"p99", 0.99}, {"p999", 0.999}} {
		v := s.Quantile(q.share) / s.unit
		if math.IsNaN(v) {
			v = 0
		}
		list = append(list, point(q.name, math.Floor(v), false))
	}
	return list
}

func (w *Words) mntr() string {
	var b strings.Builder
	fmt.Fprintf(&b, "zk_version\t%s\nzk_server_state\t%s\n", w.version(), w.mode())
	f := w.source.Figures()
	writer, _ := f.writer()
	fmt.Fprintf(&b, "zk_hquorum_writer\t%d\n", writer)
	for _, m := range w.all(f) {
		value := strconv.FormatFloat(m.value, 'f', -1, 64)
		if m.decimal {
			value = decimal(m.value)
		}
		fmt.Fprintf(&b, "zk_%s\t%s\n", m.name, value)
	}
	return b.String()
}

// all returns the metrics, and the points of the summaries behind them.
func (w *Words) all(f Figures) []metric {
	ensemble, fsync := w.ensembleMetrics()
	all := slices.Concat(w.metrics(f), ensemble, fsync)
	for _, s := range w.summaries(f) {
		all = append(all, s.points()...)
	}
	return all
}

// writer says who writes, as a number for mntr, whose readers expect nothing else of a
// key that ZooKeeper has not, and in words.
func (f Figures) writer() (int, string) {
	switch {
	case f.WritesHere:
		return 1, "here"
	case f.WriterAddress != "":
		return 0, "through " + f.WriterAddress
	}
	return -1, "each for itself"
}

func flag(is bool) float64 {
	if is {
		return 1
	}
	return 0
}
