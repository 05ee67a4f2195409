package web

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/replay"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/internal/zkserver/history"
	"github.com/hquorum/hquorum/shim/znode"
)

// visitor asks a site for its pages.
type visitor struct{ site *Site }

func (v visitor) get(target string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	v.site.ServeHTTP(w, httptest.NewRequest(http.MethodGet, target, nil))
	return w
}

// trusted is like get, for a request that may see everything.
func (v visitor) trusted(target string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	Trusted(v.site).ServeHTTP(w, httptest.NewRequest(http.MethodGet, target, nil))
	return w
}

// visit opens a Site for the store, with the history in a directory ("" for none).
func visit(t *testing.T, store *memstore.Store, history string) visitor {
	t.Helper()
	server, err := zkserver.New(t.Context(), zkserver.Config{}, store)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Close() })
	seen, err := Watch(server, zkserver.History{Dir: history}, monitor.Options{Log: zerolog.Nop()})
	if err != nil {
		t.Fatal(err)
	}
	site := New(t.Context(),
		Options{Monitor: seen, Past: replay.Options{Dir: history, Kind: "hquorum"}, Log: zerolog.Nop()})
	t.Cleanup(site.Close)
	site.Present.HandleFunc("/present",
		func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusTeapot) })
	return visitor{site}
}

// masterLeft writes a history in which the master znode is deleted, and another znode gets an ACL. It returns the
// zxid that created the master znode.
func masterLeft(t *testing.T, dir string, store *memstore.Store) znode.Zxid {
	t.Helper()
	server, err := zkserver.New(t.Context(), zkserver.Config{History: zkserver.History{Dir: dir}}, store)
	if err != nil {
		t.Fatal(err)
	}
	client := sourcetest.Connect(t, server.Dial)
	if err := client.AddAuth("digest", []byte("joe:x")); err != nil {
		t.Fatal(err)
	}
	sourcetest.Create(t, client, "/hbase", "/hbase/hbaseid", "/hbase/rs", "/hbase/master")
	_, stat, err := client.Get("/hbase/master")
	if err != nil {
		t.Fatal(err)
	}
	if err := client.Delete("/hbase/master", -1); err != nil {
		t.Fatal(err)
	}
	if _, err := client.SetACL("/hbase/rs", zk.AuthACL(zk.PermAll), -1); err != nil {
		t.Fatal(err)
	}
	client.Close()
	if err := server.Close(); err != nil {
		t.Fatal(err)
	}
	return znode.Zxid(stat.Czxid)
}

func TestPastIsRefusedWithoutAHistory(t *testing.T) {
	v := visit(t, memstore.New(), "")
	for _, target := range []string{"/v1/history?path=/", "/v1/diff?from=2026-01-01T00:00:00Z"} {
		if body := v.get(target).Body.String(); !strings.Contains(body, "--keep-history") {
			t.Errorf("GET %s = %s; want the advice to set --keep-history", target, body)
		}
	}
	for target, want := range map[string]int{
		"/present":            http.StatusTeapot,
		"/?at=now":            http.StatusNotFound,
		"/v1/clusters?at=now": http.StatusNotFound,
	} {
		if w := v.get(target); w.Code != want {
			t.Errorf("%s: %d, want %d", target, w.Code, want)
		}
	}
}

// TestPastIsServedByTheAPIAndTheDashboard requests the past through the API and the dashboard.
func TestPastIsServedByTheAPIAndTheDashboard(t *testing.T) {
	dir, store := t.TempDir(), memstore.New()
	at := replay.Point{Zxid: masterLeft(t, dir, store)}.String() // it may have gone in the same millisecond
	v := visit(t, store, dir)

	t.Run("the present", func(t *testing.T) {
		if w := v.get("/present"); w.Code != http.StatusTeapot {
			t.Error(w.Code)
		}
	})
	t.Run("a znode", func(t *testing.T) {
		for when, want := range map[string]int{
			at:        http.StatusOK,
			"now":     http.StatusNotFound,
			"1h ago":  http.StatusNotFound,
			"at noon": http.StatusUnprocessableEntity,
		} {
			if w := v.get("/v1/znode?path=/hbase/master&at=" + url.QueryEscape(when)); w.Code != want {
				t.Errorf("%s: %d %s, want %d", when, w.Code, w.Body, want)
			}
		}
	})
	t.Run("what is secret by now", func(t *testing.T) {
		if w := v.get("/v1/znode?path=/hbase/rs&at=" + at); w.Code != http.StatusForbidden {
			t.Errorf("a visitor got %d %s; want 403", w.Code, w.Body)
		}
		if w := v.trusted("/v1/znode?path=/hbase/rs&at=" + at); w.Code != http.StatusOK {
			t.Errorf("a trusted request got %d %s; want 200", w.Code, w.Body)
		}
	})
	t.Run("the changes of a znode", func(t *testing.T) {
		var h api.History
		w := v.get("/v1/history?path=/hbase/master")
		if err := json.Unmarshal(w.Body.Bytes(), &h); err != nil || len(h.Rows) != 2 {
			t.Fatalf("got %d %s, %v; want two changes", w.Code, w.Body, err)
		}
		if user, address := h.Rows[0].User, h.Rows[1].Address; user != "digest:joe" || address != "in-process" {
			t.Errorf("by %s, from %s", user, address)
		}
	})
	t.Run("an incident", func(t *testing.T) {
		var i api.Incident
		w := v.trusted("/v1/clusters/hbase/incident")
		if err := json.Unmarshal(w.Body.Bytes(), &i); err != nil || i.Incident == nil {
			t.Fatalf("got %d %s, %v; want an incident", w.Code, w.Body, err)
		}
		if !slices.ContainsFunc(i.Rows, func(h apitypes.DescribedEvent) bool {
			return h.Subject == "/hbase/rs" && h.Words == "Znode ACL changed" &&
				strings.HasSuffix(h.By, "from in-process as digest:joe")
		}) {
			t.Errorf("not told is what a stranger did: %s", w.Body)
		}
	})
	t.Run("the dashboard", func(t *testing.T) {
		w := v.get("/?at=" + at)
		for _, want := range []string{"This is the past", "Back to live"} {
			if w.Code != http.StatusOK || !strings.Contains(w.Body.String(), want) {
				t.Errorf("%d, without %q: %s", w.Code, want, w.Body)
			}
		}
	})
	t.Run("what was not recorded", func(t *testing.T) {
		for _, page := range []string{"/sessions?at=" + at, "/table?at=" + at + "&name=t"} {
			got := v.get(page).Body.String()
			if !strings.Contains(got, "are not recorded") || strings.Contains(got, `data-label="Requests"`) ||
				strings.Contains(got, "on another member") {
				t.Errorf("%s shows\n%s\nwant it to say what is not recorded, and to invent nothing", page, got)
			}
		}
	})
}

// TestLinksToThePast checks that a shared link means the same tomorrow, and in another time zone.
func TestLinksToThePast(t *testing.T) {
	dir, store := t.TempDir(), memstore.New()
	masterLeft(t, dir, store)
	v := visit(t, store, dir)

	incident := v.get("/incident?since=1h+ago&at=")
	link := "/incident" + incident.Header().Get("Location")
	if incident.Code != http.StatusFound || !strings.Contains(link, "&since=20") {
		t.Errorf("an incident: %d %s", incident.Code, link)
	}
	if w := v.trusted(link); w.Code != http.StatusOK || !strings.Contains(w.Body.String(), "Znode ACL changed") {
		t.Errorf("%s: got %d %s; want the change of the ACL", link, w.Code, w.Body)
	}
	w := v.get("/servers?at=now")
	if w.Code != http.StatusFound || !strings.HasPrefix(w.Header().Get("Location"), "?at=20") { // under any prefix
		t.Errorf("now: %d %v", w.Code, w.Header())
	}
	tokyo, err := time.LoadLocation("Asia/Tokyo")
	if err != nil {
		t.Fatal(err)
	}
	then := time.Now().Truncate(time.Minute)
	want := "?at=" + url.QueryEscape(then.UTC().Format(time.RFC3339))
	if got := v.get("/?zone=Asia/Tokyo&at=" + then.In(tokyo).Format("15:04")).Header().Get("Location"); got != want {
		t.Errorf("a time in Tokyo: %s, want %s", got, want)
	}
}

func TestTenIncidentsAtOnce(t *testing.T) {
	dir, store := t.TempDir(), memstore.New()
	last := masterLeft(t, dir, store) + 2
	v := visit(t, store, dir)
	var asking sync.WaitGroup
	for i := range znode.Zxid(10) {
		asking.Go(func() {
			target := "/v1/clusters/hbase/incident?at=" + replay.Point{Zxid: last - i%5}.String()
			if w := v.get(target); w.Code != http.StatusOK {
				t.Errorf("GET %s = %d, %s; want 200", target, w.Code, w.Body)
			}
		})
	}
	asking.Wait()
}

func TestLoadingEndsWithItsRequest(t *testing.T) {
	dir, store := t.TempDir(), memstore.New()
	at := moment{Point: replay.Point{Zxid: masterLeft(t, dir, store)}}
	m := visit(t, store, dir).site.past
	loaded, err := m.read(t.Context(), at)
	if err != nil || loaded.Err() != nil {
		t.Fatalf("read() = %v; want a view that stays", err)
	}

	at.Point = replay.Point{Time: time.Now()} // which a server that seems to run has yet to write
	run := fmt.Sprintf("1 %d %s\n", at.Time.UnixMilli()-1, history.Running)
	if err := os.WriteFile(filepath.Join(dir, "runs"), []byte(run), 0o600); err != nil {
		t.Fatal(err)
	}
	loading, err := m.getOrLoad(at)
	if err != nil {
		t.Fatal(err)
	}
	left, leave := context.WithCancel(t.Context())
	leave()
	if _, err := m.read(left, at); err == nil || loading.Err() == nil || loaded.Err() != nil {
		t.Errorf("read() = %v, and the views ended with %v and %v; want an error, and only the first one ended",
			err, loading.Err(), loaded.Err())
	}
}

func TestWaitingRequestsShareTheirMoment(t *testing.T) {
	var m pastViews
	now := time.Now()
	first, second := m.shareNow(now.Add(-9*time.Second)), m.shareNow(now.Add(-8*time.Second))
	if fresh := m.shareNow(now); !first.Equal(second) || fresh.Before(now) {
		t.Errorf("got %v, %v and %v; want two equal moments, and one not before %v", first, second, fresh, now)
	}
}

func TestAPeriodThatIsUnderWayIsToday(t *testing.T) {
	now := time.Date(2027, 1, 5, 8, 45, 0, 0, time.UTC)
	for _, c := range []struct{ since, at, want string }{
		{"08:35", "08:59", "2027-01-05T08:35:00Z 2027-01-05T08:45:00Z"},
		{"08:35", "08:40", "2027-01-05T08:35:00Z 2027-01-05T08:40:00Z"},
		{"08:50", "08:59", "2027-01-04T08:50:00Z 2027-01-04T08:59:00Z"},
		{"23:00", "01:00", "2027-01-04T23:00:00Z 2027-01-05T01:00:00Z"},
		{"08:35", "yesterday 08:59", "2027-01-04T08:35:00Z 2027-01-04T08:59:00Z"},
	} {
		query := url.Values{"since": {c.since}, "zone": {"UTC"}}
		_, err := canonical(query, c.at, false, now)
		if got := query.Get("since") + " " + query.Get("at"); err != nil || got != c.want {
			t.Errorf("from %s to %s at 08:45 = %s, %v; want %s", c.since, c.at, got, err, c.want)
		}
	}
}

// TestRestartedServerRecallsItsHistory checks that a restarted server knows what happened before, who did it, and when
// it was down.
func TestRestartedServerRecallsItsHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, store := t.TempDir(), memstore.New()
		start := func() *zkserver.Server {
			t.Helper()
			server, err := zkserver.New(t.Context(), zkserver.Config{History: zkserver.History{Dir: dir}}, store)
			if err != nil {
				t.Fatal(err)
			}
			return server
		}
		server := start()
		hand := sourcetest.Connect(t, server.Dial)
		sourcetest.Create(t, hand, "/hbase", "/hbase/rs", "/hbase/backup-masters",
			"/hbase/namespace", "/hbase/namespace/n")
		time.Sleep(5 * time.Second)
		if err := hand.Delete("/hbase/namespace/n", -1); err != nil {
			t.Fatal(err)
		}
		hand.Close()
		if err := server.Close(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		began := time.Now()
		server = start()
		defer server.Close()
		seen, stop := recalled(t, server, dir, began)
		defer stop()
		notes := map[hbasemodel.EventKind]string{}
		for _, e := range seen.Model().Events(0, 100).Events {
			notes[e.Kind] = e.Note
		}
		if !strings.Contains(notes[hbasemodel.NamespaceRemoved], "deleted by session 0x") ||
			notes[hbasemodel.OutageSeen] != "hquorum was down for 60 s" {
			t.Errorf("got the notes %q; want the deleting session and a downtime of 60 s", notes)
		}
	})
}

// recalled runs a monitor for a server that started at began, and recalls the history before that. stop ends it.
func recalled(t *testing.T, server *zkserver.Server, dir string, began time.Time) (seen *monitor.Monitor, stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	seen, err := Watch(server, zkserver.History{Dir: dir, Age: 168 * time.Hour, Size: 1e9},
		monitor.Options{Log: zerolog.Nop()})
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = seen.Run(ctx) }()
	newPastViews(ctx, seen, replay.Options{Dir: dir, Kind: "hquorum"}, zerolog.Nop()).recall(ctx, began)
	return seen, func() {
		cancel()
		synctest.Wait()
	}
}

// TestRestartedServerRecallsAnOldFinding checks that a restarted server knows about a finding that lasted for a minute,
// long ago.
func TestRestartedServerRecallsAnOldFinding(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace, suite.Seeds)
	synctest.Test(t, func(t *testing.T) {
		dir, store := t.TempDir(), memstore.New()
		server, err := zkserver.New(t.Context(), zkserver.Config{History: zkserver.History{Dir: dir}}, store)
		if err != nil {
			t.Fatal(err)
		}
		hand := sourcetest.Connect(t, server.Dial)
		sourcetest.Create(t, hand, "/hbase", "/hbase/rs", "/hbase/hbaseid")
		master := func() {
			t.Helper()
			data := payload.Encode("master:16000", payload.Master{
				Server: payload.ServerName{Host: "m1", Port: 16000, StartCode: 1},
			})
			if _, err := hand.Create("/hbase/master", data, zk.FlagEphemeral, zk.WorldACL(zk.PermAll)); err != nil {
				t.Fatal(err)
			}
		}
		clusterUp := payload.Encode("master:16000", payload.NewClusterUp(time.Now()))
		if _, err := hand.Create("/hbase/running", clusterUp, 0, zk.WorldACL(zk.PermAll)); err != nil {
			t.Fatal(err)
		}
		master()
		time.Sleep(time.Hour)
		away := time.Now()
		if err := hand.Delete("/hbase/master", -1); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		master()
		time.Sleep(suite.Size(time.Hour, 5*time.Hour))
		hand.Close()
		if err := server.Close(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		began := time.Now()
		server, err = zkserver.New(t.Context(), zkserver.Config{History: zkserver.History{Dir: dir}}, store)
		if err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		seen, stop := recalled(t, server, dir, began)
		defer stop()
		found, err := seen.Anomalies("/hbase")
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range found.Ended {
			if e.Rule == "M2" && e.Since.Sub(away).Abs() < 2*time.Second &&
				e.Over.Sub(away) > time.Minute && e.Over.Sub(away) < 2*time.Minute {
				return
			}
		}
		t.Errorf("no master from %v on: %+v", away, found.Ended)
	})
}
