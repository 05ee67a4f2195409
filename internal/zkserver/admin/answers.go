package admin

import (
	"fmt"
	"maps"
	"net"
	"os"
	"os/user"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/hquorum/hquorum/internal/zkserver/conn"
	"github.com/hquorum/hquorum/shim/znode"
)

func (w *Words) configuration() object {
	s := w.source.Settings()
	return object{
		{"client_port", port(s.ClientPort)},
		{"data_dir", s.DataDir}, {"data_log_dir", s.DataDir},
		{"tick_time", s.TickTime.Milliseconds()}, {"max_client_cnxns", s.MaxClientCnxns},
		{"min_session_timeout", s.MinSessionTimeout.Milliseconds()}, {"max_session_timeout", s.MaxSessionTimeout.Milliseconds()},
		{"server_id", 0}, {"client_port_listen_backlog", -1},
	}
}

// initialConfiguration is the zoo.cfg that would say what the settings are.
func (w *Words) initialConfiguration() object {
	s := w.source.Settings()
	text := fmt.Sprintf("dataDir=%s\nclientPort=%d\ntickTime=%d\nmaxClientCnxns=%d\nminSessionTimeout=%d\nmaxSessionTimeout=%d\n",
		s.DataDir, s.ClientPort, s.TickTime.Milliseconds(), s.MaxClientCnxns, s.MinSessionTimeout.Milliseconds(), s.MaxSessionTimeout.Milliseconds())
	return object{{"initial_configuration", text}}
}

func (w *Words) connections() object {
	all := list{}
	for _, c := range w.source.Connections() {
		all = append(all, connection(c, false))
	}
	return object{{"connections", all}, {"secure_connections", list{}}}
}

// connection is ServerCnxn.getConnectionInfo.
func connection(c conn.Info, brief bool) object {
	o := object{
		{"remote_socket_address", strings.TrimPrefix(c.Remote, "/")}, {"interest_ops", interest(c)},
		{"outstanding_requests", c.Queued}, {"packets_received", c.Received}, {"packets_sent", c.Sent},
	}
	if brief || c.Session == 0 {
		return o
	}
	o = append(o, object{
		{"session_id", int64(c.Session)}, {"last_operation", c.LastOp}, {"established", c.Established.UnixMilli()},
		{"session_timeout", c.Timeout.Milliseconds()},
	}...)
	if c.LastXid >= 0 {
		o = append(o, member{"last_cxid", c.LastXid})
	}
	return append(o, object{
		{"last_zxid", int64(c.LastZxid)}, {"last_response_time", lastResponse(c)}, {"last_latency", c.LastLatency.Milliseconds()},
		{"min_latency", c.Latency.Min.Milliseconds()}, {"avg_latency", c.Latency.Avg().Milliseconds()}, {"max_latency", c.Latency.Max.Milliseconds()},
	}...)
}

func (w *Words) directories() object {
	data, log := sizes(w.source.Settings().DataDir)
	return object{{"datadir_size", data}, {"logdir_size", log}}
}

// expirations are the sessions by the tick in which they expire, and the ephemeral
// znodes by session.
func (w *Words) expirations() object {
	tick := max(w.source.Settings().TickTime.Milliseconds(), 1)
	now := w.now()
	byTime := map[int64]list{}
	for _, s := range w.source.Sessions() {
		at := (now.Add(s.Timeout-s.Heard).UnixMilli()/tick + 1) * tick
		byTime[at] = append(byTime[at], int64(s.ID))
	}
	expiries, owners := object{}, object{}
	for _, at := range slices.Sorted(maps.Keys(byTime)) {
		expiries = append(expiries, member{strconv.FormatInt(at, 10), byTime[at]})
	}
	hidden := 0
	for _, o := range w.source.Ephemerals() {
		owners = append(owners, member{
			strconv.FormatInt(int64(o.Session), 10), paths(w.visiblePaths(o.Paths, &hidden)),
		})
	}
	all := object{{"expiry_time_to_session_ids", expiries}, {"session_id_to_ephemeral_paths", owners}}
	return withHidden(all, hidden)
}

func paths(all []znode.Path) list {
	l := list{}
	for _, p := range all {
		l = append(l, string(p))
	}
	return l
}

func (w *Words) environment() object {
	var o object
	for _, line := range strings.Split(strings.TrimSpace(w.envi()), "\n")[1:] {
		key, value, _ := strings.Cut(line, "=")
		o = append(o, member{key, value})
	}
	return o
}

// systemProperties are those of Java's that mean something.
func (w *Words) systemProperties() object {
	o := object{{"file.separator", "/"}, {"line.separator", "\n"}, {"os.arch", runtime.GOARCH}, {"os.name", runtime.GOOS}, {"os.version", kernel()}, {"path.separator", ":"}}
	if dir, err := os.Getwd(); err == nil {
		o = append(o, member{"user.dir", dir})
	}
	if u, err := user.Current(); err == nil {
		o = append(o, member{"user.home", u.HomeDir}, member{"user.name", u.Username})
	}
	return o
}

func (w *Words) isReadOnly() object { return object{{"read_only", w.state() == readOnly}} }

func (w *Words) serverStats() object {
	f := w.source.Figures()
	latency := f.Traffic.All()
	data, log := sizes(w.source.Settings().DataDir)
	responses := object{{"last_buffer_size", -1}, {"min_buffer_size", -1}, {"max_buffer_size", -1}} // ZooKeeper's "none yet"
	if r := f.Traffic.Replies; r.Max > 0 {
		responses = object{{"last_buffer_size", r.Last}, {"min_buffer_size", r.Min}, {"max_buffer_size", r.Max}}
	}
	return object{
		{"version", w.version()}, {"read_only", w.state() == readOnly},
		{"server_stats", object{
			{"packets_sent", f.Traffic.Sent}, {"packets_received", f.Traffic.Received}, {"fsync_threshold_exceed_count", 0},
			{"client_response_stats", responses}, {"uptime", f.Uptime.Milliseconds()},
			{"data_dir_size", data}, {"log_dir_size", log}, {"provider_null", false},
			{"last_processed_zxid", int64(f.Zxid)}, {"outstanding_requests", f.Outstanding}, {"server_state", w.mode()},
			{"avg_latency", rounded(latency.Avg())}, {"max_latency", latency.Max.Milliseconds()}, {"min_latency", latency.Min.Milliseconds()},
			{"num_alive_client_connections", f.Connections}, {"auth_failed_count", f.Traffic.AuthFailed},
			{"non_mtlsremote_conn_count", f.Traffic.PlainRemote}, {"non_mtlslocal_conn_count", f.Traffic.PlainLocal},
		}},
		{"client_response", responses}, {"node_count", f.Nodes},
	}
}

func (w *Words) stats() object {
	all := list{}
	for _, c := range w.source.Connections() {
		all = append(all, connection(c, true))
	}
	return append(w.serverStats(), object{{"connections", all}, {"secure_connections", list{}}}...)
}

// leader tells who writes for all. Servers have no numbers: -1 is ZooKeeper's "not known".
func (w *Words) leader() object {
	s := w.source.Settings()
	if !s.Member {
		return object{{"error", "server is not initialized"}} // what a standalone ZooKeeper says
	}
	host, _, _ := net.SplitHostPort(w.source.Figures().WriterAddress) // there may be none
	return object{{"is_leader", s.Leads}, {"leader_id", -1}, {"leader_ip", host}}
}

// monitor is the same as mntr.
func (w *Words) monitor() object {
	if _, is := w.source.(startingSource); is { // there are no figures yet
		return object{{"error", commandNotServing}}
	}
	o := object{{"version", w.version()}, {"server_state", w.mode()}}
	for _, m := range w.all(w.source.Figures()) {
		if m.decimal {
			o = append(o, member{m.name, m.value})
		} else {
			o = append(o, member{m.name, int64(m.value)})
		}
	}
	return o
}

func (w *Words) watchSummary() object {
	s := w.source.Watches().Summary()
	return object{{"num_connections", s.Connections}, {"num_paths", s.Paths}, {"num_total_watches", s.Watches}}
}

func (w *Words) watchesBySession() object {
	o, hidden := object{}, 0
	w.source.Watches().BySession(func(id znode.SessionID, watched []znode.Path) {
		o = append(o, member{strconv.FormatInt(int64(id), 10), paths(w.visiblePaths(watched, &hidden))})
	})
	return withHidden(object{{"session_id_to_watched_paths", o}}, hidden)
}

func (w *Words) watchesByPath() object {
	o, hidden := object{}, 0
	w.source.Watches().ByPath(func(p znode.Path, sessions []znode.SessionID) {
		if w.hides(p) {
			hidden++
			return
		}
		ids := list{}
		for _, id := range sessions {
			ids = append(ids, int64(id))
		}
		o = append(o, member{string(p), ids})
	})
	return withHidden(object{{"path_to_session_ids", o}}, hidden)
}
