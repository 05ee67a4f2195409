package admin

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"go.yaml.in/yaml/v3"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// expressions returns all of a dashboard, with Grafana's variables replaced, by panel.
func expressions(t *testing.T, file string) map[string][]string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var board struct {
		Panels []struct {
			Title, Type string
			Targets     []struct{ Expr string }
		}
		Templating struct{ List []struct{ Query string } }
	}
	if err := json.Unmarshal(text, &board); err != nil {
		t.Fatal(err)
	}
	variables := strings.NewReplacer("$__rate_interval", "5m", "$job", ".*", "$instance", ".*", "$cluster", ".*")
	all := map[string][]string{}
	for _, p := range board.Panels {
		for _, target := range p.Targets {
			all[p.Title] = append(all[p.Title], variables.Replace(target.Expr))
		}
		if p.Type != "row" && len(p.Targets) == 0 {
			t.Errorf("the panel %q shows nothing", p.Title)
		}
	}
	values := regexp.MustCompile(`^label_values\((.*), \w+\)$`)
	for _, v := range board.Templating.List {
		if m := values.FindStringSubmatch(variables.Replace(v.Query)); m != nil {
			all["variables"] = append(all["variables"], m[1])
		}
	}
	return all
}

// rule is one of a file of rules.
type rule struct {
	Record, Alert, Expr string
	Labels, Annotations map[string]string
}

func rules(t *testing.T, files ...string) (all []rule) {
	t.Helper()
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		var groups struct{ Groups []struct{ Rules []rule } }
		if err := yaml.Unmarshal(text, &groups); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		for _, g := range groups.Groups {
			all = append(all, g.Rules...)
		}
	}
	return all
}

// published are the metrics that ZooKeeper's own monitoring guide and the dashboards published for its exporter (such
// as 10465 on grafana.com) select, as far as they are not the JVM's.
var published = []string{
	"znode_count", "ephemerals_count", "watch_count", "num_alive_connections", "outstanding_requests", "global_sessions",
	"approximate_data_size", "avg_latency", "max_latency", "min_latency", "packets_received", "packets_sent", "uptime",
	"open_file_descriptor_count", "max_file_descriptor_count", "fsynctime", "fsynctime_sum", "fsynctime_count",
	"readlatency", "readlatency_sum", "readlatency_count", "updatelatency", "updatelatency_sum", "updatelatency_count",
	"commit_count", "proposal_count", "connection_request_count", "connection_drop_count", "connection_rejected", "connection_revalidate_count",
	"sessionless_connections_expired", "stale_sessions_expired", "bytes_received_count", "response_bytes", "watch_bytes", "auth_failed_count",
	"node_created_watch_count_sum", "node_deleted_watch_count_sum", "node_changed_watch_count_sum", "node_children_watch_count_sum",
	"dbinittime_sum", "process_cpu_seconds_total", "process_resident_memory_bytes", "process_open_fds", "process_max_fds", "process_start_time_seconds",
}

// needHBase are the metrics that only a running HBase with a replication peer gives.
var needHBase = []string{
	"hquorum_hbase_regions", "hquorum_hbase_replication_peer_enabled", "hquorum_hbase_replication_lag_seconds",
	"hquorum_hbase_replication_wals",
}

// TestDashboardsNameWhatExists: Prometheus understands every expression of the dashboard and of the rules, and every
// metric in them is shown by a server that has some traffic.
func TestDashboardsNameWhatExists(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	files, err := filepath.Glob("../../../deploy/prometheus/*.yaml")
	if err != nil || len(files) < 2 {
		t.Fatalf("rules: %q, %v", files, err)
	}
	for i := range files {
		if files[i], err = filepath.Abs(files[i]); err != nil {
			t.Fatal(err)
		}
	}
	where := map[string]string{}
	recorded := map[string]bool{"up": true, "ALERTS": true, "ALERTS_FOR_STATE": true} // Prometheus makes these
	for _, r := range rules(t, files...) {
		recorded[r.Record] = true
		where[strings.Join(strings.Fields(r.Expr), " ")] = "rule " + r.Record + r.Alert
	}
	for panel, all := range expressions(t, "../../../deploy/grafana/hquorum.json") {
		for _, e := range all {
			where[e] = "panel " + panel
		}
	}
	var texts []string
	for e := range where {
		texts = append(texts, e)
	}
	slices.Sort(texts)
	parsed, err := peer.ParsePromQL(t.Context(), texts, files)
	if err != nil {
		t.Fatal(err)
	}
	server := startHquorum(t)
	causeProblem(t, server.Addr())
	busy(t, server.Addr())
	shown := map[string]bool{}
	for name, f := range scrape(t, "http://"+server.AdminAddr()+"/metrics") {
		shown[name] = f.kind != "histogram"
		for _, s := range f.samples {
			shown[s] = true
		}
	}
	metrics := 0
	for _, e := range parsed {
		if e.Error != "" {
			t.Errorf("%s %s: %s", where[e.Text], e.Text, e.Error)
		}
		for _, name := range e.Metrics {
			if metrics++; !shown[name] && !recorded[name] && !slices.Contains(needHBase, name) {
				t.Errorf("%s: there is no %s", where[e.Text], name)
			}
		}
	}
	if metrics < 60 {
		t.Errorf("only %d metrics were looked for", metrics)
	}
	for _, name := range published {
		if !shown[name] {
			t.Errorf("dashboards of ZooKeeper select %s, which is not shown", name)
		}
	}
}

// TestAlertsHaveRunbooks: every alert says how bad it is, and what to do is in the documentation.
func TestAlertsHaveRunbooks(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	text, err := os.ReadFile("../../../docs/observability.md")
	if err != nil {
		t.Fatal(err)
	}
	alerts := 0
	for _, r := range rules(t, "../../../deploy/prometheus/alerts.yaml") {
		if r.Record != "" {
			continue
		}
		alerts++
		if s := r.Labels["severity"]; s != "critical" && s != "warning" {
			t.Errorf("%s is of severity %q", r.Alert, s)
		}
		if r.Annotations["summary"] == "" || r.Annotations["description"] == "" {
			t.Errorf("%s does not say what is wrong", r.Alert)
		}
		page, anchor, _ := strings.Cut(r.Annotations["runbook_url"], "#")
		if !strings.HasSuffix(page, "/docs/observability.md") || anchor != strings.ToLower(r.Alert) || !strings.Contains(string(text), "\n### "+r.Alert+"\n\n") {
			t.Errorf("%s has no runbook: %s", r.Alert, r.Annotations["runbook_url"])
		}
	}
	for line := range strings.Lines(string(text)) {
		name, ok := strings.CutPrefix(line, "### Hquorum")
		named := func(r rule) bool { return r.Alert == "Hquorum"+strings.TrimSpace(name) }
		if ok && !slices.ContainsFunc(rules(t, "../../../deploy/prometheus/alerts.yaml"), named) {
			t.Errorf("there is no alert Hquorum%s", name)
		}
	}
	if alerts < 15 {
		t.Errorf("only %d alerts", alerts)
	}
}

// causeProblem creates an HBase cluster with a malformed znode, so that the doctor has a problem to export.
func causeProblem(t *testing.T, addr string) {
	t.Helper()
	var creates []any
	for _, path := range []string{"", "/hbaseid", "/running", "/rs", "/rs/malformed", "/backup-masters"} {
		creates = append(creates, &zk.CreateRequest{Path: "/ailing" + path, Acl: zk.WorldACL(zk.PermAll)})
	}
	if _, err := peer.Client(t, addr, 10*time.Second).Multi(creates...); err != nil {
		t.Fatal(err)
	}
}
