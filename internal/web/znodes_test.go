package web

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/replay"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/znode"
)

var (
	openACL = zk.WorldACL(zk.PermAll)
	joeACL  = zk.DigestACL(zk.PermAll, "joe", "x")
)

// joe is a client with a login.
type joe struct {
	*zk.Conn
	t *testing.T
}

func connectJoe(t *testing.T, server *zkserver.Server) joe {
	j := joe{sourcetest.Connect(t, server.Dial), t}
	j.must(nil, j.AddAuth("digest", []byte("joe:x")))
	return j
}

func (j joe) must(_ any, err error) {
	j.t.Helper()
	if err != nil {
		j.t.Fatal(err)
	}
}

func (j joe) watch(path string) {
	j.t.Helper()
	_, _, _, err := j.ExistsW(path)
	j.must(nil, err)
}

// wantPage fails unless an answer has the status and all the texts. A text after "!" must be missing.
func wantPage(t *testing.T, w *httptest.ResponseRecorder, status int, texts ...string) {
	t.Helper()
	got := strings.Join(strings.Fields(w.Body.String()), " ")
	for _, text := range texts {
		if want, absent := strings.CutPrefix(text, "!"); w.Code != status || strings.Contains(got, want) == absent {
			t.Errorf("got %d %s\nwant %d and %q", w.Code, got, status, text)
		}
	}
}

func TestPageOfAZnode(t *testing.T) {
	dir, store, large := t.TempDir(), memstore.New(), strings.Repeat("x", 5000)
	server, err := zkserver.New(t.Context(), zkserver.Config{History: zkserver.History{Dir: dir}}, store)
	if err != nil {
		t.Fatal(err)
	}
	j := connectJoe(t, server)
	j.must(j.Create("/config", []byte("one"), 0, openACL))
	for _, path := range []string{"/protected", "/replaced"} {
		j.must(j.Create(path, []byte("SECRET"), 0, openACL))
	}
	j.must(j.Create("/deleted", []byte("public"), 0, openACL))
	stat, err := j.Set("/config", []byte(large+"a"), -1)
	j.must(stat, err)
	then := "&at=" + replay.Point{Zxid: znode.Zxid(stat.Mzxid)}.String()
	for _, path := range []string{"/protected", "/replaced"} {
		j.must(j.SetACL(path, joeACL, -1))
		j.must(nil, j.Delete(path, -1))
	}
	j.must(j.Create("/replaced", nil, 0, openACL))
	j.must(nil, j.Delete("/deleted", -1))
	j.must(j.Set("/config", []byte(large+"b"), -1))
	j.must(j.SetACL("/config", slices.Concat(openACL, joeACL), -1))
	j.must(j.SetACL("/config", slices.Concat(openACL, zk.DigestACL(zk.PermAll, "joe", "y")), -1))
	j.Close()
	j.must(nil, server.Close())
	v := visit(t, store, dir)

	hash := "!" + strings.TrimPrefix(joeACL[0].ID, "joe:")[:6]
	wantPage(t, v.get("/znodes?path=/config"), http.StatusOK, "data-deferred", "digest:joe</code>", "Get all", hash)
	wantPage(t, v.get("/znodes?path=/config&complete=1"), http.StatusOK, "from in-process as digest:joe", hash,
		"data: one → xxx", "5001 bytes → 5001 other bytes", "(another password)", "!without a change",
		"!complete=1")
	wantPage(t, v.get("/znodes?path=/config"+then), http.StatusOK, "one → xxx", "!other bytes", "!data-deferred")
	wantPage(t, v.get("/data?path=/config"), http.StatusOK, large+"b")
	wantPage(t, v.get("/data?path=/config"+then), http.StatusOK, large+"a")
	wantPage(t, v.get("/data?path=/deleted"+then), http.StatusOK, "public")
	wantPage(t, v.get("/znodes?path=/protected&complete=1"), http.StatusOK, "hidden from visitors", "!SECRET")
	for _, path := range []string{"/protected", "/replaced"} {
		wantPage(t, v.get("/data?path="+path+then), http.StatusForbidden, "!SECRET")
		wantPage(t, v.get("/znodes?path="+path+then), http.StatusOK, "!SECRET")
		wantPage(t, v.get("/v1/history?path="+path+then), http.StatusOK, "!SECRET")
		wantPage(t, v.trusted("/data?path="+path+then), http.StatusOK, "SECRET")
	}
}

func TestWatchersAreListedInPagesAndRespectACLs(t *testing.T) {
	server, err := zkserver.New(t.Context(), zkserver.Config{}, memstore.New())
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	seen, err := Watch(server, zkserver.History{}, monitor.Options{Log: zerolog.Nop()})
	if err != nil {
		t.Fatal(err)
	}
	v := visitor{New(t.Context(), Options{Monitor: seen, Log: zerolog.Nop()})}
	defer v.site.Close()
	one, other := connectJoe(t, server), connectJoe(t, server)
	id, otherID := hbasemodel.SessionID(one.SessionID()).String(), hbasemodel.SessionID(other.SessionID()).String()
	one.must(one.Create("/private", nil, 0, joeACL))
	one.watch("/private/SECRET")
	other.watch("/w10")
	other.watch("/other")
	for i := 10; i < 35; i++ {
		one.watch(fmt.Sprint("/w", i))
	}

	const ok = http.StatusOK
	wantPage(t, v.get("/sessions"), ok, `href="sessions?q=`+id+`#watches">26<`, "1–20 of 26", "!SECRET")
	wantPage(t, v.get("/sessions?q="+id), ok, ">/w29<", "!>/w30<", "!>/other<", "visitors (1)", "!SECRET")
	wantPage(t, v.get("/sessions?watches=1&q="+id), ok, ">/w30<", "21–25 of 25")
	wantPage(t, v.get("/sessions?q=nobody"), ok, "!>/w10<")
	wantPage(t, v.trusted("/sessions?q="+id), ok, "/private/SECRET")
	wantPage(t, v.get("/znodes?path=/w10"), ok, id, otherID)
	wantPage(t, v.get("/znodes?path=/w11"), ok, id, "!"+otherID)
	for _, guess := range []string{"SECRET", "wrong"} {
		wantPage(t, v.get("/v1/watchers?path=/private/"+guess), http.StatusForbidden, "without a login")
	}
	wantPage(t, v.get("/v1/watchers?path=w"), http.StatusBadRequest, "not the path")
	wantPage(t, v.get("/v1/watchers?session=joe"), http.StatusUnprocessableEntity, "session must be")
	wantPage(t, v.get("/v1/watchers?after=/w"), http.StatusUnprocessableEntity, "after must be")

	list := func(query string) (w monitor.Watchers) {
		one.must(nil, json.Unmarshal(v.get("/v1/watchers?"+query).Body.Bytes(), &w))
		return w
	}
	all, page := list(""), list("limit=2") // the first page ends between the watchers of /w10
	rows := page.Rows
	for page.Next != "" {
		page = list("limit=2&after=" + url.QueryEscape(page.Next))
		rows = append(rows, page.Rows...)
	}
	if got, want := fmt.Sprint(rows), fmt.Sprint(all.Rows); got != want || all.Total != 27 {
		t.Errorf("the pages have %s, of %d rows; want %s, of 27", got, all.Total, want)
	}
}

func TestAPageOfWatchersNeedsNoMemoryForTheOthers(t *testing.T) {
	server, err := zkserver.New(t.Context(), zkserver.Config{}, memstore.New())
	noError(t, err)
	defer server.Close()
	seen, err := Watch(server, zkserver.History{}, monitor.Options{Log: zerolog.Nop()})
	noError(t, err)
	j := connectJoe(t, server)
	watched := 0
	allocations := func(watches int) float64 {
		for ; watched < watches; watched++ {
			j.watch(fmt.Sprint("/w", watched))
		}
		return testing.AllocsPerRun(5, func() {
			w, err := seen.Public().Watchers(t.Context(), sourceapi.WatchQuery{Limit: 2})
			if err != nil || w.Total != watches || len(w.Rows) != 2 || w.Rows[1].Path != "/w1" {
				t.Fatalf("Watchers() = %+v, %v; want /w0 and /w1 of %d", w, err, watches)
			}
		})
	}
	if few, many := allocations(20), allocations(2000); many > few+100 {
		t.Errorf("two rows take %.0f allocations among 2000 watches; want about the %.0f among 20", many, few)
	}
}

// otherMember is the PeerStatus of a quorum with one other member.
type otherMember struct {
	monitor.PeerStatus
	seen *monitor.Monitor
}

func (otherMember) MemberName(string) string { return "" }

func (m otherMember) Watchers(ctx context.Context, q sourceapi.WatchQuery) ([]sourceapi.WatchPage, []string) {
	page, err := m.seen.OwnWatchers(ctx, q)
	if err != nil || len(page.Rows) > q.Limit+1 {
		return nil, []string{fmt.Sprintf("%d rows, %v", len(page.Rows), err)}
	}
	return []sourceapi.WatchPage{page}, nil
}

func TestPagesOfWatchersSpanTheMembers(t *testing.T) {
	var seen *monitor.Monitor
	for member := range 2 {
		server, err := zkserver.New(t.Context(), zkserver.Config{}, memstore.New())
		noError(t, err)
		defer server.Close()
		o := monitor.Options{Log: zerolog.Nop()}
		if seen != nil {
			o.PeerStatus = otherMember{seen: seen}
		}
		seen, err = Watch(server, zkserver.History{}, o)
		noError(t, err)
		j := connectJoe(t, server)
		j.must(j.Create("/private", nil, 0, joeACL))
		for n := member; n < 20; n += 2 {
			j.watch(fmt.Sprintf("/w%02d", n))
			j.watch(fmt.Sprint("/private/", n))
		}
	}
	q, got := sourceapi.WatchQuery{Limit: 3}, 0
	for more := true; more; {
		w, err := seen.Public().Watchers(t.Context(), q)
		if err != nil || w.Total != 20 || w.Hidden != 20 || w.Missing != nil {
			t.Fatalf("after %v: got %+v, %v; want 20 in all, and 20 hidden", q.After, w, err)
		}
		for _, q.After = range w.Rows {
			if want := fmt.Sprintf("/w%02d", got); q.After.Path != want {
				t.Fatalf("got the row %v; want %s", q.After, want)
			}
			got++
		}
		more = w.Next != ""
	}
	if got != 20 {
		t.Errorf("the pages have %d rows; want 20", got)
	}
}

func TestAnOpenZnodeRereadsTheHistoryOnlyAfterAChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := startWatcher(t, t.TempDir(), memstore.New())
		j := connectJoe(t, w.server)
		defer j.Close()
		j.must(j.Create("/config", nil, 0, openACL))
		revision := func() string {
			time.Sleep(time.Minute)
			page := w.shows(t, "/znodes?path=/config&complete=1", "Created")
			return regexp.MustCompile(`<section id="changes"[^>]* data-hash="[^"]*"`).FindString(page)
		}
		first, idle := revision(), revision()
		j.must(j.Set("/config", []byte("new"), -1))
		if changed := revision(); first != idle || changed == idle {
			t.Errorf("got %q, a minute later %q, and after a change %q; want only the last to differ",
				first, idle, changed)
		}
	})
}
