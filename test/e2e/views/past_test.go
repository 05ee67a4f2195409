package views

import (
	"context"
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

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/cli"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/replay"
	"github.com/hquorum/hquorum/internal/testkit/poll"
)

// answer is the recorded output of a command.
type answer struct {
	when     string
	command  []string
	zxid     int64
	response any
}

// expectRecordedAnswers fails unless the history reproduces each answer that recordAnswers has recorded.
func (d *day) expectRecordedAnswers() {
	for _, a := range d.answers {
		response := d.ask(slices.Concat(a.command, d.pastFlags, []string{"--at", fmt.Sprintf("0x%x", a.zxid)})...)
		if !reflect.DeepEqual(response, a.response) {
			d.t.Errorf("%s: %v\nnow  %v\nthen %v", a.when, a.command, response, a.response)
		}
	}
}

// expectHistoryExplains fails unless the history explains why these servers left between from and to.
func (d *day) expectHistoryExplains(from, to time.Time, master string, left map[string]hbasemodel.Cause) {
	d.t.Helper()
	at := to.Format(time.RFC3339Nano)
	var dead struct{ Rows []*hbasemodel.Leaver }
	d.read(&dead, append(slices.Clone(d.pastFlags), "rs", "--dead", "--at", at)...)
	got := map[string]hbasemodel.Cause{}
	for _, row := range dead.Rows {
		got[row.Name] = row.Cause
	}
	if !reflect.DeepEqual(got, left) {
		d.t.Errorf("left: %v, want %v", got, left)
	}
	var found struct{ Rows, Pending []doctor.Anomaly }
	d.read(&found, append(slices.Clone(d.pastFlags), "doctor", "--at", at)...)
	noBackup := func(a doctor.Anomaly) bool { return a.Rule == "M9" && a.Subject == master }
	if !slices.ContainsFunc(slices.Concat(found.Rows, found.Pending), noBackup) {
		d.t.Errorf("got the findings %v; want M9 for %s", found, master)
	}
	var difference apitypes.Difference
	d.read(&difference,
		append(slices.Clone(d.pastFlags), "diff", "--from", from.Format(time.RFC3339Nano), "--to", at)...)
	kinds := map[hbasemodel.EventKind]bool{}
	for _, e := range difference.Rows {
		kinds[e.Kind] = true
	}
	if !kinds[hbasemodel.MasterElected] || !kinds[hbasemodel.RegionServerOffline] || !kinds[hbasemodel.TableState] {
		d.t.Errorf("different: %v", kinds)
	}
	var history apitypes.History
	d.read(&history, append(slices.Clone(d.pastFlags), "history", "/hbase/master", "--at", at)...)
	if !slices.ContainsFunc(history.Rows, func(c *apitypes.Change) bool {
		return c.Kind == hbasemodel.ZnodeDeleted && c.Server == master && c.Cause == hbasemodel.CauseExpired
	}) {
		for _, c := range history.Rows {
			d.t.Errorf("/hbase/master: %+v", c)
		}
	}
}

// recordAnswers records the quorum's current answers. It starts over if the cluster changes meanwhile.
func (d *day) recordAnswers(when string) {
	d.t.Helper()
	for {
		zxid, seen := d.lastZxid(), []answer(nil)
		for _, command := range [][]string{
			{"masters"}, {"rs"}, {"meta"}, {"tables"}, {"namespaces"}, {"replication"},
			{"switches"}, {"procedures"}, {"doctor"},
		} {
			seen = append(seen, answer{when, command, zxid, d.ask(slices.Concat(command, d.presentFlags)...)})
		}
		if d.lastZxid() == zxid {
			d.answers = append(d.answers, seen...)
			return
		}
	}
}

// lastZxid returns the zxid of the cluster's last transaction.
func (d *day) lastZxid() int64 {
	d.t.Helper()
	var at struct {
		Observed hbasemodel.Observed `json:"observed"`
	}
	d.read(&at, append([]string{"replication"}, d.presentFlags...)...) // unlike most commands, it reads the queues, too
	return at.Observed.Zxid
}

// ask returns a command's answer without the fields that depend on when it was asked.
func (d *day) ask(args ...string) any {
	d.t.Helper()
	if args[0] == "doctor" {
		return d.findings(args)
	}
	var response any
	d.read(&response, args...)
	return withoutTimes(response)
}

// findings returns the doctor's findings, including pending ones, which have not lasted long enough to
// be reported. A command that has just connected cannot know how long they have lasted.
func (d *day) findings(args []string) any {
	d.t.Helper()
	var found struct{ Rows, Pending []doctor.Anomaly }
	d.read(&found, args...)
	all := []string{}
	for _, a := range slices.Concat(found.Rows, found.Pending) {
		// The files do not record how long a client was silent, and a new connection does not know who has left.
		// Only the server sees that this test's commands may open more sessions a minute than B3 allows, and who
		// looks for the peer's parent znode (Z1). Its history has those findings, but a client never gets them.
		// Nor do this test's commands call a master that is still starting (A1), as the server does.
		unseen := slices.Contains([]string{"R6", "R13", "M9", "Z1", "A1"}, a.Rule)
		if !unseen && a.Subject != "openings from 127.0.0.1" {
			all = append(all, a.Rule+" "+a.Subject)
		}
	}
	slices.Sort(all)
	return all
}

// withoutTimes removes from an answer the time at which it was given, the terms, which ZooKeeper does not have, and the
// time since which a table or hbase:meta has been in its state, which a command that has just connected cannot know.
func withoutTimes(response any) any {
	switch told := response.(type) {
	case map[string]any:
		if told["state"] != nil {
			delete(told, "since")
		}
		for name, value := range told {
			if name == "observed" || name == "state" || name == "terms" {
				delete(told, name)
			} else {
				withoutTimes(value)
			}
		}
	case []any:
		for _, value := range told {
			withoutTimes(value)
		}
	}
	return response
}

// read runs a command, and decodes its answer.
func (d *day) read(answer any, args ...string) {
	d.t.Helper()
	out, err := d.run(append(args, "-o", "json")...)
	if err == nil || errors.As(err, new(cli.ExitCode)) || args[0] == "procedures" { // HBase 2.6 reports none
		err = json.Unmarshal([]byte(out), answer)
	}
	if err != nil {
		d.t.Fatalf("hquorum %v = %q, %v; want JSON", args, out, err)
	}
}

// run runs a command in this process, and returns its output.
func (d *day) run(args ...string) (string, error) {
	root := cli.Command("")
	var out strings.Builder
	root.SetOut(&out)
	root.SetErr(io.Discard)
	root.SetArgs(args)
	err := root.ExecuteContext(d.t.Context())
	return out.String(), err
}

// expectAllDecodes fails unless everything that HBase has written decodes. It replays the member's history, because a
// client would miss short-lived values.
func (d *day) expectAllDecodes() {
	d.flushHistory()
	history, err := replay.New(replay.Options{
		Dir: filepath.Join(d.member.DataDir(), "history"), Roots: []string{parent},
	})
	d.must(err)
	sink := &decoder{Sink: hbasemodel.New(hbasemodel.Options{}), t: d.t, empty: map[string]bool{}}
	ctx, cancel := context.WithCancel(d.t.Context())
	ended := make(chan error, 1)
	go func() { ended <- history.Follow(ctx, sink) }()
	defer cancel()
	poll.Until(d.t, waitLimit, "the end of the history", history.ReachedPoint)
	cancel()
	err = <-ended
	if !errors.Is(err, context.Canceled) || !sink.sawDropped || len(sink.empty) > 0 {
		d.t.Errorf("the replay ended with %v, saw the dropped table: %v, and left empty: %v; want %v, true and none",
			err, sink.sawDropped, sink.empty, context.Canceled)
	}
}

// decoder is a sink that decodes every value.
type decoder struct {
	hbasemodel.Sink
	t          *testing.T
	empty      map[string]bool // znodes of tables and namespaces, which HBase creates first and then writes
	sawDropped bool            // shows that the replay includes znodes that are long gone
}

func (d *decoder) Put(n hbasemodel.Znode) {
	delete(d.empty, n.Path)
	d.sawDropped = d.sawDropped || n.Path == parent+"/table/made"
	switch v := znodes.Decode(strings.TrimPrefix(n.Path, parent+"/"), n.Data); {
	case n.Path == parent, v.Err == nil && v.Kind != znodes.KindUnknown:
	case n.Stat.Version == 0 && len(n.Data) == 0 &&
		(v.Kind == znodes.KindTable || v.Kind == znodes.KindNamespace):
		d.empty[n.Path] = true
	default:
		d.t.Errorf("version %d of %s decodes as %s, %v; want a known kind", n.Stat.Version, n.Path, v.Kind, v.Err)
	}
}

func (d *decoder) Delete(path string, _ int64) { delete(d.empty, path) }
