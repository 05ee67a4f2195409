package replay

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/zkserver/history"
)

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
func TestUnknown(t *testing.T) {
	for end, why := range map[history.End]string{history.Failed: "could no longer be written", history.Running: "crashed, or", history.Stopped: ""} {
		dir := away(t)
		runs(t, dir, history.Run{Since: second(0), Until: second(62), End: history.Stopped}, history.Run{Since: second(70), Until: second(80), End: end})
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
	if _, _, err := Tree(t.Context(), Options{Dir: away(t), At: Point{Time: time.Now().Add(time.Hour)}}); !errors.Is(err, ErrFuture) {
		t.Errorf("in an hour: %v", err)
	}
}

// outages is a sink that collects outages, and stops at the point in time.
type outages struct {
	ready
	all []hbasemodel.Outage
}

func (o *outages) Outage(outage hbasemodel.Outage) { o.all = append(o.all, outage) }

// A replay reports the outages that began before the point in time, in order, and no later ones.
func TestOutage(t *testing.T) {
	dir := away(t)
	runs(t, dir, history.Run{Since: second(0), Until: second(2), End: history.Running}, history.Run{Since: second(4), Until: second(62), End: history.Failed},
		history.Run{Since: second(70), Until: second(80), End: history.Stopped})
	for at, want := range map[int][]hbasemodel.Outage{
		2: nil, 3: {{From: second(2), Until: second(4)}}, 5: {{From: second(2), Until: second(4)}},
		80: {{From: second(2), Until: second(4)}, {From: second(62), Until: second(70), Unwritten: true}},
	} {
		q, err := New(Options{Dir: dir, At: Point{Time: second(at)}})
		must(t, err)
		ctx, stop := context.WithCancel(t.Context())
		sink := &outages{ready: ready{&sourcetest.Mirror{}, q, stop}}
		if err := q.Follow(ctx, sink); !q.There() {
			t.Fatal(err)
		}
		if fmt.Sprint(sink.all) != fmt.Sprint(want) {
			t.Errorf("second %d: %v, want %v", at, sink.all, want)
		}
	}
}

// leavers is a sink that collects departures, and stops at the point in time.
type leavers struct {
	ready
	all []hbasemodel.Departure
}

func (l *leavers) Departed(d hbasemodel.Departure) { l.all = append(l.all, d) }

// Departures from before the replayed period are reported with the details that hquorum recorded.
func TestLeft(t *testing.T) {
	dir := away(t)
	// Purge the beginning of the history.
	must(t, os.Rename(filepath.Join(dir, "version-2", "snapshot.0"), filepath.Join(dir, "gone")))
	must(t, os.Remove(filepath.Join(dir, "version-2", "log.0")))
	why := record.Departure{Cause: record.CauseExpired, Left: second(30).UnixMilli(), Heard: second(20).UnixMilli(), Connection: record.ConnectionEnded}
	line, err := json.Marshal(struct {
		record.Ephemeral
		Departure []byte
	}{record.Ephemeral{Session: 7, Since: second(3).UnixMilli(), Path: "/hbase/rs/a,1,2"}, why.Append(nil)})
	must(t, err)
	must(t, os.WriteFile(filepath.Join(dir, "departures"), append(line, '\n'), 0o600))
	q, err := New(Options{Dir: dir, Roots: []string{"/hbase"}})
	must(t, err)
	ctx, stop := context.WithCancel(t.Context())
	sink := &leavers{ready: ready{&sourcetest.Mirror{}, q, stop}}
	if err := q.Follow(ctx, sink); !q.There() {
		t.Fatal(err)
	}
	if len(sink.all) != 1 || sink.all[0].Connection != hbasemodel.ConnectionEnded || !sink.all[0].Heard.Equal(second(20)) || sink.all[0].Session != 7 {
		t.Errorf("%+v", sink.all)
	}
}

// Changes are complete only from the end of a gap on, unless an outage explains the gap. The state during an
// outage is unknown, whatever the log says.
func TestHole(t *testing.T) {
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
		dir := away(t)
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
		all := sourceapi.Changed{Path: "/", Below: true, Since: began}
		since, err := q.Changes(t.Context(), all, func(sourceapi.Change) {})
		if err != nil || !since.Equal(c.since) {
			t.Errorf("%s: since %v, %v, want %v", name, since, err, c.since)
		}
	}
}
