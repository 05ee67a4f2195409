package cli

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/version"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	front "github.com/hquorum/hquorum/lookout"
)

// transcript matches a block of the manual that names a scene, and shows a command with its output.
var transcript = regexp.MustCompile("(?s)(```console (\\S+)\n\\$ hquorum ([^\n]+)\n).*?```")

// outage has the steps to a region server's abort, after which its regions stay offline.
var outage = []string{
	"wait 50m", "abort rs3: Failed log close in log roller",
	`answers {census: {unavailable: [{table: orders, fault: on-dead-server, count: 17,
		names: [6ec2a1e2a9ad3a2c1f6c2b7f6d4a1c55], since: $now, server: "$rs3"}]}, master: {procedures: {count: 1,
		rows: [{id: 88, class: ServerCrashProcedure, state: RUNNABLE, server: "$rs3", since: $now}]}}}`, "wait 60s",
}

// scenes has the steps that lead to each situation in the manual. testdata/scenarios/README.md explains them.
var scenes = map[string][]string{
	"healthy": {},
	"outage":  outage,
	"recovered": slices.Concat(outage, []string{
		"wait 2m", "start rs3", "answers", "wait 2m", "abort m1", "wait 2s", "elect m2", "wait 10m",
	}),
	"busy": {}, // newScene adds the load
	"lagging": {
		"peer dr ENABLED", "create replication/rs/$rs2/dr/rs2%2C16020%2C1772359200000.1772363400000",
		"create replication/rs/$rs2/dr/rs2%2C16020%2C1772359200000.1772366400000", "wait 9m",
		`answers {reports: {expires: 2030-01-01T00:00:00Z, ` +
			`peers: {dr: {lagMs: 571000, server: "$rs2", stalled: true}}}}`,
	},
}

func TestManualShowsRealOutput(t *testing.T) {
	pages, err := filepath.Glob("../../docs/*.md")
	if err != nil || len(pages) == 0 {
		t.Fatalf("got %q, %v; want the manual's pages", pages, err)
	}
	for _, page := range append(pages, "../../README.md") {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		if got, want := len(transcript.FindAll(text, -1)), strings.Count(string(text), "```console"); got != want {
			t.Errorf("%s: got %d console blocks with a scene and a command; want all %d", page, got, want)
		}
		want := transcript.ReplaceAllStringFunc(string(text), func(block string) string {
			parts := transcript.FindStringSubmatch(block)
			head, scene, args := parts[1], parts[2], strings.Fields(parts[3])
			if scene == "regions" {
				return head + outputOfLookup(t, args) + "```"
			}
			// a simulation knows less than a server
			output, _, _ := strings.Cut(outputIn(t, scene, args), "\nNot known\n")
			return head + strings.TrimSpace(output) + "\n```"
		})
		switch {
		case want == string(text):
		case !*update:
			t.Errorf("got an outdated %s; want what go test ./internal/cli -run Manual -update writes", page)
		default:
			if err := os.WriteFile(page, []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// newScene returns a simulation on which a scene has been played.
func newScene(t *testing.T, name string) *simulation {
	steps, known := scenes[name]
	if !known {
		t.Fatalf("got the scene %q; want one of those in scenes", name)
	}
	s := newSimulation(t, nil)
	s.step(`settings {version: "` + version.Number + `", servers: ["zk1:2181"]}`)
	s.peerStatus.change(func(all *membership.Membership) {
		for i := range all.Members {
			m := &all.Members[i]
			m.Role, m.Version, m.Since = membership.MemberFollower, version.Number, noon.Add(-9*24*time.Hour)
			m.LagMs, m.FlushMs, m.DiskFree, m.Clients = 0.4, 0.9, 18<<30, 4+i
		}
	})
	s.uncounted = true // as on a default server
	s.step("zk2 {role: leader}")
	for _, line := range steps {
		s.step(line)
	}
	s.wait(0)
	if name == "busy" {
		reportHotRegion(s)
	}
	return s
}

// reportHotRegion lets the region servers report their load, of which one region on rs2 has the most. No step can do
// that, because the regions of a report have no JSON.
func reportHotRegion(s *simulation) {
	reports := &hbasemodel.Reports{
		At: s.now(), Expires: s.now().Add(time.Minute),
		Servers: map[string]hbasemodel.Load{}, Regions: map[string][]*hbasemodel.RegionLoad{},
	}
	census := &hbasemodel.Census{At: reports.At, Expires: reports.Expires, Servers: map[string]int{}}
	for host, regions := range map[string][]hbasemodel.Rates{
		"rs1": {{Reads: 210, Writes: 45}, {Reads: 180, Writes: 38}, {Reads: 96, Writes: 20}},
		"rs2": {{Reads: 320, Writes: 7480}, {Reads: 205, Writes: 41}, {Reads: 150, Writes: 33}},
		"rs3": {{Reads: 240, Writes: 52}, {Reads: 170, Writes: 36}, {Reads: 110, Writes: 24}},
	} {
		server, load := s.servers[host].name.String(), hbasemodel.Load{Requests: new(0.0)}
		for i, rates := range regions {
			region := &hbasemodel.RegionLoad{
				Table: "orders", Encoded: fmt.Sprintf("%.16x", sha256.Sum256(fmt.Append(nil, host, i))), Server: server,
				Bytes: int64(rates.Reads) << 24, Rates: &rates,
			}
			reports.Regions[server] = append(reports.Regions[server], region)
			load.Regions++
			load.Bytes += region.Bytes
			*load.Requests += rates.Total()
		}
		reports.Servers[server], census.Servers[server] = load, load.Regions
		census.Counts.Open += load.Regions
	}
	reports.Busiest = reports.Regions[s.servers["rs2"].name.String()][0]
	now, err := s.l.Model().Snapshot("/hbase")
	s.must(err)
	probes := *now.Probes
	probes.Reports, probes.Census = reports, census
	s.l.Model().Writer().SetProbes("/hbase", &probes)
	s.l.Reevaluate()
}

// outputIn runs a command against the API of a scene. The scene needs synctest's clock, but commands handle signals,
// which synctest forbids. So the command runs outside the bubble, and its requests are passed in.
func outputIn(t *testing.T, scene string, args []string) string {
	requests, answers := make(chan string), make(chan *httptest.ResponseRecorder)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests <- r.RequestURI
		answer := <-answers
		maps.Copy(w.Header(), answer.Header())
		w.WriteHeader(answer.Code)
		_, _ = answer.Body.WriteTo(w) // the command reports a failure
	}))
	defer server.Close()
	var out strings.Builder
	played := make(chan time.Time)
	go func() {
		defer close(requests)
		now := <-played
		e := environment{func(string) (string, bool) { return "", false }, now.UTC, time.UTC, bare}
		root := &cobra.Command{SilenceErrors: true, SilenceUsage: true}
		root.AddGroup(groups...)
		root.AddCommand(e.commands()...)
		root.SetOut(&out)
		root.SetArgs(append(args, "--admin", server.URL, "--timeout", "1m"))
		if err := root.ExecuteContext(t.Context()); err != nil && !errors.As(err, new(ExitCode)) {
			t.Errorf("hquorum %s = %v; want no error", args, err)
		}
	}()
	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, scene)
		handler := api.Handler((*front.Lookout)(s.l), api.Options{})
		played <- s.now()
		for target := range requests {
			answer := httptest.NewRecorder()
			handler.ServeHTTP(answer, httptest.NewRequest(http.MethodGet, target, nil))
			answers <- answer
		}
	})
	return out.String()
}

// outputOfLookup runs a command that reads hbase:meta. The output names that server without its random port.
func outputOfLookup(t *testing.T, args []string) string {
	h := fakehbase.Start(t)
	h.Set([]fakehbase.Region{{
		Table: fakehbase.Orders, Start: "user3", End: "user6", Encoded: "6ec2a1e2a9ad3a2c1f6c2b7f6d4a1c55",
		Server: named(rs1), State: "OPEN",
	}}, nil)
	url := lookups(t, func(q *sourcetest.Quorum) { appoint(q, h.Meta, h.Master) })
	out, _, err := run(t, nil, append(args, "--admin", url)...)
	if err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(out, h.Meta.String(), rs2)
}
