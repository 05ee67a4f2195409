package web

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/monitor/replay"
	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/internal/zkserver/history"
	"github.com/hquorum/hquorum/shim/znode"
)

const week = 7 * 24 * time.Hour

func noError(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

// watcher is a server with a history, a doctor and a site.
type watcher struct {
	visitor
	server *zkserver.Server
	seen   *monitor.Monitor
	log    strings.Builder // read it only after stop
	stop   func()
}

func noted(p znode.Path) bool { return p.Parent() == "/hbase/rs" }

func startWatcher(t *testing.T, dir string, store *memstore.Store) *watcher {
	w, kept, began := &watcher{}, zkserver.History{Dir: dir, Age: week, Size: 1e9}, time.Now()
	var err error
	w.server, err = zkserver.New(t.Context(), zkserver.Config{History: kept, Noted: noted}, store)
	noError(t, err)
	w.seen, err = Watch(w.server, kept, monitor.Options{Log: zerolog.New(zerolog.SyncWriter(&w.log))})
	noError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = w.seen.Run(ctx) })
	w.site = New(ctx, Options{Monitor: w.seen, Past: replay.Options{Dir: dir, Kind: "hquorum"}, Began: began})
	w.stop = sync.OnceFunc(func() {
		cancel()
		running.Wait()
		w.site.Close()
		w.server.Close()
	})
	t.Cleanup(w.stop)
	return w
}

// startHBase creates the znodes of a healthy cluster, which last as long as the client.
func (w *watcher) startHBase(t *testing.T) *zk.Conn {
	client, rs := sourcetest.Connect(t, w.server.Dial), sourcetest.Server(1)
	sourcetest.Create(t, client, "/hbase", "/hbase/rs")
	put := func(path, writer string, data payload.Encodable, flags int32) {
		_, err := client.Create("/hbase/"+path, payload.Encode(writer, data), flags, zk.WorldACL(zk.PermAll))
		noError(t, err)
	}
	put("hbaseid", "master:16000", payload.ClusterID{ID: "a"}, 0)
	put("master", "master:16000", payload.Master{Server: sourcetest.Master(1)}, zk.FlagEphemeral)
	put("rs/"+rs.String(), "regionserver:16020", payload.RegionServerInfo{}, zk.FlagEphemeral)
	put("meta-region-server", "master:16000", payload.MetaRegionServer{Server: rs, State: payload.RegionOpen}, 0)
	put("running", "master:16000", payload.NewClusterUp(time.Now()), 0)
	time.Sleep(time.Second)
	return client
}

// answer lets HBase answer the doctor's calls for a while. unavailable is the JSON of the regions that are offline.
func (w *watcher) answer(t *testing.T, lasts time.Duration, unavailable string) {
	s, err := w.seen.Model().Snapshot("/hbase")
	noError(t, err)
	master := &hbasemodel.MasterProbe{Server: s.Masters.Active.Server, Epoch: s.Masters.Active.Epoch, At: time.Now()}
	master.Readiness = hbasemodel.Readiness{State: hbasemodel.MasterReady, AfterMs: 24_000}
	for end := time.Now().Add(lasts); time.Now().Before(end); time.Sleep(5 * time.Second) {
		census := &hbasemodel.Census{At: time.Now(), Expires: time.Now().Add(time.Hour)}
		noError(t, json.Unmarshal([]byte(unavailable), &census.Unavailable))
		w.seen.Model().Writer().SetProbes("/hbase", &hbasemodel.Probes{Master: master, Census: census})
		w.seen.Reevaluate()
	}
}

// shows returns a page, which must contain some texts.
func (v visitor) shows(tb testing.TB, target string, texts ...string) string {
	tb.Helper()
	answer := v.get(target)
	for _, text := range texts {
		if answer.Code != http.StatusOK || !strings.Contains(answer.Body.String(), text) {
			tb.Fatalf("%s: got %d and %.3000s; want %q in it", target, answer.Code, answer.Body, text)
		}
	}
	return answer.Body.String()
}

func ago(d time.Duration) string { return replay.Point{Time: time.Now().Add(-d)}.String() }

func TestOutageOutlivesTheServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const api, heading = "/v1/clusters/hbase/", "1 region of orders was offline for 95 s"
		dir, killed, store := t.TempDir(), t.TempDir(), memstore.New()
		w := startWatcher(t, dir, store)
		hbase := w.startHBase(t)
		w.answer(t, 10*time.Second, "[]")
		offline := `[{"table":"orders","fault":"closed","count":1,"names":["a"],"since":"` + ago(0) + `"}]`
		w.answer(t, 95*time.Second, offline)
		w.answer(t, 10*time.Second, "[]")
		period, during := "incident?at="+ago(0)+"&since="+ago(time.Hour), "anomalies?at="+ago(15*time.Second)
		story := func() string {
			_, page, _ := strings.Cut(w.shows(t, "/"+period, heading), `<section id="incident"`)
			page, _, _ = strings.Cut(page, "</section>")
			return page + w.shows(t, api+during, `"state":"critical"`, "orders is offline") +
				w.shows(t, api+period, "1 outage, 95 s in all", `"state":"healthy"`, "ready after 24 s")
		}
		want := story()
		noError(t, os.CopyFS(killed, os.DirFS(dir)))
		hbase.Close()
		w.stop()
		if got := w.log.String(); strings.Count(got, `"rule":"A5","subject":"offline regions"`) != 2 ||
			!strings.Contains(got, `"lasted":"95 s","message":"a problem has ended"`) {
			t.Errorf("got the log\n%swant one line for the start of A5, and one for its end", got)
		}
		restart := func(dir string, down time.Duration) {
			w.stop()
			time.Sleep(down)
			w = startWatcher(t, dir, store)
			time.Sleep(5 * time.Second)
			if got := story(); got != want {
				t.Errorf("after %v: got\n%s\nwant\n%s", down, got, want)
			}
		}
		restart(killed, time.Second)
		restart(dir, time.Minute)
		w.shows(t, api+"anomalies", "orders is offline")
		events := w.shows(t, "/timeline?topic=anomalies&q=A5", "this hquorum server was down")
		_, events, _ = strings.Cut(events, `<ol class="events">`)
		if got := strings.Count(events, "orders is offline"); got != 2 {
			t.Errorf("got A5 %d times in the events %s; want its start and its end", got, events)
		}
		restart(dir, 6*24*time.Hour)
		w.shows(t, "/incident?last=168h", heading, "Cluster started", "not known for 6 d", "did not watch")
	})
}

// The history of a restored quorum has no transaction in which the servers leave.
func TestIncidentHasTheDeparturesOfARestore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lost, restored, dir := memstore.New(), memstore.New(), t.TempDir()
		w := startWatcher(t, t.TempDir(), lost)
		hbase := w.startHBase(t)
		var file bytes.Buffer
		_, err := snapshot.Save(t.Context(), lost, &file, snapshot.Options{})
		noError(t, err)
		hbase.Close()
		w.stop()
		time.Sleep(10 * time.Minute)
		_, err = snapshot.Restore(t.Context(), restored, &file, snapshot.RestoreOptions{})
		noError(t, err)
		for range 2 {
			time.Sleep(time.Second)
			w = startWatcher(t, dir, restored)
			time.Sleep(time.Minute)
			page := w.shows(t, "/v1/clusters/hbase/incident", "cause: ", "older data (restore)", "down for at least")
			if strings.Contains(page, "No region server was lost") {
				t.Errorf("got %s; want it not to deny the loss", page)
			}
			w.stop()
		}
		lines, err := os.ReadFile(filepath.Join(dir, "departures"))
		if got := bytes.Count(lines, []byte("\n")); got != 1 {
			t.Errorf("after two starts: got %d departures and %v; want 1", got, err)
		}
	})
}

// writeWeek writes the history of a week in which each minute has a change of a znode, and an outage.
func writeWeek(b *testing.B, dir string, began time.Time) {
	noError(b, persistence.WriteArchiveSnapshot(dir, 0, func(out io.Writer) (znode.Zxid, error) {
		return 0, datatree.New().Write(out)
	}))
	log, err := persistence.NewLog(dir, 0, 1)
	noError(b, err)
	paths := []znode.Path{"/hbase", "/hbase/hbaseid", "/hbase/rs", "/hbase/busy"}
	for n := range int(week / time.Minute) {
		txn := &datatree.Txn{Session: 1, Request: 1, Zxid: znode.Zxid(n + 1), Time: began.UnixMilli() + 60_000*int64(n)}
		if n < len(paths) {
			txn.Add(record.Change{Kind: record.ZnodeCreated, Path: paths[n], ACL: znode.OpenACL}, 1)
		} else {
			txn.Add(record.Change{Kind: record.DataSet, Path: "/hbase/busy", Data: make([]byte, 100)}, int32(n))
		}
		noError(b, log.Write(txn.Append(nil)))
	}
	noError(b, log.Close())
	book := incident.NewFindingLog(incident.LogOptions{Dir: dir, Age: week, Size: history.FindingsSize(1e9)})
	words := "some words "
	for n := range 10_000 {
		x := incident.Evaluation{Cluster: "/hbase", At: began.Add(time.Duration(n+1) * time.Minute)}
		x.State, x.Expires = "critical", x.At.Add(time.Minute)
		x.Details = fmt.Appendf(nil, `{"verdict":{"advice":%q}}`, strings.Repeat(words, 30))
		x.Found = []doctor.Anomaly{{
			Rule: "A5", Severity: doctor.Critical, Subject: fmt.Sprint(n), Since: x.At,
			Summary: "1 region of table orders is offline",
			Message: strings.Repeat(words, 15), Advice: strings.Repeat(words, 20),
		}}
		book.Record(x)
		x.At, x.State, x.Found, x.Resolved = x.At.Add(30*time.Second), "healthy", nil, x.Found
		book.Record(x)
		if n%1000 == 999 {
			book.Read(time.Now(), time.Now()) // which writes first
		}
	}
}

// BenchmarkWeek asks for the report on a week with 10,000 findings. Each request reads the files.
func BenchmarkWeek(b *testing.B) {
	files := replay.Options{Dir: b.TempDir()}
	writeWeek(b, files.Dir, time.Now().Add(-week))
	quorum, err := replay.New(files)
	noError(b, err)
	site := New(b.Context(), Options{Monitor: monitor.New(monitor.Options{Quorum: quorum, Past: quorum}), Past: files})
	defer site.Close()
	for name, path := range map[string]string{"api": "/v1/clusters/hbase/incident", "page": "/incident"} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				visitor{site}.shows(b, path+"?at="+ago(time.Minute)+"&since="+ago(week), "10,000 outages")
			}
		})
	}
}
