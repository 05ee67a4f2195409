package admin

import (
	"fmt"
	"html"
	"io"
	"net/http"
	"slices"
	"strings"
)

// command is one of AdminServer's commands.
type command struct {
	// names are those it has, the primary first; the others are mostly those of
	// four-letter words.
	names []string
	// away says that it is answered while no client is served.
	away bool
	// run returns what the answer holds beside "command" and "error"; one that has
	// an "error" of its own replaces that.
	run func(*Words) object
	// refused says why there is only a refusal; run is nil.
	refused string
}

// Why commands that ZooKeeper has are refused.
const (
	refusedReset = "refused: this address changes nothing; "
	refusedTrace = "refused: this address changes nothing, and there is no trace mask; see --log-level and --trace-endpoint"
	refusedState = "refused: this address neither reads out nor replaces the data; see hquorum snapshot and etcdctl snapshot"
)

// commands are those of ZooKeeper 3.9 (org.apache.zookeeper.server.admin.Commands).
var commands = []command{
	{names: []string{"configuration", "conf", "config"}, run: (*Words).configuration},
	{names: []string{"connection_stat_reset", "crst"}, refused: refusedReset + "the four-letter word crst resets the figures of connections"},
	{names: []string{"connections", "cons"}, run: (*Words).connections},
	{names: []string{"dirs"}, run: (*Words).directories},
	{names: []string{"dump"}, run: (*Words).expirations},
	{names: []string{"environment", "env", "envi"}, away: true, run: (*Words).environment},
	{names: []string{"get_trace_mask", "gtmk"}, away: true, run: constant(object{{"tracemask", 0}})},
	{names: []string{"hash"}, run: constant(object{{"digests", list{}}})},
	{names: []string{"initial_configuration", "icfg"}, run: (*Words).initialConfiguration},
	{names: []string{"is_read_only", "isro"}, run: (*Words).isReadOnly},
	// What ZooKeeper says where there is none: etcd keeps its snapshots to itself.
	{names: []string{"last_snapshot", "lsnp"}, run: constant(object{{"zxid", "ffffffffffffffff"}, {"timestamp", -1}})},
	{names: []string{"leader", "lead"}, run: (*Words).leader},
	{names: []string{"monitor", "mntr"}, away: true, run: (*Words).monitor},
	{names: []string{"observer_connection_stat_reset", "orst"}, refused: refusedReset + "there are no observers either"},
	{names: []string{"observers", "obsr"}, run: constant(object{{"synced_observers", 0}, {"observers", list{}}})},
	{names: []string{"restore", "rest"}, refused: refusedState},
	{names: []string{"ruok"}, run: constant(nil)},
	{names: []string{"server_stats", "srvr"}, run: (*Words).serverStats},
	{names: []string{"set_trace_mask", "stmk"}, refused: refusedTrace},
	{names: []string{"snapshot", "snap"}, refused: refusedState},
	{names: []string{"stat_reset", "srst"}, refused: refusedReset + "the four-letter word srst resets latencies and packets"},
	{names: []string{"stats", "stat"}, run: (*Words).stats},
	{names: []string{"system_properties", "sysp"}, away: true, run: (*Words).systemProperties},
	{names: []string{"voting_view"}, run: constant(object{{"current_config", object{}}})},
	{names: []string{"watch_summary", "wchs"}, run: (*Words).watchSummary},
	{names: []string{"watches", "wchc"}, run: (*Words).watchesBySession},
	{names: []string{"watches_by_path", "wchp"}, run: (*Words).watchesByPath},
	{names: []string{"zabstate"}, run: constant(object{{"voting", false}, {"zabstate", ""}})},
}

func constant(o object) func(*Words) object { return func(*Words) object { return o } }

const commandNotServing = "This ZooKeeper instance is not currently serving requests"

// run returns the answer to a command, by any of its names, and its HTTP status.
func (w *Words) run(name string) (status int, answer object) {
	i := slices.IndexFunc(commands, func(c command) bool { return slices.Contains(c.names, name) })
	if i < 0 {
		return http.StatusNotFound, failure(name, "Unknown command: "+name)
	}
	c := commands[i]
	switch {
	case c.refused != "":
		return http.StatusForbidden, failure(c.names[0], c.refused)
	case !c.away && w.state() == away:
		return http.StatusOK, failure(name, commandNotServing) // here ZooKeeper repeats the name as it was given
	}
	w.heavy.Lock()
	answer = slices.Clone(c.run(w))
	w.heavy.Unlock()
	answer = append(answer, member{"command", c.names[0]})
	if !slices.ContainsFunc(answer, func(m member) bool { return m.key == "error" }) {
		answer = append(answer, member{"error", nil})
	}
	return http.StatusOK, answer
}

func failure(name, why string) object { return object{{"command", name}, {"error", why}} }

// serveCommands answers below /commands.
func (w *Words) serveCommands(rw http.ResponseWriter, r *http.Request) {
	name := strings.Trim(strings.TrimPrefix(r.URL.Path, "/commands"), "/")
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		rw.Header().Set("Allow", "GET, HEAD")
		answer(rw, http.StatusMethodNotAllowed, failure(name, "refused: this address changes nothing and answers GET only"))
		return
	}
	if name == "" {
		index(rw)
		return
	}
	status, o := w.run(name)
	answer(rw, status, o)
}

func answer(rw http.ResponseWriter, status int, o object) {
	var b strings.Builder
	o.print(&b, "")
	rw.Header().Set("Content-Type", "application/json")
	rw.WriteHeader(status)
	_, _ = io.WriteString(rw, b.String()) // the client may be gone
}

// index lists the commands as AdminServer does.
func index(rw http.ResponseWriter) {
	var b strings.Builder
	for _, c := range commands {
		if c.refused == "" {
			name := html.EscapeString(c.names[0])
			fmt.Fprintf(&b, "<a href=\"/commands/%s\">%s</a>\n<br/>\n", name, name)
		}
	}
	rw.Header().Set("Content-Type", "text/html; charset=utf-8")
	_, _ = io.WriteString(rw, b.String()) // the client may be gone
}
