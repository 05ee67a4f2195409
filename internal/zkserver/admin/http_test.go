package admin

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil/promlint"
	dto "github.com/prometheus/client_model/go"
)

func ask(handler http.Handler, method, path string) (int, string) {
	rec := httptest.NewRecorder()
	handler.ServeHTTP(rec, httptest.NewRequest(method, path, nil))
	return rec.Code, rec.Body.String()
}

func TestHTTP(t *testing.T) {
	f := newFake()
	handler := Handler(words(f))
	for _, test := range []struct {
		method, path string
		code         int
		text         string
	}{
		{"GET", "/healthz", 200, "ok\n"},
		{"GET", "/readyz", 200, "ok\n"},
		{"GET", "/commands", 200, "<a href=\"/commands/connections\">connections</a>\n<br/>\n"},
		{"GET", "/commands/", 200, "<a href=\"/commands/zabstate\">zabstate</a>\n"},
		{"GET", "/commands/ruok", 200, "{\n  \"command\" : \"ruok\",\n  \"error\" : null\n}"},
		{"HEAD", "/commands/ruok", 200, ""},
		{"GET", "/commands/mntr", 200, "\"znode_count\" : 6,\n"},
		{"GET", "/commands/monitor", 200, "\"command\" : \"monitor\",\n  \"error\" : null\n}"},
		{"DELETE", "/healthz", 405, ""},
		{"GET", "/", 404, ""},
		{"GET", "/metrics", 200, "\nznode_count 6\n"},
		{"GET", "/metrics", 200, "\nreadlatency_sum 13\nreadlatency_count 4\n"},
		{"GET", "/metrics", 200, "\n# TYPE packets_received gauge\npackets_received 10\n"},
		{"GET", "/metrics", 200, "\nupdatelatency{quantile=\"0.99\"} 7"},
		{"GET", "/metrics", 200, "\nhquorum_serving 1\n"},
		{"GET", "/metrics", 200, "\nhquorum_commit_batch_writes_bucket{le=\"3\"} 1\n"},
		{"GET", "/metrics", 200, "\nhquorum_sessions_near_expiry 1\n"},
		{"GET", "/metrics", 200, "\ngo_goroutines "},
	} {
		if code, text := ask(handler, test.method, test.path); code != test.code || !strings.Contains(text, test.text) {
			t.Errorf("%s %s: %d\n%s\nwant %d and\n%s", test.method, test.path, code, text, test.code, test.text)
		}
	}
}

// Health is told as it is: to those who restart a process that has died, and to those
// who send clients elsewhere.
func TestHealth(t *testing.T) {
	gone, full := errors.New("no store"), errors.New("no space")
	for _, test := range []struct {
		name          string
		down, trouble error
		reads         bool
		status        int
		body          string
	}{
		{name: "well", status: 200, body: "ok\n"},
		{name: "away", down: gone, status: 503, body: "not serving: no store\n"},
		{name: "read-only", down: gone, reads: true, status: 503, body: "serving only read-only clients: no store\n"},
		{name: "full", trouble: full, status: 503, body: "not taking writes: no space\n"},
	} {
		f := newFake()
		f.down, f.trouble, f.reads = test.down, test.trouble, test.reads
		handler := Handler(words(f))
		if code, text := ask(handler, "GET", "/readyz"); code != test.status || text != test.body {
			t.Errorf("%s: readyz: %d %q", test.name, code, text)
		}
		if code, text := ask(handler, "GET", "/healthz"); code != 200 || text != test.body {
			t.Errorf("%s: healthz: %d %q", test.name, code, text)
		}
		code, text := ask(handler, "GET", "/readyz?verbose")
		var told struct {
			Status, Mode string
			Checks       []struct {
				Name, Note string
				OK         bool
			}
		}
		if err := json.Unmarshal([]byte(text), &told); err != nil || code != test.status {
			t.Fatalf("%s: %d, %v:\n%s", test.name, code, err, text)
		}
		if told.Status+"\n" != test.body || len(told.Checks) != 4 {
			t.Errorf("%s: %+v", test.name, told)
		}
		for _, c := range told.Checks {
			if want := (c.Name == "storage" && test.trouble == nil) || (c.Name != "storage" && test.down == nil); c.OK != want || c.Note == "" {
				t.Errorf("%s: %+v", test.name, c)
			}
		}
	}
	f := newFake()
	f.down, f.trouble = gone, full
	if _, text := ask(Handler(words(f)), "GET", "/metrics"); !strings.Contains(text, "\nhquorum_serving 0\n") || !strings.Contains(text, "\nhquorum_storage_trouble 1\n") {
		t.Error("metrics do not tell that clients are not served")
	}
}

// Commands that AdminServer answers while no client is served, and those that it
// does not.
func TestCommandsWhileNotServing(t *testing.T) {
	f := newFake()
	f.down = errors.New("no store")
	handler := Handler(words(f))
	for path, want := range map[string]string{
		"server_stats": `"error" : "This ZooKeeper instance is not currently serving requests"`,
		"ruok":         `"error" : "This ZooKeeper instance is not currently serving requests"`,
		"monitor":      `"error" : null`,
		"environment":  `"error" : null`,
	} {
		if code, text := ask(handler, "GET", "/commands/"+path); code != 200 || !strings.Contains(text, want) {
			t.Errorf("%s: %d %s", path, code, text)
		}
	}
}

// CVE-2025-58457: commands that act for whoever asks. Here there are none: neither
// ZooKeeper's names for them, nor any method but GET, changes anything.
func TestNothingIsChangedOverHTTP(t *testing.T) {
	f := newFake()
	handler := Handler(words(f))
	for _, name := range []string{
		"connection_stat_reset", "crst", "stat_reset", "srst", "observer_connection_stat_reset", "orst",
		"set_trace_mask", "stmk", "snapshot", "snap", "restore", "rest",
	} {
		code, text := ask(handler, "GET", "/commands/"+name+"?traceMask=1&streaming=true")
		if code != http.StatusForbidden || !strings.Contains(text, `"error" : "refused: this address `) {
			t.Errorf("%s: %d %s", name, code, text)
		}
	}
	for _, method := range []string{"POST", "PUT", "DELETE", "PATCH", "OPTIONS", "TRACE", "FOO"} {
		for _, path := range []string{"/commands/restore", "/commands/ruok", "/commands/srst", "/commands", "/metrics", "/healthz", "/readyz"} {
			if code, text := ask(handler, method, path); code != http.StatusMethodNotAllowed {
				t.Errorf("%s %s: %d %s", method, path, code, text)
			}
		}
	}
	for _, path := range []string{"/commands/none", "/commands/ruok/more", "/commands/%2e%2e", "/commands/RUOK", "/commands/<script>"} {
		code, text := ask(handler, "GET", path)
		if code != http.StatusNotFound || strings.Contains(text, "<script>") {
			t.Errorf("%s: %d %s", path, code, text)
		}
	}
	if len(f.resets) != 0 {
		t.Errorf("resets: %q", f.resets)
	}
}

// CVE-2024-51504: a client that says where it comes from is believed. Here nobody is:
// the answers are the same.
func TestForwardedAddressesAreNotBelieved(t *testing.T) {
	handler := Named(Handler(words(newFake())), nil)
	for _, path := range []string{"/commands/ruok", "/commands/stat_reset", "/commands/none", "/readyz"} {
		plain := httptest.NewRecorder()
		request := httptest.NewRequest("GET", path, nil)
		request.Host = "127.0.0.1:8080"
		handler.ServeHTTP(plain, request)
		for header, value := range map[string]string{
			"X-Forwarded-For": "127.0.0.1", "X-Real-IP": "127.0.0.1", "Forwarded": "for=127.0.0.1;host=localhost",
			"X-Forwarded-Host": "localhost", "Authorization": "ip 127.0.0.1", "X-HTTP-Method-Override": "POST",
		} {
			request.Header.Set(header, value)
			forged := httptest.NewRecorder()
			handler.ServeHTTP(forged, request)
			if forged.Code != plain.Code || forged.Body.String() != plain.Body.String() {
				t.Errorf("%s with %s: %d instead of %d", path, header, forged.Code, plain.Code)
			}
		}
		request.Host, request.Header = "rebound.example", http.Header{"X-Forwarded-Host": {"localhost"}}
		rebound := httptest.NewRecorder()
		if handler.ServeHTTP(rebound, request); rebound.Code != http.StatusForbidden {
			t.Errorf("%s as rebound.example: %d", path, rebound.Code)
		}
	}
}

func TestNamed(t *testing.T) {
	for host, want := range map[string]bool{
		"localhost": true, "localhost:8080": true, "LOCALHOST.": true, "127.0.0.1": true, "127.0.0.1:80": true, "[::1]:8080": true, "10.0.0.5:8080": true,
		"quorum.example:8080": true, "Quorum.Example": true, "": true,
		"evil.example": false, "localhost.evil.example": false, "127.0.0.1.evil.example:8080": false, "quorum.example.evil": false, "a b": false,
	} {
		if got := named(host, []string{"quorum.example"}); got != want {
			t.Errorf("%q: %v", host, got)
		}
	}
	if !named("any.example", []string{"*"}) {
		t.Error("* is not any name")
	}
}

// An endless body is not read.
func TestBodiesAreNotRead(t *testing.T) {
	server := httptest.NewServer(Handler(words(newFake())))
	defer server.Close()
	reader, writer := io.Pipe()
	defer writer.Close()
	go func() {
		for {
			if _, err := writer.Write(make([]byte, 1<<10)); err != nil {
				return
			}
		}
	}()
	request, err := http.NewRequestWithContext(t.Context(), "POST", server.URL+"/commands/restore", reader)
	if err != nil {
		t.Fatal(err)
	}
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return // it was cut
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusMethodNotAllowed {
		t.Errorf("status %s", answer.Status)
	}
}

// What promlint says of our own names. Those of ZooKeeper's are as they are.
func TestMetricsAreLinted(t *testing.T) {
	registry := prometheus.NewRegistry()
	registry.MustRegister(Collector(words(newFake())))
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	var own []*dto.MetricFamily
	for _, family := range families {
		if strings.HasPrefix(family.GetName(), "hquorum_") {
			own = append(own, family)
		}
	}
	if len(own) < 20 {
		t.Errorf("only %d metrics of our own", len(own))
	}
	problems, err := promlint.NewWithMetricFamilies(own).Lint()
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range problems {
		t.Errorf("%s: %s", p.Metric, p.Text)
	}
}

// A server with a slow or damaged disk stays ready while it serves, and names the problem.
func TestHealthWarns(t *testing.T) {
	f := newFake()
	f.damage, f.warnings = errors.New("damaged"), []error{errors.New("slow")}
	for _, want := range []struct {
		down error
		code int
		text string
	}{
		{nil, 200, "serving, but damaged; slow\n"},
		{errors.New("away"), 503, "not serving: away; damaged; slow\n"},
		{f.damage, 503, "not serving: damaged; slow\n"},
	} {
		f.down = want.down
		if code, text := ask(Handler(words(f)), "GET", "/readyz"); code != want.code || text != want.text {
			t.Errorf("/readyz = %d %q; want %d %q", code, text, want.code, want.text)
		}
	}
	if _, text := ask(Handler(words(f)), "GET", "/metrics"); !strings.Contains(text, "\nhquorum_storage_damaged 1\n") {
		t.Errorf("/metrics = %s; want hquorum_storage_damaged 1", text)
	}
}
