package cli

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v3"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/server/local"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	front "github.com/hquorum/hquorum/lookout"
)

var update = flag.Bool("update", false, "write testdata/*.golden")

// serve gives the URL of a /v1 over a quorum, and what it looks at.
func serve(t *testing.T, q *sourcetest.Quorum) (string, *monitor.Monitor) {
	t.Helper()
	l := monitor.New(monitor.Options{Quorum: q, Now: func() time.Time { return noon }})
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = l.Run(ctx) // it returns only ctx's error
	}()
	server := httptest.NewServer(api.Handler((*front.Lookout)(l), api.Options{Context: ctx}))
	t.Cleanup(func() {
		stop()
		server.Close()
		<-ended
	})
	changes := l.Changes()
	for l.State().Phase != monitor.Watching {
		if err := changes.Next(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	l.Reevaluate() // the first examination publishes events, which must not fall between two commands
	return server.URL, l
}

// bare is a machine on which no server runs.
var bare = machine{func() []local.Server { return nil }, func() []local.Server { return nil }, defaultZK}

func newTestRoot(env map[string]string) *cobra.Command {
	given := env
	env = map[string]string{"HQUORUM_HBASE_CHECKS": "false"} // the servers in these tests are only names
	maps.Copy(env, given)
	return newRootOn(bare, env)
}

func newRootOn(m machine, env map[string]string) *cobra.Command {
	w := environment{func(name string) (string, bool) { v, ok := env[name]; return v, ok }, func() time.Time { return noon }, time.UTC, m}
	root := &cobra.Command{Use: "hquorum", SilenceErrors: true, SilenceUsage: true}
	root.AddGroup(groups...)
	root.AddCommand(w.commands()...)
	return root
}

// run runs a command as main would.
func run(t *testing.T, env map[string]string, args ...string) (stdout, stderr string, err error) {
	t.Helper()
	root := newTestRoot(env)
	var out, errOut bytes.Buffer
	root.SetOut(&out)
	root.SetErr(&errOut)
	root.SetArgs(args)
	err = root.ExecuteContext(t.Context())
	return out.String(), errOut.String(), err
}

// newLines gives a function that gives the next line, "" at the end. They are read as
// they come, so that who writes need not wait.
func newLines(r io.Reader) func() string {
	lines := make(chan string, 1000)
	go func() {
		defer close(lines)
		for scan := bufio.NewScanner(r); scan.Scan(); {
			lines <- scan.Text()
		}
	}()
	return func() string { return <-lines }
}

// golden compares with testdata/name.golden.
func golden(t *testing.T, name, got string) {
	t.Helper()
	file := filepath.Join("testdata", name+".golden")
	if *update {
		if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		t.Errorf("%s: got\n%s\nwant\n%s", file, got, want)
	}
}

func TestTables(t *testing.T) {
	url, _ := serve(t, small())
	three := newQuorum()
	stock(three, "/hbase", "3.0.0")
	threeURL, _ := serve(t, three)
	programs := newQuorum() // of hquorum elect and hquorum rs register
	programs.Write("/app/master", payload.Master{Server: named(m1)}, 0xa1)
	programs.Put("/app/backup-masters", []byte{}, 0)
	programs.Write("/app/rs/"+rs1, payload.RegionServerInfo{}, 0xb1)
	programs.Refuse(nil, sourcetest.AskSessions)
	programs.Meet(hbasemodel.Session{ID: 0xa1, TimeoutMs: 90_000, Ephemerals: []string{"/app/master"}, Shim: "b"})
	programsURL, _ := serve(t, programs)
	for _, c := range []struct {
		name, url, args string
	}{
		{"status", url, "status"},
		{"masters", url, "masters"}, {"elect", url, "elect status"}, {"rs", url, "rs"}, {"dead", url, "rs --dead"}, {"meta", url, "meta"},
		{"tables", url, "tables"}, {"namespaces", url, "namespaces"}, {"replication", url, "replication"}, {"orphans", url, "replication --orphans"},
		{"procedures", url, "procedures"}, {"switches", url, "switches"}, {"sessions", url, "sessions"}, {"region-servers", url, "sessions --role region-server"},
		{"watches", url, "watches"}, {"tree", url, "tree / --depth 2"}, {"znode", url, "znode /hbase/master"}, {"foreign", url, "znode /other/note"},
		{"torn", url, "znode /hbase/table/torn"}, {"hex", url, "znode /other/note --hex"}, {"raw", url, "znode /other/note --raw"},
		{"three-replication", threeURL, "replication"}, {"three-switches", threeURL, "switches"},
		{"programs", programsURL, "status"}, {"kept-elsewhere", programsURL, "sessions"},
	} {
		t.Run(c.name, func(t *testing.T) {
			out, errOut, err := run(t, nil, append(strings.Fields(c.args), "--admin", c.url)...)
			if err != nil || errOut != "" {
				t.Fatalf("%v, %q", err, errOut)
			}
			golden(t, c.name, out)
		})
	}
}

func TestProceduresComeFromTheMaster(t *testing.T) {
	q := newQuorum()
	stock(q, "/hbase", "2.6.4")
	url, l := serve(t, q)
	const unlisted = "no master has listed"
	if _, _, err := run(t, nil, "procedures", "--admin", url); !strings.Contains(fmt.Sprint(err), unlisted) {
		t.Errorf("without an answer of the master: got %v; want an error that says %q", err, unlisted)
	}
	masters, err := l.Model().Masters("/hbase")
	if err != nil {
		t.Fatal(err)
	}
	create := hbasemodel.MasterProcedure{ID: 12, Class: "CreateTableProcedure", Table: "t", Since: noon}
	for want, rows := range map[string][]hbasemodel.MasterProcedure{
		"0 unfinished procedures": nil, "CreateTableProcedure 12 for table t": {create},
	} {
		l.Model().Writer().SetProbes("/hbase", &hbasemodel.Probes{Master: &hbasemodel.MasterProbe{
			Epoch: masters.Active.Epoch, At: noon,
			Procedures: &hbasemodel.MasterProcedures{Count: len(rows), Rows: rows},
		}})
		if out, _, err := run(t, nil, "procedures", "--admin", url); err != nil || !strings.Contains(out, want) {
			t.Errorf("got %q, %v; want %q", out, err, want)
		}
	}
}

func TestJobIsNotTakenForHBase(t *testing.T) {
	q := small()
	alone, _ := serve(t, small())
	q.Put("/a-job/backup-masters", []byte{}, 0)
	beside, _ := serve(t, q)
	for _, command := range []string{"masters", "rs", "meta", "tables", "elect status"} {
		want, _, _ := run(t, nil, append(strings.Fields(command), "--admin", alone)...)
		if got, _, err := run(t, nil, append(strings.Fields(command), "--admin", beside)...); got != want ||
			err != nil {
			t.Errorf("%s: got %q, %v; want %q", command, got, err, want)
		}
	}
	if got, _, err := run(t, nil, "status", "--cluster", "/a-job", "--admin", beside); !strings.Contains(got,
		"(/a-job)") {
		t.Errorf("status --cluster /a-job: got %q, %v; want the job", got, err)
	}
}

// TestEveryFormat: each command prints JSON and YAML, which say the same.
func TestEveryFormat(t *testing.T) {
	url, _ := serve(t, small())
	for _, args := range []string{
		"status", "elect status", "masters", "rs", "rs --dead", "meta", "tables", "namespaces", "replication", "replication --orphans", "procedures", "switches",
		"sessions", "watches", "doctor --rules", "tree", "znode /hbase/master", "zkdump",
	} {
		asJSON, _, err := run(t, nil, append(strings.Fields(args), "--admin", url, "-o", "json")...)
		if err != nil {
			t.Errorf("%s: %v", args, err)
			continue
		}
		asYAML, _, err := run(t, nil, append(strings.Fields(args), "--admin", url, "-o", "yaml")...)
		if err != nil {
			t.Errorf("%s: %v", args, err)
			continue
		}
		var one, two any
		if err := json.Unmarshal([]byte(asJSON), &one); err != nil {
			t.Errorf("%s: %v in\n%s", args, err, asJSON)
		}
		if err := yaml.Unmarshal([]byte(asYAML), &two); err != nil {
			t.Errorf("%s: %v in\n%s", args, err, asYAML)
		}
		first, err1 := json.Marshal(one)
		second, err2 := json.Marshal(two)
		if err := errors.Join(err1, err2); err != nil || !bytes.Equal(first, second) || len(first) < 10 {
			t.Errorf("%s: %v: JSON says\n%s\nYAML says\n%s", args, err, first, second)
		}
	}
}

func TestDeadSaysWhatItCannotKnow(t *testing.T) {
	for about, want := range map[*hbasemodel.About]string{
		{Kind: "hquorum", KeepsDepartures: true}: "no master or region server is known",
		{Kind: "hquorum"}:                        "cannot tell which servers have left: hquorum",
		{Kind: "zookeeper"}:                      "cannot tell which servers have left: ZooKeeper",
	} {
		q := newQuorum()
		q.Put("/hbase/hbaseid", nil, 0)
		q.SetAbout(*about)
		url, _ := serve(t, q)
		got, _, err := run(t, nil, "rs", "--dead", "--admin", url)
		if err != nil {
			got += err.Error()
		}
		if (err == nil) != about.KeepsDepartures || !strings.HasPrefix(got, want) {
			t.Errorf("%+v: got %q, %v; want it to begin with %q", about, got, err, want)
		}
	}
}

// A quorum for clients has no list of servers. One that has the list knows that the server is down.
func TestMetaOfAClientQuorum(t *testing.T) {
	for _, listsServers := range []bool{false, true} {
		q := newQuorum()
		q.Put("/hbase/hbaseid", nil, 0)
		q.Put("/hbase/meta-region-server", []byte("rs3:16020"), 0)
		if listsServers {
			q.Put("/hbase/rs", nil, 0)
		}
		url, _ := serve(t, q)
		for _, command := range []string{"status", "meta"} {
			got, _, _ := run(t, nil, command, "--admin", url)
			if !strings.Contains(got, "rs3:16020") || strings.Contains(got, " down") != listsServers {
				t.Errorf("%s: got\n%s\nwant rs3:16020, and called down: %t", command, got, listsServers)
			}
		}
	}
}

func TestNoAnswerIsAnError(t *testing.T) {
	q := newQuorum()
	stock(q, "/hbase", "3.0.0")
	url, _ := serve(t, q)
	for command, want := range map[string]string{
		"sessions": "cons is not executed", "watches": "wchs is not executed", "tables": "only in hbase:meta",
		"history /hbase": "does not show the past", "diff --from 03:00": "does not show the past",
	} {
		for _, format := range []string{"table", "json"} {
			out, _, err := run(t, nil, append(strings.Fields(command), "--admin", url, "-o", format)...)
			if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(out, want) != (format == "json") {
				t.Errorf("%s as %s: got %q, %v; want an error with %q, and only JSON", command, format, out, err, want)
			}
		}
	}
}
