package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// These are reasons that the doctor gives for a ZooKeeper.
const (
	noDepartures = "the quorum does not report why servers left"
	noTraffic    = "the quorum does not report this: only hquorum records failed requests; ask it with --admin"
)

var (
	hint = doctor.Anomaly{
		Rule: "L1", Name: "tool-at-work", Severity: doctor.Info, Cluster: "/hbase", Subject: "hbck-1", Message: "hbck 1 holds the balancer back.",
		Explanation: "It does so until its session ends.", Advice: "Wait for it, or stop it.", Since: noon.Add(-time.Minute),
	}
	warning = doctor.Anomaly{
		Rule: "P2", Name: "orphan-queue", Severity: doctor.Warning, Cluster: "/hbase", Subject: "gone", Message: "1 queue with 1 WAL waits for peer gone, which does not exist.",
		Explanation: "Nothing ships its WALs, so that they stay for ever and fill HDFS; the cleaner of the master keeps every WAL that a queue names.",
		Advice:      "Remove the queue with hbck 2, once nobody needs the edits.", Since: noon.Add(-time.Hour), Znodes: []string{"/hbase/replication/rs/x/gone"},
	}
	critical = doctor.Anomaly{
		Rule: "M2", Name: "no-master", Severity: doctor.Critical, Cluster: "/hbase", Subject: "/hbase/master", Message: "No master is active.",
		Explanation: "Nothing is assigned meanwhile.", Advice: "Start a master.", Since: noon.Add(-2 * time.Minute),
	}
)

// cannedAPI starts an HTTP API that returns the given state and findings, and returns its URL.
func cannedAPI(t *testing.T, state hbasemodel.State, found doctor.Anomalies) string {
	t.Helper()
	answers := map[string]any{
		"/v1/clusters":                 api.Clusters{State: state, Rows: []*hbasemodel.Cluster{{Parent: "/hbase"}}},
		"/v1/clusters/hbase/anomalies": api.Anomalies{State: state, Anomalies: &found},
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer, ok := answers[r.URL.Path]
		if !ok {
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusNotFound)
			fmt.Fprint(w, `{"status":404,"detail":"not known"}`)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		if err := json.NewEncoder(w).Encode(answer); err != nil {
			t.Error(err)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func TestDoctorPrintsFindingsAndExitsBySeverity(t *testing.T) {
	watching := hbasemodel.State{Phase: monitor.Watching, Since: noon.Add(-time.Hour)}
	for _, c := range []struct {
		name  string
		found []doctor.Anomaly
		want  error
	}{
		{"doctor-well", nil, nil},
		{"doctor-hint", []doctor.Anomaly{hint}, nil},
		{"doctor-warning", []doctor.Anomaly{warning, hint}, Warnings},
		{"doctor-critical", []doctor.Anomaly{critical, warning, hint}, Critical},
	} {
		url := cannedAPI(t, watching, doctor.Anomalies{
			Cluster: "/hbase", Rows: c.found, Examined: noon,
			Pending: []doctor.Anomaly{
				{Rule: "T4", Cluster: "/hbase", Message: "Table orders has been DISABLING for 48 s."},
			},
			Ended: []doctor.Ended{{Anomaly: critical, Over: noon.Add(-time.Minute)}},
			NotExamined: []doctor.NotExamined{
				{Rule: "M1", Name: "master-deleted", Reason: noDepartures},
				{Rule: "M5", Name: "old-master", Part: "who came back", Reason: noTraffic},
				{Rule: "M5", Name: "old-master", Part: "whether it is connected", Reason: noDepartures},
				{Rule: "R2", Name: "server-deleted", Reason: noDepartures},
			},
		})
		out, _, err := run(t, nil, "doctor", "--admin", url)
		if !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", c.name, err, c.want)
		}
		golden(t, c.name, out)
		out, _, err = run(t, nil, "doctor", "--admin", url, "-o", "json")
		var list doctor.Anomalies
		if !errors.Is(err, c.want) || json.Unmarshal([]byte(out), &list) != nil || len(list.Rows) != len(c.found) {
			t.Errorf("%s: %v\n%s", c.name, err, out)
		}
	}
}

// TestDoctorFailsWhileTheQuorumIsUnreachable checks that stale findings never lead to the exit code 0.
func TestDoctorFailsWhileTheQuorumIsUnreachable(t *testing.T) {
	gone := hbasemodel.State{Phase: monitor.Gone, Since: noon.Add(-time.Minute), Problem: "no server answers"}
	url := cannedAPI(t, gone, doctor.Anomalies{Cluster: "/hbase", Rows: []doctor.Anomaly{hint}})
	if _, _, err := run(t, nil, "doctor", "--admin", url); err == nil || errors.As(err, new(ExitCode)) || !strings.Contains(err.Error(), "no server answers") {
		t.Errorf("got %v", err)
	}
	url = cannedAPI(t, gone, doctor.Anomalies{Cluster: "/hbase", Rows: []doctor.Anomaly{critical}})
	if _, _, err := run(t, nil, "doctor", "--admin", url); !errors.Is(err, Critical) {
		t.Errorf("got %v", err)
	}
}

func TestUnreadQuorumIsNotReportedAsEmpty(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"state":{"phase":"gone","since":"2026-03-01T11:59:00Z",`+
			`"problem":"no server answers"},"rows":[]}`)
	}))
	defer server.Close()
	if _, _, err := run(t, nil, "rs", "--admin", server.URL); err == nil || !strings.Contains(err.Error(), "has not read its quorum yet: no server answers") {
		t.Errorf("got %v", err)
	}
}

func TestCommandWaitsWhileTheServerLoadsTheTree(t *testing.T) {
	asked := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		asked++
		phase, rows := "starting", ""
		if asked > 2 {
			phase, rows = "watching", `{"parent":"/hbase"}`
		}
		fmt.Fprintf(w, `{"state":{"phase":%q,"since":"2026-03-01T11:59:00Z"},"rows":[%s]}`, phase, rows)
	}))
	defer server.Close()
	if _, _, err := run(t, nil, "rs", "--admin", server.URL); err != nil || asked != 4 {
		t.Errorf("%v after %d questions", err, asked)
	}
}

func TestDoctorRulesNeedNoServer(t *testing.T) {
	for format, want := range map[string]string{"table": "M2    CRITICAL  no-master", "json": `"name": "no-master"`} {
		out, _, err := run(t, nil, "doctor", "--rules", "-o", format, "--zk", "127.0.0.1:1")
		if err != nil || !strings.Contains(out, want) {
			t.Errorf("%s: got %q, %v, want %q", format, out, err, want)
		}
	}
}

func TestDoctorListsInstances(t *testing.T) {
	many := warning
	for i := range 250 {
		many.Instances = append(many.Instances, doctor.Instance{Message: fmt.Sprintf("Server %d.", i)})
	}
	url := cannedAPI(t, hbasemodel.State{Phase: monitor.Watching},
		doctor.Anomalies{Rows: []doctor.Anomaly{many}, Examined: noon})
	for all, want := range map[string]string{
		"--all=false": "and: Server 2.\n    and: 247 more; --all lists them.\n    why:",
		"--all":       "and: Server 249.\n    why:",
	} {
		if out, _, _ := run(t, nil, "doctor", all, "--admin", url); !strings.Contains(out, want) {
			t.Errorf("%s: got %q, want %q", all, out, want)
		}
	}
}

func TestStatusShowsUrgentProblems(t *testing.T) {
	all := slices.Repeat([]doctor.Anomaly{{Rule: "M2", Message: "worse"}}, maxFindings)
	all = append(all, doctor.Anomaly{Rule: "P1", Message: "calm"},
		doctor.Anomaly{Rule: "R6", Message: "silent", Urgent: true})
	var out strings.Builder
	showFindingsSummary(&page{w: &out}, &api.ClusterStatus{Anomalies: all})
	if got := out.String(); !strings.Contains(got, "silent") || strings.Contains(got, "calm") {
		t.Errorf("got %q; want the urgent problem after the worst, and not the calm one", got)
	}
}

func TestAbortReasonStaysText(t *testing.T) {
	q := sourcetest.NewQuorum(func() time.Time { return noon.Add(-time.Minute) })
	q.Cluster(3, 0)
	q.Leave("/hbase/rs/"+sourcetest.Server(2).String(), hbasemodel.Departure{
		Cause: hbasemodel.CauseClosed, Exit: hbasemodel.ExitAborted, AbortReason: "\x1b[2JIOException",
	})
	url, _ := serve(t, q)
	for command, want := range map[string]error{"status": nil, "rs --dead": nil, "doctor": Warnings} {
		got, _, err := run(t, nil, append(strings.Fields(command), "--admin", url)...)
		if !errors.Is(err, want) || !strings.Contains(got, "IOException") || strings.Contains(got, "\x1b") {
			t.Errorf("%s: got %q, %v; want the reason without an escape sequence, and %v", command, got, err, want)
		}
	}
}

func TestFailedDoctorIsNoGoodNews(t *testing.T) {
	failed := hbasemodel.State{Phase: monitor.Watching, Problem: "the doctor hangs", Stale: true}
	url := cannedAPI(t, failed, doctor.Anomalies{})
	out, _, err := run(t, nil, "doctor", "--admin", url)
	if err == nil || !strings.Contains(err.Error(), "the doctor hangs") || strings.Contains(out, "No problems") {
		t.Errorf("got %q, %v; want an error that names the failure", out, err)
	}
}
