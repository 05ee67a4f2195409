package replay

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkserver/history"
	"github.com/hquorum/hquorum/shim/znode"
)

// historyWithGap writes a history with one transaction per second, up to the fifth. The server is then down, and
// restarts on a tree that others have brought to the tenth.
func historyWithGap(t *testing.T) (dir string) {
	t.Helper()
	dir = t.TempDir()
	tree := datatree.New()
	nothing := func(zxid znode.Zxid, at int) *datatree.Txn {
		return &datatree.Txn{Zxid: zxid, Time: second(at).UnixMilli()}
	}
	write := func(first znode.Zxid, all ...*datatree.Txn) {
		t.Helper()
		must(t, persistence.WriteArchiveSnapshot(dir, first, func(out io.Writer) (znode.Zxid, error) {
			return tree.Zxid, tree.Write(out)
		}))
		log, err := persistence.NewLog(dir, 0, first)
		must(t, err)
		for _, txn := range all {
			must(t, log.Write(txn.Append(nil)))
			if txn.Zxid > tree.Zxid {
				tree.Apply(txn)
			}
		}
		must(t, log.Close())
	}
	write(0, created(1, 1), created(2, 2), created(3, 3), created(4, 4), created(5, 5), nothing(5, 60))
	for zxid := range znode.Zxid(5) {
		tree.Apply(created(6+zxid, 65))
	}
	write(10, nothing(10, 70), created(11, 71), created(12, 72))
	return dir
}

// A server's history lacks the changes that others made while it was down, and has everything else.
func TestHistoryLacksOnlyTheChangesDuringAnOutage(t *testing.T) {
	dir := historyWithGap(t)
	for at, want := range map[Point]znode.Zxid{
		{}: 12, {Zxid: 3}: 3, {Zxid: 11}: 11,
		{Time: second(3)}: 3, {Time: second(30)}: 5, {Time: second(60)}: 5, {Time: second(65)}: 0,
		{Time: second(70)}: 10, {Time: second(71)}: 11,
	} {
		tree, _, err := Tree(t.Context(), Options{Dir: dir, At: at})
		if want == 0 && errors.Is(err, ErrNotRecorded) {
			continue
		}
		if err != nil || tree.Zxid != want {
			t.Errorf("%+v: got error %v; want the tree at zxid %v", at, err, want)
		}
	}
	q, err := New(Options{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	q.end, q.last = second(72), 12
	var made []string
	if _, err := q.Changes(t.Context(), sourceapi.ChangeFilter{Path: "/", Below: true, Since: began},
		func(c sourceapi.Change) { made = append(made, c.After.Path) }); err != nil {
		t.Fatal(err)
	}
	if want := []string{"/1", "/2", "/3", "/4", "/5", "/11", "/12"}; !slices.Equal(made, want) {
		t.Errorf("the history has %q, want %q", made, want)
	}
}

// runs writes the file that lists hquorum's runs into a history that away has made.
func runs(t *testing.T, dir string, all ...history.Run) {
	t.Helper()
	var text strings.Builder
	for _, r := range all {
		fmt.Fprintf(&text, "%d %d %s\n", r.Since.UnixMilli(), r.Until.UnixMilli(), r.End)
	}
	must(t, os.WriteFile(filepath.Join(dir, "runs"), []byte(text.String()), 0o600))
}

// A query for a time that was not recorded fails with the reason. It does not return the state of another time.
func TestUnrecordedTimeFailsWithTheReason(t *testing.T) {
	for end, why := range map[history.End]string{
		history.Failed: "could no longer be written", history.Running: "crashed, or", history.Stopped: "",
	} {
		dir := historyWithGap(t)
		runs(t, dir, history.Run{Since: second(0), Until: second(62), End: history.Stopped},
			history.Run{Since: second(70), Until: second(80), End: end})
		for at, known := range map[int]bool{5: true, 61: true, 65: false, 71: true, 80: true, 81: why == ""} {
			_, _, err := Tree(t.Context(), Options{Dir: dir, At: Point{Time: second(at)}})
			switch {
			case known:
				must(t, err)
			case !errors.Is(err, ErrNotRecorded):
				t.Errorf("%s, second %d: %v", end, at, err)
			case at == 81 && !strings.Contains(err.Error(), why):
				t.Errorf("%s, second %d: %v, want %q", end, at, err, why)
			}
		}
	}
	inAnHour := Options{Dir: historyWithGap(t), At: Point{Time: time.Now().Add(time.Hour)}}
	if _, _, err := Tree(t.Context(), inAnHour); !errors.Is(err, ErrFuture) {
		t.Errorf("in an hour: %v", err)
	}
}

// outageSink is a sink that collects outages, and stops at the point in time.
type outageSink struct {
	stopAtPoint
	all []hbasemodel.Outage
}

func (o *outageSink) Outage(outage hbasemodel.Outage) { o.all = append(o.all, outage) }

// A replay reports the outages that began before the point in time, in order, and no later ones.
func TestReplayReportsTheOutagesBeforeThePoint(t *testing.T) {
	dir := historyWithGap(t)
	runs(t, dir, history.Run{Since: second(0), Until: second(2), End: history.Running},
		history.Run{Since: second(4), Until: second(62), End: history.Failed},
		history.Run{Since: second(70), Until: second(80), End: history.Stopped})
	for at, want := range map[int][]hbasemodel.Outage{
		2: nil, 3: {{From: second(2), Until: second(4)}}, 5: {{From: second(2), Until: second(4)}},
		80: {{From: second(2), Until: second(4)}, {From: second(62), Until: second(70), Unwritten: true}},
	} {
		q, err := New(Options{Dir: dir, At: Point{Time: second(at)}})
		must(t, err)
		ctx, stop := context.WithCancel(t.Context())
		sink := &outageSink{stopAtPoint: stopAtPoint{&sourcetest.Mirror{}, q, stop}}
		if err := q.Follow(ctx, sink); !q.ReachedPoint() {
			t.Fatal(err)
		}
		if fmt.Sprint(sink.all) != fmt.Sprint(want) {
			t.Errorf("second %d: %v, want %v", at, sink.all, want)
		}
	}
}

// departureSink is a sink that collects departures, and stops at the point in time.
type departureSink struct {
	stopAtPoint
	all []hbasemodel.Departure
}

func (l *departureSink) Departed(d hbasemodel.Departure) { l.all = append(l.all, d) }

// Departures from before the replayed period are reported with the details that hquorum recorded.
func TestEarlierDeparturesKeepTheirDetails(t *testing.T) {
	dir := historyWithGap(t)
	// Purge the beginning of the history.
	must(t, os.Rename(filepath.Join(dir, "version-2", "snapshot.0"), filepath.Join(dir, "gone")))
	must(t, os.Remove(filepath.Join(dir, "version-2", "log.0")))
	why := record.Departure{
		Cause: record.CauseExpired, Left: second(30).UnixMilli(), Heard: second(20).UnixMilli(),
		Connection: record.ConnectionEnded,
	}
	line, err := json.Marshal(struct {
		record.Ephemeral
		Departure []byte
	}{record.Ephemeral{Session: 7, Since: second(3).UnixMilli(), Path: "/hbase/rs/a,1,2"}, why.Append(nil)})
	must(t, err)
	must(t, os.WriteFile(filepath.Join(dir, "departures"), append(line, '\n'), 0o600))
	q, err := New(Options{Dir: dir, Roots: []string{"/hbase"}})
	must(t, err)
	ctx, stop := context.WithCancel(t.Context())
	sink := &departureSink{stopAtPoint: stopAtPoint{&sourcetest.Mirror{}, q, stop}}
	if err := q.Follow(ctx, sink); !q.ReachedPoint() {
		t.Fatal(err)
	}
	if len(sink.all) != 1 || sink.all[0].Connection != hbasemodel.ConnectionEnded ||
		!sink.all[0].Heard.Equal(second(20)) || sink.all[0].Session != 7 {
		t.Errorf("got %+v; want only session 7, last heard at second 20, with its connection ended", sink.all)
	}
}

// Changes are complete only from the end of a gap on, unless an outage explains the gap. The state during an
// outage is unknown, whatever the log says.
func TestChangesAreCompleteOnlyAfterAnUnexplainedGap(t *testing.T) {
	for name, c := range map[string]struct {
		runs  []history.Run
		since time.Time
	}{
		"nobody tells": {nil, second(70)},
		"an outage": {[]history.Run{
			{Since: second(0), Until: second(20), End: history.Failed},
			{Since: second(70), Until: second(80), End: history.Stopped},
		}, second(1)},
	} {
		dir := historyWithGap(t)
		if c.runs != nil {
			runs(t, dir, c.runs...)
			_, _, err := Tree(t.Context(), Options{Dir: dir, At: Point{Time: second(30)}})
			if !errors.Is(err, ErrNotRecorded) {
				t.Errorf("%s: in the hole: %v", name, err)
			}
		}
		q, err := New(Options{Dir: dir})
		must(t, err)
		q.end, q.last = second(72), 12
		all := sourceapi.ChangeFilter{Path: "/", Below: true, Since: began}
		since, err := q.Changes(t.Context(), all, func(sourceapi.Change) {})
		if err != nil || !since.Equal(c.since) {
			t.Errorf("%s: since %v, %v, want %v", name, since, err, c.since)
		}
	}
}

// threeRuns returns the history of a server that started after the transactions 10, 20 and 30. There is one
// transaction per second.
func threeRuns(t *testing.T) (dir string) {
	t.Helper()
	dir = t.TempDir()
	tree := datatree.New()
	for zxid := range znode.Zxid(10) {
		tree.Apply(created(1+zxid, int(1+zxid)))
	}
	for _, first := range []znode.Zxid{10, 20, 30} {
		must(t, persistence.WriteArchiveSnapshot(dir, first, func(out io.Writer) (znode.Zxid, error) {
			return tree.Zxid, tree.Write(out)
		}))
		log, err := persistence.NewLog(dir, 0, first)
		must(t, err)
		must(t, log.Write((&datatree.Txn{Zxid: first, Time: second(int(first)).UnixMilli()}).Append(nil)))
		for zxid := first + 1; zxid <= first+10; zxid++ {
			must(t, log.Write(created(zxid, int(zxid)).Append(nil)))
			tree.Apply(created(zxid, int(zxid)))
		}
		must(t, log.Close())
	}
	return dir
}

// The last run can be read, whatever a power failure did to the files of earlier runs.
func TestAfterPowerCuts(t *testing.T) {
	for how, damage := range map[string]func([]byte) []byte{
		"empty":      func([]byte) []byte { return nil },
		"zeros":      func(b []byte) []byte { return make([]byte, len(b)) },
		"no head":    func(b []byte) []byte { clear(b[:60]); return b },
		"a hole":     func(b []byte) []byte { clear(b[100:200]); return b },
		"a bit":      func(b []byte) []byte { b[2] ^= 1; return b },
		"cut in two": func(b []byte) []byte { return b[:len(b)/2] },
	} {
		for _, names := range [][]string{{"log.a"}, {"log.14"}, {"log.a", "log.14"}, {"snapshot.a"}} {
			t.Run(fmt.Sprint(names, " ", how), func(t *testing.T) {
				dir := threeRuns(t)
				for _, name := range names {
					name = filepath.Join(dir, "version-2", name)
					b, err := os.ReadFile(name)
					must(t, err)
					must(t, os.WriteFile(name, damage(b), 0o600))
				}
				tree, _, err := Tree(t.Context(), Options{Dir: dir, At: Point{Time: second(35)}})
				if err != nil || tree.Zxid != 35 {
					t.Fatalf("got %v; want the tree after transaction 35", err)
				}
				q, err := New(Options{Dir: dir})
				must(t, err)
				q.end, q.last = second(40), 40
				var last int64
				all := sourceapi.ChangeFilter{Path: "/", Below: true, Since: began}
				_, err = q.Changes(t.Context(), all, func(c sourceapi.Change) { last = c.Zxid })
				if err != nil || last != 40 {
					t.Errorf("got changes up to %d and %v; want them up to 40", last, err)
				}
			})
		}
	}
}
