package past

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/doctor"
	"github.com/hquorum/hquorum/internal/cli"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/lookout"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestHBase runs through a day in the life of an HBase at high speed. Then it asks ZooKeeper's
// files, or hquorum, about each moment. The answers must be those that the quorum gave at the time.
func TestHBase(t *testing.T) {
	suite.In(t, suite.Views)
	for _, row := range []struct {
		hbase     peer.HBaseVersion
		zookeeper string // empty: hquorum
	}{{peer.HBase26, peer.ZooKeeperVersion}, {peer.HBase22, peer.OldZooKeeper}, {peer.HBase26, ""}} {
		t.Run(fmt.Sprintf("HBase %s on %s", row.hbase, cmp.Or(row.zookeeper, "hquorum")), func(t *testing.T) {
			t.Setenv("HQUORUM_HBASE_CHECKS", "false") // the history has only znodes
			d := &day{T: t}
			if row.zookeeper == "" {
				d.onHquorum()
			} else {
				d.onZooKeeper(row.zookeeper)
			}
			d.live(row.hbase)
		})
	}
}

const patience = 90 * time.Second

// day is an HBase on its quorum, and the answers recorded so far.
type day struct {
	*testing.T
	quorum  peer.Quorum
	present []string // the flags that ask about the present
	past    []string // the flags that ask about the past
	hbase   *peer.HBase
	client  *peer.Driver
	seen    []answer
}

// answer is the recorded output of a command.
type answer struct {
	when    string
	command []string
	zxid    int64
	told    any
}

func (d *day) onZooKeeper(version string) {
	zookeeper, err := peer.StartZooKeeper(d.Context(), peer.ZooKeeperOptions{Version: strings.TrimPrefix(version, peer.ZooKeeperVersion), TickTime: 500 * time.Millisecond})
	if err != nil {
		d.Fatal(err)
	}
	peer.Own(d.T, zookeeper)
	d.quorum, d.present, d.past = zookeeper, []string{"--zk", zookeeper.Addr()}, []string{"--zk-data", filepath.Join(zookeeper.Dir, "data")}
}

func (d *day) onHquorum() {
	hquorum, err := peer.StartHquorum(d.Context(), peer.HquorumOptions{Admin: true, Args: []string{"--4lw-whitelist", "*"}}) // so that it tells --zk of sessions
	if err != nil {
		d.Fatal(err)
	}
	peer.Own(d.T, hquorum)
	d.quorum, d.present, d.past = hquorum, []string{"--zk", hquorum.Addr()}, []string{"--admin", "http://" + hquorum.AdminAddr()}
}

// start starts an HBase with two masters.
func (d *day) start(version peer.HBaseVersion, regionServers int) {
	var err error
	d.hbase, err = peer.StartHBase(d.Context(), peer.HBaseOptions{
		Version: version, Quorum: d.quorum.Addr(), Masters: 2, RegionServers: regionServers, SessionTimeout: 6 * time.Second, Dir: peer.Folder(d.T),
	})
	if err != nil {
		d.Fatal(err)
	}
	peer.EndWith(d.T, d.hbase.KillAll)
	if d.client, err = d.hbase.Driver(d.Context()); err != nil {
		d.Fatal(err)
	}
}

func (d *day) live(version peer.HBaseVersion) {
	d.start(version, 2)
	begun := time.Now()
	status := d.status()
	backup, master, server := status.Backups[0], status.Active, status.RegionServers[0]
	d.look("in the morning")
	d.must(errors.Join(d.client.Create(d.Context(), "orders", "cf"), d.client.Disable(d.Context(), "orders")))
	d.look("a table was disabled")
	byHand := peer.Client(d.T, d.quorum.Addr(), 10*time.Second)
	d.must(byHand.Delete("/hbase/backup-masters/"+backup, -1))
	d.look("a znode was deleted by hand")
	d.kill(server, func(s peer.Status) bool { return len(s.RegionServers) == 1 })
	d.look("a region server died")
	d.failOver(master, backup)
	d.look("the master died")
	evening := time.Now()
	d.must(d.hbase.KillAll())

	for _, a := range d.seen {
		told := d.ask(slices.Concat(a.command, d.past, []string{"--at", fmt.Sprintf("0x%x", a.zxid)})...)
		if !reflect.DeepEqual(told, a.told) {
			d.Errorf("%s: %v\nnow  %v\nthen %v", a.when, a.command, told, a.told)
		}
	}
	d.explained(begun, evening, master, map[string]hbasemodel.Cause{server: hbasemodel.CauseExpired, master: hbasemodel.CauseExpired, backup: hbasemodel.CauseDeleted})
}

// explained fails unless the history explains why these servers left between from and to.
func (d *day) explained(from, to time.Time, master string, left map[string]hbasemodel.Cause) {
	d.Helper()
	at := to.Format(time.RFC3339Nano)
	var dead struct{ Rows []*hbasemodel.Leaver }
	d.read(&dead, append(slices.Clone(d.past), "rs", "--dead", "--at", at)...)
	got := map[string]hbasemodel.Cause{}
	for _, row := range dead.Rows {
		got[row.Name] = row.Cause
	}
	if !reflect.DeepEqual(got, left) {
		d.Errorf("left: %v, want %v", got, left)
	}
	var difference lookout.Difference
	d.read(&difference, append(slices.Clone(d.past), "diff", "--from", from.Format(time.RFC3339Nano), "--to", at)...)
	kinds := map[hbasemodel.EventKind]bool{}
	for _, e := range difference.Rows {
		kinds[e.Kind] = true
	}
	if !kinds[hbasemodel.MasterElected] || !kinds[hbasemodel.RegionServerOffline] || !kinds[hbasemodel.TableState] {
		d.Errorf("different: %v", kinds)
	}
	var history lookout.History
	d.read(&history, append(slices.Clone(d.past), "history", "/hbase/master", "--at", at)...)
	if !slices.ContainsFunc(history.Rows, func(c *lookout.Change) bool {
		return c.Kind == hbasemodel.ZnodeDeleted && c.Server == master && c.Cause == hbasemodel.CauseExpired
	}) {
		for _, c := range history.Rows {
			d.Errorf("/hbase/master: %+v", c)
		}
	}
}

func (d *day) must(err error) {
	d.Helper()
	if err != nil {
		d.Fatal(err)
	}
}

func (d *day) status() peer.Status {
	d.Helper()
	status, err := d.client.Status(d.Context())
	d.must(err)
	return status
}

// kill sends SIGKILL to a server, and waits until HBase has dealt with its death.
func (d *day) kill(name string, dealt func(peer.Status) bool) {
	d.Helper()
	server, err := d.hbase.ByName(name)
	d.must(err)
	d.must(server.Kill())
	d.must(d.hbase.AwaitStatus(d.Context(), patience, name+" to be missed", dealt))
}

// failOver kills the active master, and waits until the backup has taken over.
func (d *day) failOver(master, backup string) {
	d.Helper()
	d.must(d.hbase.AwaitRecovery(d.Context(), patience))
	d.kill(master, func(s peer.Status) bool { return s.Active == backup })
}

// look records the quorum's current answers. It starts over if the cluster changes meanwhile.
func (d *day) look(when string) {
	d.Helper()
	for {
		zxid, seen := d.last(), []answer(nil)
		for _, command := range [][]string{
			{"masters"}, {"rs"}, {"meta"}, {"tables"}, {"namespaces"}, {"replication"}, {"switches"}, {"procedures"}, {"doctor"},
		} {
			seen = append(seen, answer{when, command, zxid, d.ask(slices.Concat(command, d.present)...)})
		}
		if d.last() == zxid {
			d.seen = append(d.seen, seen...)
			return
		}
	}
}

// last returns the zxid of the cluster's last transaction.
func (d *day) last() int64 {
	d.Helper()
	var at struct {
		Observed hbasemodel.Observed `json:"observed"`
	}
	d.read(&at, append([]string{"masters"}, d.present...)...)
	return at.Observed.Zxid
}

// ask returns a command's answer without the fields that depend on when it was asked.
func (d *day) ask(args ...string) any {
	d.Helper()
	if args[0] == "doctor" {
		return d.wrong(args)
	}
	var told any
	d.read(&told, args...)
	return timeless(told)
}

// wrong returns the doctor's findings, including pending ones, which have not lasted long enough to
// be reported. A command that has just connected cannot know how long they have lasted.
func (d *day) wrong(args []string) any {
	d.Helper()
	var found struct{ Rows, Pending []doctor.Anomaly }
	d.read(&found, args...)
	all := []string{}
	for _, a := range slices.Concat(found.Rows, found.Pending) {
		// The files do not record how long a client was silent, and a new connection does not know who has left.
		// Only the server sees that this test's commands may open more sessions a minute than B3 allows.
		if a.Rule != "R6" && a.Rule != "R13" && a.Subject != "openings from 127.0.0.1" {
			all = append(all, a.Rule+" "+a.Subject)
		}
	}
	slices.Sort(all)
	return all
}

// timeless removes from an answer the time at which it was given, the terms, which ZooKeeper does not have, and the
// time since which a table or hbase:meta has been in its state, which a command that has just connected cannot know.
func timeless(told any) any {
	switch told := told.(type) {
	case map[string]any:
		if told["state"] != nil {
			delete(told, "since")
		}
		for name, value := range told {
			if name == "observed" || name == "state" || name == "terms" {
				delete(told, name)
			} else {
				timeless(value)
			}
		}
	case []any:
		for _, value := range told {
			timeless(value)
		}
	}
	return told
}

// read runs a command in this process, and decodes its answer.
func (d *day) read(answer any, args ...string) {
	d.Helper()
	root := cli.Command("")
	var out bytes.Buffer
	root.SetOut(&out)
	root.SetErr(io.Discard)
	root.SetArgs(append(args, "-o", "json"))
	if err := root.ExecuteContext(d.Context()); err != nil && !errors.As(err, new(cli.ExitCode)) {
		d.Fatalf("hquorum %v: %v", args, err)
	}
	if err := json.Unmarshal(out.Bytes(), answer); err != nil {
		d.Fatalf("hquorum %v: %v: %s", args, err, out.String())
	}
}
