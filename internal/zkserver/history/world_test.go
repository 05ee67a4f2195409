package history_test

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/replay"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zkserver/history"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/replica/replicatest"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

const (
	day  = 24 * time.Hour
	week = 7 * day
)

// world is an HBase on a server that keeps a history, on the simulated clock.
type world struct {
	*testing.T
	o       history.Options
	tree    *replica.Replica
	keeper  *history.Recorder
	stepper history.Stepper
	model   *hbasemodel.Model           // the model of a member that never restarts
	servers map[string]record.Ephemeral // the region servers, by host
	session znode.SessionID             // the last one
	jump    znode.Zxid                  // is added to the next zxid
}

func inWorld(t *testing.T, age time.Duration, size int64, test func(*world)) {
	t.Helper()
	if disk.InMemory("/dev/shm") { // a year has thousands of snapshots, and each is synced
		t.Setenv("TMPDIR", "/dev/shm")
	}
	synctest.Test(t, func(t *testing.T) {
		w := &world{T: t, servers: map[string]record.Ephemeral{}}
		w.o = history.Options{Dir: t.TempDir(), Age: age, Size: size}
		w.o.Count = func() history.Counts { return history.Counts{} }
		w.model = hbasemodel.New(hbasemodel.Options{Parents: []string{"/hbase"}, KeepDepartures: week})
		w.model.Ready(0, time.Now())
		w.tree = replica.New(zerolog.Nop(), replica.Hooks{
			Applied:  func(zxid znode.Zxid, t *record.Txn, numbers []int32) { w.keeper.Applied(zxid, t, numbers) },
			Departed: func(s record.Ephemeral, d *record.Departure) { w.keeper.Departed(s, d) },
		})
		st := memstore.NewServer(memstore.Options{}).Open("", nil)
		replicatest.Create(t, st)
		w.must(replicatest.Load(t.Context(), w.tree, st))
		w.start()
		w.createCluster()
		test(w)
		w.must(w.stepper.Stop(true))
	})
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) start() {
	w.keeper = history.New(w.o)
	w.keeper.Begin(w.tree)
	var err error
	w.stepper, err = w.keeper.Start(w.Context())
	w.must(err)
}

// pass lets time pass, with one round of the Recorder at its end.
func (w *world) pass(d time.Duration) {
	time.Sleep(d - time.Second)
	w.must(w.stepper.Step(w.Context()))
}

func (w *world) commit(session znode.SessionID, changes ...record.Change) {
	txn := record.Txn{Session: session, Time: time.Now().UnixMilli(), Changes: changes}
	head := record.Head{Zxid: w.tree.Zxid() + 1 + w.jump}
	next := &record.Record{Head: head, Before: w.tree.Zxid(), Txns: []record.Txn{txn}}
	w.must(w.tree.Apply(store.Change{}, next, nil))
	w.jump = 0
}

// create creates a znode, which is ephemeral unless owner is 0.
func (w *world) create(p znode.Path, data []byte, owner znode.SessionID) record.Ephemeral {
	n := record.Node{Data: data, ACL: znode.OpenACL, Owner: znode.Owner(owner), Ctime: time.Now().UnixMilli()}
	w.commit(owner, record.Change{Kind: record.ZnodeCreated, Path: p, Data: data, ACL: n.ACL, Owner: n.Owner})
	n.Mtime = n.Ctime
	w.model.Put(replay.Znode(p, &datatree.Node{Node: n}, 0))
	return record.EphemeralOf(p, n)
}

func (w *world) connect() znode.SessionID {
	w.session++
	session := &record.Session{Timeout: 90_000, Client: record.Client{Address: "10.0.0.1:1"}}
	w.commit(w.session, record.Change{Kind: record.SessionSet, ID: w.session, Session: session})
	return w.session
}

// createCluster creates an HBase with a master, and the region server that has hbase:meta.
func (w *world) createCluster() {
	for _, p := range []znode.Path{"/other", "/hbase", "/hbase/hbaseid", "/hbase/rs", "/hbase/backup-masters"} {
		w.create(p, nil, 0)
	}
	master := payload.ServerName{Host: "m1", Port: 16000, StartCode: time.Now().UnixMilli()}
	w.create("/hbase/running", payload.Encode("master:16000", payload.NewClusterUp(time.Now())), 0)
	w.create("/hbase/master", payload.Encode("master:16000", payload.Master{Server: master}), w.connect())
	meta := payload.MetaRegionServer{Server: w.join("meta"), State: payload.RegionOpen}
	w.create("/hbase/meta-region-server", payload.Encode("master:16000", meta), 0)
}

func (w *world) join(host string) payload.ServerName {
	name := payload.ServerName{Host: host, Port: 16020, StartCode: time.Now().UnixMilli()}
	data := payload.Encode("regionserver:16020", payload.RegionServerInfo{InfoPort: 16030})
	w.servers[host] = w.create(znode.Path("/hbase/rs/"+name.String()), data, w.connect())
	return name
}

func (w *world) leave(host string, cause record.Cause) {
	s, now := w.servers[host], time.Now()
	delete(w.servers, host)
	why := &record.Departure{Cause: cause, Left: now.UnixMilli(), Timeout: 90_000}
	w.commit(s.Session, s.About(record.Change{Kind: record.DepartureSet, Departure: why}),
		record.Change{Kind: record.ZnodeDeleted, Path: s.Path}, record.Change{Kind: record.SessionEnded, ID: s.Session})
	w.model.Departed(hbasemodel.Departure{
		Path: string(s.Path), Session: hbasemodel.SessionID(s.Session), Since: time.UnixMilli(s.Since), Left: now,
		Cause: hbasemodel.Cause(cause.String()),
	})
	w.model.Delete(string(s.Path), int64(w.tree.Zxid()))
}

func (w *world) write(data []byte) {
	w.commit(1, record.Change{Kind: record.DataSet, Path: "/other", Data: data})
}

// secret writes data and overwrites them. It returns the data, which name the time.
func (w *world) secret() []byte {
	data := fmt.Appendf(nil, "password of %d", time.Now().Unix())
	w.write(data)
	w.write(nil)
	return data
}

// files returns the content of all files.
func (w *world) files() (all []byte) {
	w.must(fs.WalkDir(os.DirFS(w.o.Dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		content, err := os.ReadFile(filepath.Join(w.o.Dir, name))
		all = append(all, content...)
		return err
	}))
	return all
}

func (w *world) keeps(data []byte) bool { return bytes.Contains(w.files(), data) }

// report returns the incident of a period that has just ended.
func (w *world) report(last time.Duration) *apitypes.Incident {
	w.Helper()
	end := time.Now()
	w.pass(time.Second)
	q, err := replay.New(replay.Options{
		Dir: w.o.Dir, At: replay.Point{Time: end}, Since: end.Add(-last), Kind: "hquorum",
	})
	w.must(err)
	l := monitor.New(monitor.Options{Quorum: q, Past: q, Events: replay.Events})
	ctx, stop := context.WithCancel(w.Context())
	defer synctest.Wait()
	defer stop()
	go func() { _ = l.Run(ctx) }()
	synctest.Wait()
	if state := l.State(); state.Phase != monitor.Watching {
		w.Fatalf("the view of %v is %+v; want it to be loaded", end, state)
	}
	i, err := l.Incident(ctx, "/hbase", end.Add(-last))
	w.must(err)
	return i
}

// effort returns the work for a report of the last hour, as a number of allocations.
func (w *world) effort() float64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	w.report(time.Hour)
	runtime.ReadMemStats(&after)
	return float64(after.Mallocs - before.Mallocs)
}

// lost returns how many region servers have left according to a report.
func lost(i *apitypes.Incident) (count int) {
	for _, row := range i.Rows {
		if row.Kind == hbasemodel.RegionServerOffline {
			count++
		}
	}
	return count
}
