package cli

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor"
	front "github.com/hquorum/hquorum/lookout"
)

// listener takes connections and handles each as told.
func listener(t *testing.T, handle func(net.Conn)) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			handle(c)
		}
	}()
	return l.Addr().String()
}

// closed gives an address that nothing listens at.
func closed(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().String()
}

func TestErrorsSayWhatToDo(t *testing.T) {
	many := newQuorum()
	stock(many, "/hbase", "2.6.4")
	stock(many, "/hbase-secure", "2.6.4")
	several, _ := serve(t, many)
	none, _ := serve(t, newQuorum())
	one, _ := serve(t, small())
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html")
		io.WriteString(w, "<h1>hello</h1>")
	}))
	t.Cleanup(web.Close)
	missing := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(missing.Close)
	nobody := closed(t)
	silent := listener(t, func(c net.Conn) { t.Cleanup(func() { c.Close() }) })
	rude := listener(t, func(c net.Conn) { c.Close() })
	for _, c := range []struct {
		args string
		env  map[string]string
		want string
	}{
		{"rs --admin http://" + nobody, nil, "nothing listens at " + nobody + ": is hquorum running there, with --admin-listen?"},
		{"rs --zk " + nobody, nil, "nothing listens at " + nobody + ": name a quorum with --zk"},
		{"rs", map[string]string{"HQUORUM_ZK": nobody}, "nothing listens at " + nobody + ": name a quorum with --zk"},
		{"rs", map[string]string{"HQUORUM_ADMIN": nobody}, "nothing listens at " + nobody + ": is hquorum running there"},
		{"rs --zk " + nobody, map[string]string{"HQUORUM_ADMIN": one}, "nothing listens at"},
		{"rs --zk a:1 --admin " + one, nil, "--zk and --admin both name the quorum: give one of them"},
		{"rs", map[string]string{"HQUORUM_ZK": "a:1", "HQUORUM_ADMIN": one}, "HQUORUM_ZK and HQUORUM_ADMIN are both set"},
		{"zk --zk a:1/chroot ls /", nil, "give a:1 alone"},
		{"rs --admin ftp://a", nil, "is not the URL of an admin port"},
		{"rs --admin " + web.URL, nil, "without hquorum's /v1: is it the --admin-listen address"},
		{"rs --admin " + missing.URL, nil, "without hquorum's /v1"},
		{"rs --admin " + rude, nil, "does not speak HTTP: if that is the port of ZooKeeper's protocol, give it as --zk host:port"},
		{"rs --timeout 50ms --admin " + silent, nil, silent + " did not answer within 50ms (--timeout)"},
		{"events --follow --timeout 50ms --admin " + silent, nil, "did not answer within 50ms (--timeout)"},
		{"rs --timeout 1s --zk " + silent, nil, "did not answer within 900ms"},
		{"rs --timeout 0s", nil, "must be greater than 0"},
		{"zkdump --admin " + several, nil, "several HBase clusters: choose one with --cluster or HQUORUM_CLUSTER: " +
			"/hbase, /hbase-secure"},
		{"rs --cluster /nope --admin " + several, nil, "cluster under /nope, only under /hbase, /hbase-secure"},
		{"rs --cluster nope --admin " + none, nil, "no HBase yet at " + strings.TrimPrefix(none, "http://") + " under /nope"},
		{"rs --admin " + none, nil, "no HBase yet at " + strings.TrimPrefix(none, "http://") + ": it appears when a master starts"},
		{"doctor --admin " + none, nil, "no HBase yet at"},
		{"znode /nope --admin " + one, nil, "no such znode"},
		{"znode nope --admin " + one, nil, "path"},
		{"znode", nil, "accepts 1 arg(s)"},
		{"znode / --hex --raw --admin " + one, nil, "give one of them"},
		{"sessions --role king --admin " + one, nil, "master, backup-master, region-server, tool, client"},
		{"rs -o xml", nil, "table, json, yaml"},
	} {
		out, _, err := run(t, c.env, strings.Fields(c.args)...)
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "\n") || out != "" {
			t.Errorf("%s: got %v, and %q, want %s", c.args, err, out, c.want)
		}
	}
}

// TestSlowWord: while a server is silent it is asked for TLS, and may still answer.
func TestSlowWord(t *testing.T) {
	taken := make(chan net.Conn, 2)
	slow := listener(t, func(c net.Conn) {
		if taken <- c; len(taken) == 2 {
			defer c.Close()
			first := <-taken
			defer first.Close()
			io.WriteString(first, "This ZooKeeper instance is not currently serving requests\n")
		}
	})
	if _, _, err := run(t, nil, "rs", "--zk", slow); err == nil || !strings.Contains(err.Error(), "serves no clients") {
		t.Error(err)
	}
}

func TestOneOfSeveralClusters(t *testing.T) {
	q := newQuorum()
	stock(q, "/hbase", "2.6.4")
	stock(q, "/hbase-secure", "1.7.2")
	url, _ := serve(t, q)
	for _, name := range []string{"/hbase-secure", "hbase-secure"} {
		out, _, err := run(t, nil, "rs", "--cluster", name, "--admin", url+"/v1/")
		if err != nil || !strings.Contains(out, "1.7.2") || strings.Contains(out, "2.6.4") {
			t.Errorf("%v:\n%s", err, out)
		}
	}
	out, _, err := run(t, nil, "status", "--admin", url)
	if err != nil || !strings.Contains(out, "1.7.2") || !strings.Contains(out, "2.6.4") {
		t.Errorf("%v:\n%s", err, out)
	}
	root := newTestRoot(nil)
	cluster := root.Commands()[0]
	for _, c := range root.Commands() {
		if c.Name() == "rs" {
			cluster = c
		}
	}
	cluster.SetContext(t.Context())
	if err := cluster.Flags().Set("admin", url); err != nil {
		t.Fatal(err)
	}
	choose, ok := cluster.GetFlagCompletionFunc("cluster")
	if !ok {
		t.Fatal("--cluster is not completed")
	}
	if names, _ := choose(cluster, nil, ""); strings.Join(names, " ") != "/hbase /hbase-secure" {
		t.Errorf("clusters: %q", names)
	}
}

// TestFollowSurvivesTheServer: it goes on where it was, and tells each event once.
func TestFollowSurvivesTheServer(t *testing.T) {
	q := small()
	url, l := serve(t, q)
	life, end := context.WithCancel(t.Context())
	defer end()
	handler := api.Handler((*front.Lookout)(l), api.Options{Context: life})
	var away atomic.Bool
	refused := make(chan struct{}, 1000)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if away.Load() {
			refused <- struct{}{}
			panic(http.ErrAbortHandler)
		}
		handler.ServeHTTP(w, r)
	}))
	defer server.Close()

	ctx, interrupt := context.WithCancel(t.Context())
	out, lines := io.Pipe()
	said := new(strings.Builder)
	root := newTestRoot(nil)
	root.SetOut(lines)
	root.SetErr(said)
	root.SetArgs([]string{"events", "--follow", "--after", "0", "-o", "json", "--admin", server.URL})
	ended := make(chan error, 1)
	go func() {
		ended <- root.ExecuteContext(ctx)
		lines.Close()
	}()
	read := newLines(out)
	var got []string
	until := func(kind string) {
		t.Helper()
		for {
			line := read()
			if line == "" {
				t.Fatalf("it ended before %s: %s", kind, said)
			}
			if got = append(got, line); strings.Contains(line, kind) {
				return
			}
		}
	}
	q.Delete("/hbase/rs/" + rs2)
	until("region-server-offline")
	away.Store(true)
	<-refused
	q.Delete("/hbase/rs/" + rs1)
	<-refused
	away.Store(false)
	q.Put("/hbase/table/orders", []byte{0xff}, 0)
	until("znode-broken")
	interrupt()
	if err := <-ended; err != nil {
		t.Errorf("interrupted: %v", err)
	}
	if !strings.Contains(said.String(), "lost the connection") ||
		!strings.Contains(said.String(), "reconnected, after event ") {
		t.Errorf("got %q, want a lost connection and a reconnect", said)
	}
	all, _, err := run(t, nil, "events", "--after", "0", "--limit", "1000", "-o", "json", "--admin", url)
	if want := strings.Split(strings.TrimSpace(all), "\n"); err != nil || !slices.Equal(got, want[:min(len(got), len(want))]) {
		t.Errorf("%v: it has told\n%s\nand not\n%s", err, strings.Join(got, "\n"), all)
	}
}

func TestWhatIsOldSaysSo(t *testing.T) {
	state := hbasemodel.State{Phase: monitor.Gone, Since: noon.Add(-time.Minute), Problem: "no server answers"}
	var out strings.Builder
	j := &job{page: page{w: &out, now: noon, zone: time.UTC}, apiClient: &apiClient{}, options: &options{output: asTable}}
	if _, err := printResponse(j,
		[]byte(`{"state":{"phase":"gone","since":"2026-03-01T11:59:00Z","problem":"no server answers"},"rows":[]}`),
		showTree); err != nil {
		t.Fatal(err)
	}
	if want := "The quorum has been unreachable for 60 s (" + state.Problem + "). This is the last known state.\n"; !strings.HasPrefix(out.String(), want) {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}
