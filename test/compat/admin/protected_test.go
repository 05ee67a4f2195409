package admin

import (
	"bufio"
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"html"
	"io"
	"maps"
	"net/http"
	"net/netip"
	"net/url"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/server/local"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// marker begins each name and each value that a visitor must not see.
const marker = "zzsecret"

var (
	markers  = regexp.MustCompile(marker + `[a-z]*|` + hex.EncodeToString([]byte(marker)))
	private  = zk.DigestACL(zk.PermAll, "ann", "pw")
	readable = append(zk.WorldACL(zk.PermRead), private...)

	master = payload.ServerName{Host: "master.test", Port: 16000, StartCode: 1}
	backup = payload.ServerName{Host: "backup.test", Port: 16000, StartCode: 2}
	worker = payload.ServerName{Host: "worker.test", Port: 16020, StartCode: 3}
)

// fixtureWriter writes znodes with a login. In paths and data, $ stands for the marker.
type fixtureWriter struct {
	*zk.Conn
	t *testing.T
}

func newFixtureWriter(t *testing.T, address string) fixtureWriter {
	p := fixtureWriter{peer.Client(t, address, 30*time.Second), t}
	p.must(p.AddAuth("digest", []byte("ann:pw")))
	return p
}

func (p fixtureWriter) must(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

func marked(text string) string { return strings.ReplaceAll(text, "$", marker) }

// message returns a protobuf whose first field is a text, as in most of HBase's znodes.
func message(text string) []byte {
	return append([]byte{'P', 'B', 'U', 'F', '\n', byte(len(marked(text)))}, marked(text)...)
}

// put creates a znode, and its missing ancestors with the same ACL.
func (p fixtureWriter) put(at string, data []byte, flags int32, acl []zk.ACL) {
	p.t.Helper()
	if there, _, _ := p.Exists(marked(path.Dir(at))); !there {
		p.put(path.Dir(at), nil, 0, acl)
	}
	_, err := p.Create(marked(at), data, flags, acl)
	p.must(err)
}

// plant creates the znodes of a secure HBase, and gives each kind of protected znode a marker of its own.
func (p fixtureWriter) plant() {
	p.put("/hbase/hbaseid", message("$id"), 0, readable)
	p.protect("/hbase/hbaseid")
	p.put("/hbase/running", nil, 0, private)
	p.put("/hbase/master", payload.Encode(marked("$writer"), payload.Master{Server: master}), zk.FlagEphemeral, private)
	p.put("/hbase/backup-masters/"+backup.String(), payload.Encode("m", payload.Master{Server: backup}),
		zk.FlagEphemeral, private)
	build := &payload.VersionInfo{Version: marked("2.4.18-$version"), User: marked("$builder")}
	p.put("/hbase/rs/"+worker.String(), payload.Encode("rs", payload.RegionServerInfo{Version: build}),
		zk.FlagEphemeral, private)
	meta := payload.MetaRegionServer{Server: payload.ServerName{Host: marked("$meta"), Port: 1, StartCode: 1}}
	p.put("/hbase/meta-region-server", payload.Encode("m", meta), 0, private)
	for _, rel := range strings.Fields(`namespace/$namespace table/$table draining/$draining,1,1 splitWAL/$wal
		replication/peers/$peer replication/rs/$owner,1,1/$queue/$log replication/hfile-refs/$peer/$hfile
		online-snapshot/acquired/$snapshot flush-table-proc/abort/$flush master-maintenance/$tool acl/$grant
		tokenauth/keys/$key rsgroup/$group table-lock/$lock/write-0 region-in-transition/$region
		recovering-regions/$recovering hfilearchive/$archive rs/$stranger unknown/$unknown`) {
		p.put("/hbase/"+rel, message("$data"), 0, private)
	}
	p.put("/hbase/namespace/$open", message("$open"), 0, readable)
	p.put("/hbase/tokenauth/keymaster", []byte(marked("$keymaster")), zk.FlagEphemeral, private)
	p.put("/hbase/balancer", []byte(marked("$broken")), 0, private)

	p.put("/private/$ephemeral", nil, zk.FlagEphemeral, private)
	p.put("/private/$nested/hbaseid", message("$nestedid"), 0, readable)
	p.put("/private/$kafka/brokers/ids", nil, 0, readable)
	p.put("/job/rs/$job,1,1", nil, zk.FlagEphemeral, private)
	p.put("/private/below/child", []byte(marked("$below")), 0, readable)
	p.put("/private/below/$sibling", nil, 0, readable)
	p.put("/open", nil, 0, readable)
	p.put("/open/closed", []byte(marked("$value")), 0, private)
	p.put("/zookeeper/quota/$quota/zookeeper_limits", []byte("count=5,bytes=-1"), 0, private)
	p.put("/zookeeper/quota/$quota/zookeeper_stats", []byte("count=0,bytes=0"), 0, private)
	p.protect("/zookeeper/quota")
	_, _, _, err := p.ExistsW(marked("/private/$watched"))
	p.must(err)
	for range 5 {
		_, _, _ = p.Get(marked("/private/$missed/hbaseid")) // it does not exist
	}
	p.put("/hbase/namespace/$deleted", message("$deleted"), 0, private)
	p.must(p.Delete(marked("/hbase/namespace/$deleted"), -1))
	p.put("/gone", nil, 0, private)
	p.put("/gone/$gone", nil, 0, readable)
	_, _, _, err = p.ExistsW(marked("/gone/$orphan"))
	p.must(err)
	_, err = p.Multi(&zk.DeleteRequest{Path: marked("/gone/$gone"), Version: -1},
		&zk.DeleteRequest{Path: "/gone", Version: -1})
	p.must(err)
}

func (p fixtureWriter) protect(at string) {
	p.t.Helper()
	_, err := p.SetACL(at, private, -1)
	p.must(err)
}

// adminSite is an HTTP endpoint under test: an admin port, a local socket or a dashboard.
type adminSite struct {
	t      *testing.T
	client *http.Client
	base   string
}

func adminPortOf(t *testing.T, address string) adminSite {
	return adminSite{t, http.DefaultClient, "http://" + address}
}

func socketOf(t *testing.T, h *peer.Hquorum) adminSite {
	for _, s := range local.All() {
		if s.Serves(netip.MustParseAddrPort(h.Addr())) {
			return adminSite{t, &http.Client{Transport: s.Transport()}, local.URL}
		}
	}
	t.Fatalf("the server at %s has no socket", h.Addr())
	return adminSite{}
}

// open sends a request, which ends with ctx.
func (s adminSite) open(ctx context.Context, target, accept string) (io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.base+target, nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Accept", accept)
	response, err := s.client.Do(request)
	if err != nil {
		return nil, err
	}
	return response.Body, nil
}

// get returns the body of a response, or the first update of a page's stream.
func (s adminSite) get(target string) string {
	s.t.Helper()
	body, err := s.open(s.t.Context(), target, "*/*")
	if err != nil {
		s.t.Fatal(err)
	}
	defer body.Close()
	var all strings.Builder
	for lines := bufio.NewReader(body); ; {
		line, err := lines.ReadString('\n')
		if all.WriteString(line); err != nil || strings.HasPrefix(line, "data: ") {
			return all.String()
		}
	}
}

func (s adminSite) await(target, want string) {
	s.t.Helper()
	poll.Until(s.t, time.Minute, target+" has "+want, func() bool { return strings.Contains(s.get(target), want) })
}

var links = regexp.MustCompile(`(?:href|data-live)="([^"#]*)"`)

// routes returns every route that the site advertises: those in the API's description, and the links on the overview
// page and on the page of commands.
func (s adminSite) routes(since time.Time) []string {
	var described struct {
		Paths map[string]struct {
			Get struct{ Parameters []struct{ Name, In string } }
		}
	}
	if err := json.Unmarshal([]byte(s.get("/v1/openapi.json")), &described); err != nil || len(described.Paths) < 40 {
		s.t.Fatalf("the description has %d routes, %v; want at least 40", len(described.Paths), err)
	}
	all := []string{"/", "/metrics", "/healthz?verbose", "/readyz?verbose", "/table?name=t", "/incident?all=1"}
	all = append(all, "/v1/watchers", "/sessions?q=0x", "/live?page=sessions&q=0x")
	for route, op := range described.Paths {
		query := url.Values{}
		for _, p := range op.Get.Parameters {
			value := map[string]string{
				"path": "/", "depth": "64", "below": "true", "table": "t", "from": since.Format(time.RFC3339Nano),
			}[p.Name]
			if value != "" && p.In == "query" {
				query.Set(p.Name, value)
			}
		}
		all = append(all, strings.NewReplacer("{cluster}", "hbase", "{table}", "t").Replace(route)+"?"+query.Encode())
		if strings.HasSuffix(route, "{cluster}/regionservers") {
			all = append(all, "/v1/clusters/job/regionservers")
		}
	}
	for _, link := range links.FindAllStringSubmatch(s.get("/")+s.get("/commands"), -1) {
		if to := strings.TrimLeft(html.UnescapeString(link[1]), "./"); !strings.Contains(to, "://") {
			page, _, _ := strings.Cut(to, "?")
			all = append(all, "/"+to, "/live?page="+page)
		}
	}
	for _, at := range strings.Fields(`/private /private/below /private/below/child /open/closed /hbase/hbaseid
		/hbase/master /hbase/namespace /hbase/replication/peers /gone /lease/below`) {
		all = append(all, "/v1/znode?path="+at, "/znodes?path="+at, "/v1/history?below=true&path="+at,
			"/znodes?complete=1&path="+at, "/data?path="+at, "/v1/watchers?path="+at, "/v1/tree?path="+at)
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), markers.MatchString) // a response may echo its request
}

// search requests every route, for the present and for the time then. It returns the routes on which each marker
// appears.
func (s adminSite) search(since, then time.Time) map[string][]string {
	found := map[string][]string{}
	for _, route := range s.routes(since) {
		join := map[bool]string{true: "&", false: "?"}[strings.Contains(route, "?")]
		for _, target := range []string{route, route + join + "at=" + then.UTC().Format(time.RFC3339Nano)} {
			for _, m := range slices.Compact(slices.Sorted(slices.Values(markers.FindAllString(s.get(target), -1)))) {
				found[m] = append(found[m], target)
			}
		}
	}
	return found
}

func (s adminSite) checkHidesAll(since, then time.Time) {
	s.t.Helper()
	for m, routes := range s.search(since, then) {
		s.t.Errorf("%s shows %s at %q; want it hidden", s.base, m, routes)
	}
	for target, wants := range map[string][]string{
		"/v1/status":                       {master.Host, backup.Host, `"namespaces":2`, `"state":"critical"`},
		"/v1/clusters/hbase/regionservers": {worker.Host, "2.4.18"},
		"/v1/clusters/hbase/namespaces":    {`"hidden":true`, "--admin-show-protected"},
		"/v1/sessions":                     {"--admin-show-protected"},
		"/v1/znode?path=/open":             {`"closed"`},
		"/":                                {master.Host, backup.Host, worker.Host, "--admin-show-protected"},
		"/metrics":                         {`hquorum_hbase_verdict{cluster="/hbase",state="critical"} 1`},
	} {
		for _, want := range wants {
			s.await(target, want)
		}
	}
}

func (s adminSite) checkShowsAll(since, then time.Time, but string) {
	s.t.Helper()
	found := s.search(since, then)
	for name := range strings.FieldsSeq(`id writer version builder meta namespace table draining wal peer owner queue
		log hfile snapshot flush tool grant key group lock region recovering archive stranger unknown data open
		keymaster ephemeral nested nestedid kafka job value quota watched missed deleted gone lease
		below sibling orphan`) {
		if found[marker+name] == nil && !slices.Contains(strings.Fields(but), name) {
			s.t.Errorf("%s shows %q; want %s, too", s.base, slices.Sorted(maps.Keys(found)), marker+name)
		}
	}
}

// startDashboard runs `hquorum dashboard` with these arguments.
func startDashboard(t *testing.T, h *peer.Hquorum, args ...string) adminSite {
	address := peer.FreeAddress(t)
	command := append([]string{h.Binary(), "dashboard", "--listen", address}, args...)
	process, err := peer.Start(filepath.Join(t.TempDir(), "dashboard.log"), command...)
	if err != nil {
		t.Fatal(err)
	}
	peer.EndWith(t, process.Kill)
	s := adminPortOf(t, address)
	poll.UntilNil(t, time.Minute, "the dashboard listens", func() error {
		body, err := s.open(t.Context(), "/", "*/*")
		if err == nil {
			body.Close()
		}
		return err
	})
	s.await("/v1/state", "watching")
	return s
}

func TestVisitorsSeeNothingProtected(t *testing.T) {
	suite.In(t, suite.Compat)
	h := startHquorum(t, "--4lw-whitelist", "*", "--hbase-checks=false", "--crash-detection=false")
	port, p := adminPortOf(t, h.AdminAddr()), newFixtureWriter(t, h.Addr())
	p.put("/before", nil, 0, readable)
	port.await("/v1/history?path=/before", "created")
	since := time.Now()
	p.plant()
	port.await("/v1/clusters/hbase/events", "anomaly-raised")
	p.put("/lease", nil, 0, private)
	p.put("/lease/$lease", nil, zk.FlagEphemeral, readable)
	p.put("/lease/below", []byte(marked("$lease")), 0, readable)
	port.await("/v1/history?path=/lease", `"hidden"`)
	then := time.Now()
	port.await("/v1/state?at=now", "watching") // that takes more than a millisecond
	p.must(p.Delete(marked("/lease/$lease"), -1))
	p.must(p.Delete("/lease/below", -1))
	p.must(p.Delete("/lease", -1))
	port.checkHidesAll(since, then)
	socketOf(t, h).checkShowsAll(since, then, "")

	live := []string{"--zk", h.Addr(), "--zk-auth", "digest:ann:pw", "--hbase-checks=false"}
	startDashboard(t, h, live...).checkHidesAll(since, then)
	startDashboard(t, h, append(live, "--admin-show-protected")...).checkShowsAll(since, then,
		"missed deleted gone lease")
	files := startDashboard(t, h, "--zk-data", filepath.Join(h.DataDir(), "history"))
	if found := files.search(since, then); len(found) > 0 {
		t.Errorf("the dashboard of the files shows %q; want nothing protected", found)
	}

	p.must(h.Restart())
	port.await("/v1/clusters/hbase/events", "cluster-found") // the server has recalled its history
	port.checkHidesAll(since, then)
	h.Replace(h.Binary(), "--admin-show-protected")
	p.must(h.Restart())
	port.await("/v1/clusters/hbase/events", "cluster-found")
	port.checkShowsAll(since, then, "missed")
}

// What was public is hidden once it is protected: in the views, the events, the past, and in a stream that is open.
func TestVisitorsFollowACLs(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	h := startHquorum(t, "--hbase-checks=false")
	p := newFixtureWriter(t, h.Addr())
	p.put("/hbase/hbaseid", message("id"), 0, readable)
	p.put("/hbase/namespace", nil, 0, readable)
	sites := []adminSite{
		adminPortOf(t, h.AdminAddr()),
		startDashboard(t, h, "--zk", h.Addr(), "--zk-auth", "digest:ann:pw", "--hbase-checks=false"),
		startDashboard(t, h, "--zk", h.Addr(), "--hbase-checks=false"),
	}
	const events, namespaces = "/v1/clusters/hbase/events", "/v1/clusters/hbase/namespaces"
	sites[0].await("/v1/history?path=/hbase", "created")
	since := time.Now()
	p.put("/hbase/namespace/$early", message("$early"), 0, readable)
	p.put("/hbase/namespace/$deleted", message("$deleted"), 0, readable)
	var streams []io.Reader
	for _, s := range sites {
		s.await(events, marked("$deleted"))
		if got := s.get("/v1/status") + s.get("/") + s.get("/v1/sessions"); strings.Contains(got, "from visitors") {
			t.Errorf("without protected znodes, %s shows %s; want nothing hidden", s.base, got)
		}
		stream, err := s.open(t.Context(), events+"?kind=namespace-added,cluster-up", "text/event-stream")
		p.must(err)
		defer stream.Close()
		streams = append(streams, stream)
	}
	then := time.Now()
	p.must(p.Delete(marked("/hbase/namespace/$deleted"), -1))
	p.protect("/hbase/namespace")
	for _, s := range sites {
		s.await(namespaces, `"hidden":true`)
	}
	p.put("/hbase/namespace/$late", message("$late"), 0, readable)
	p.put("/hbase/running", nil, 0, private)
	for i, s := range sites {
		for lines := bufio.NewScanner(streams[i]); lines.Scan() && lines.Text() != "event: cluster-up"; {
			if markers.MatchString(lines.Text()) {
				t.Errorf("the stream of %s has %s; want it hidden", s.base, lines.Text())
			}
		}
		if found := s.search(since, then); len(found) > 0 {
			t.Errorf("%s shows %q; want nothing protected", s.base, found)
		}
	}
	_, err := p.SetACL("/hbase/namespace", readable, -1)
	p.must(err)
	p.put("/hbase/table", nil, 0, readable) // without a login, only a new list leads to a hidden znode again
	for _, s := range sites {
		s.await(namespaces, marked("$late"))
	}
}

// A dashboard without a login loses its cluster when the parent is protected, and must not keep what it has read.
func TestVisitorsLoseAProtectedParent(t *testing.T) {
	suite.In(t, suite.Compat)
	h := startHquorum(t, "--hbase-checks=false")
	p, since := newFixtureWriter(t, h.Addr()), time.Now()
	p.put("/hbase/hbaseid", message("$id"), 0, readable)
	p.put("/hbase/namespace/$early", message("$early"), 0, readable)
	for _, args := range [][]string{nil, {"--znode-parent", "/hbase"}} {
		s := startDashboard(t, h, append(args, "--zk", h.Addr(), "--hbase-checks=false")...)
		s.await("/v1/clusters/hbase/namespaces", marked("$early"))
		p.protect("/hbase")
		poll.UntilNil(t, time.Minute, "nothing protected", func() error {
			if found := s.search(since, time.Now()); len(found) > 0 {
				return fmt.Errorf("the dashboard with %q shows %q", args, found)
			}
			return nil
		})
		_, err := p.SetACL("/hbase", readable, -1)
		p.must(err)
	}
}

// A member's report on the port of a hidden job would reveal the job's machine.
func TestVisitorsSeeNoPortOfAHiddenJob(t *testing.T) {
	suite.In(t, suite.Compat)
	h := startHquorum(t, "--hbase-checks=false")
	port, p, since := adminPortOf(t, h.AdminAddr()), newFixtureWriter(t, h.Addr()), time.Now()
	const host = "127.77.66.55" // it is not where the session comes from
	leader := payload.Master{Server: payload.ServerName{Host: host, Port: 9, StartCode: 1}}
	p.put("/job/backup-masters", nil, 0, private)
	p.put("/job/master", payload.Encode("m", leader), zk.FlagEphemeral, private)
	socketOf(t, h).await("/v1/sessions", host)
	for _, route := range port.routes(since) {
		if got := port.get(route); strings.Contains(got, host) {
			t.Errorf("%s shows %s; want no address of the job", route, got)
		}
	}
}

// A finding about an open cluster can quote a protected path, also in the events of the past after a restart.
func TestVisitorsSeeNoProtectedPathInAFinding(t *testing.T) {
	suite.In(t, suite.Compat)
	h := startHquorum(t, "--hbase-checks=false")
	port, p, since := adminPortOf(t, h.AdminAddr()), newFixtureWriter(t, h.Addr()), time.Now()
	p.put("/hbase/hbaseid", message("id"), 0, readable)
	p.put("/later", nil, 0, readable)
	for range 20 {
		_, _, _ = p.Get(marked("/later/$missed/hbaseid")) // it does not exist
	}
	port.await("/v1/clusters/hbase/events", marked("$missed"))
	p.protect("/later")
	then := time.Now()
	for _, restart := range []bool{false, true} {
		if restart {
			p.must(h.Terminate(time.Minute))
			p.must(h.Restart())
		}
		socketOf(t, h).await("/v1/events?at="+then.UTC().Format(time.RFC3339Nano), marked("$missed"))
		if found := port.search(since, then); len(found) > 0 {
			t.Errorf("after a restart: %t, the admin port shows %q; want nothing protected", restart, found)
		}
	}
}

// A server that requires a login has no public znodes.
func TestVisitorsNeedWhatClientsNeed(t *testing.T) {
	suite.In(t, suite.Compat)
	h := startHquorum(t, "--require-auth", "digest", "--hbase-checks=false")
	port, p, open := adminPortOf(t, h.AdminAddr()), newFixtureWriter(t, h.Addr()), zk.WorldACL(zk.PermAll)
	p.put("/hbase/master", payload.Encode("m", payload.Master{Server: master}), zk.FlagEphemeral, open)
	p.put("/hbase/hbaseid", message("$id"), 0, open)
	socketOf(t, h).await("/v1/history?path=/hbase", "created")
	since := time.Now()
	p.put("/hbase/table/$table", nil, 0, open)
	p.put("/$top", nil, zk.FlagEphemeral, open)
	port.await("/v1/status", master.Host)
	if found := port.search(since, time.Now()); len(found) > 0 {
		t.Errorf("the admin port shows %q; want nothing", found)
	}
	socketOf(t, h).await("/v1/tree?path=/", marked("$top"))
}
