package tree_test

import (
	"errors"
	"fmt"
	"reflect"
	"testing"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// noting plans requests in one batch that notes every znode, applies it, and returns the arrivals and departures.
func (w *world) noting(list ...tree.Request) []record.Change {
	w.t.Helper()
	b := w.within(plenty.Bytes, everything)
	results := w.add(b, list...)
	var notes []record.Change
	for _, txn := range b.Txns() {
		for _, c := range txn.Changes {
			if c.Arrival != nil || c.Departure != nil {
				notes = append(notes, c)
			}
		}
	}
	w.land(b, results)
	return notes
}

// TestArrivalsAndDeparturesAreRecorded checks what is recorded about arrivals and departures.
func TestArrivalsAndDeparturesAreRecorded(t *testing.T) {
	ending := func(op tree.Op) func(*world) tree.Request {
		return func(w *world) tree.Request {
			r := w.request(op)
			r.Internal = true
			return r
		}
	}
	for _, test := range []struct {
		name string
		end  func(w *world) tree.Request
		want record.Departure
	}{
		{"withdrawn", func(w *world) tree.Request { return w.request(tree.Delete{Path: "/rs"}) },
			record.Departure{Cause: record.CauseWithdrawn, Timeout: 30000, Heard: 50, Address: "ann:1", Server: "one"}},
		{"withdrawn in a multi", func(w *world) tree.Request {
			return w.request(tree.Multi{Ops: []tree.Op{create("/x"), tree.Delete{Path: "/rs"}}})
		}, record.Departure{Cause: record.CauseWithdrawn, Timeout: 30000, Heard: 50, Address: "ann:1", Server: "one"}},
		{"deleted by another", func(w *world) tree.Request {
			r := by(other, w.request(tree.Delete{Path: "/rs"}))
			r.From = "bob:2"
			return r
		}, record.Departure{Cause: record.CauseDeleted, By: other, ByAddress: "bob:2"}},
		{"closed", ending(tree.CloseSession{ID: session, Address: "ann:3", Heard: 49, Silence: 7}),
			record.Departure{Cause: record.CauseClosed, Timeout: 30000, Heard: 49, Silence: 7, Address: "ann:3", Server: "one"}},
		{"expired without a connection", ending(tree.CloseSession{ID: session, Expired: true, Address: "ann:3", Heard: 20, Silence: 7}), record.Departure{
			Cause: record.CauseExpired, Timeout: 30000, Heard: 20, Silence: 7, Connection: record.ConnectionEnded, Address: "ann:3", Server: "one",
		}},
		{"expired with its connection open", ending(tree.CloseSession{ID: session, Expired: true, Connected: true, Address: "ann:3", Heard: 20, Silence: 7}), record.Departure{
			Cause: record.CauseExpired, Timeout: 30000, Heard: 20, Silence: 7, Connection: record.ConnectionOpen, Address: "ann:3", Server: "one",
		}},
		{"expired after its server", ending(tree.CloseSession{ID: session, Expired: true, Orphaned: true}),
			record.Departure{Cause: record.CauseServerDied, Timeout: 30000, Server: "one"}},
		{"expired, and the rest follows", ending(tree.DeleteEphemerals{End: tree.CloseSession{ID: session, Expired: true, Heard: 20}, Most: 5}), record.Departure{
			Cause: record.CauseExpired, Timeout: 30000, Heard: 20, Connection: record.ConnectionEnded, Server: "one",
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			w := newWorld(t)
			// A move sets the server's id and the epoch.
			w.must(internal(tree.MoveSession{ID: session, Shim: "one", Timeout: 30000}))
			at := func(now int64, r tree.Request) tree.Request {
				if r.Now = now; r.From == "" {
					r.From = "ann:1"
				}
				r.Epoch = map[znode.SessionID]int64{session: 2, other: 1}[r.Session]
				return r
			}
			stay, czxid := record.Ephemeral{Session: session, Since: 40, Path: "/rs"}, w.next()
			test.want.Czxid, test.want.Left = czxid, 50
			want := []record.Change{
				stay.About(record.Change{Kind: record.ArrivalSet, Arrival: &record.Arrival{Czxid: czxid, Timeout: 30000, Address: "ann:1", Server: "one"}}),
				stay.About(record.Change{Kind: record.DepartureSet, Departure: &test.want}),
			}
			got := w.noting(at(40, w.request(createMode("/rs", znode.ModeEphemeral))), at(50, test.end(w)))
			if !reflect.DeepEqual(got, want) {
				t.Errorf("notes\n%+v, want\n%+v", got, want)
			}
		})
	}
}

// TestZnodeRecreatedInAMultiHasNoDeparture checks that a znode that a Multi creates, deletes and creates again is not
// recorded as gone. Without the second create, it is.
func TestZnodeRecreatedInAMultiHasNoDeparture(t *testing.T) {
	rs := createMode("/rs", znode.ModeEphemeral)
	gone := tree.Delete{Path: "/rs"}
	for want, ops := range [][]tree.Op{{rs, gone, rs}, {rs, gone}, {rs, gone, rs, gone}} {
		w := newWorld(t)
		r := w.request(tree.Multi{Ops: ops})
		r.Now = 40
		w.noting(r)
		note := notes(w.view())[record.Ephemeral{Session: session, Since: 40, Path: "/rs"}]
		if _, left := note.(record.Departure); left != (want > 0) || note == nil {
			t.Errorf("%d ops: noted %+v", len(ops), note)
		}
	}
}

// TestNothingIsRecordedForOtherZnodesOrFailures checks that nothing is recorded for persistent znodes, znodes that are
// not noted, or failed requests.
func TestNothingIsRecordedForOtherZnodesOrFailures(t *testing.T) {
	w := newWorld(t)
	got := w.noting(
		w.request(create("/a")), w.request(tree.Delete{Path: "/a"}),
		w.request(createKind("/c", tree.KindContainer, znode.ModeContainer, 0)),
		w.request(createMode("/none/e", znode.ModeEphemeral)), w.request(tree.Delete{Path: "/none"}),
		w.request(tree.Multi{Ops: []tree.Op{createMode("/e", znode.ModeEphemeral), tree.Delete{Path: "/e"}, tree.Check{Path: "/none"}}}),
	)
	if len(got) > 0 {
		t.Errorf("noted %v", got)
	}
	b := w.within(plenty.Bytes, func(p znode.Path) bool { return p == "/noted" })
	w.land(b, w.add(b, w.requests(createMode("/e", znode.ModeEphemeral), tree.Delete{Path: "/e"})...))
	if got := notes(w.view()); len(got) > 0 {
		t.Errorf("noted %v", got)
	}
}

// TestMoveRenewsArrivals checks that a move writes the new server into a few of the session's arrivals, and
// succeeds however many there are.
func TestMoveRenewsArrivals(t *testing.T) {
	w := newWorld(t)
	const many = 20
	var list []tree.Request
	for i := range many {
		list = append(list, w.request(createMode(znode.Path(fmt.Sprintf("/e%02d", i)), znode.ModeEphemeral)))
	}
	w.noting(list...)
	move := internal(tree.MoveSession{ID: session, Shim: "two", Timeout: 4000})
	move.From = "ann:9"
	renewed := w.noting(move)
	for _, c := range renewed {
		if want := (record.Arrival{Czxid: w.node(c.Path).Czxid, Timeout: 4000, Address: "ann:9", Server: "two"}); *c.Arrival != want {
			t.Errorf("%s: %+v, want %+v", c.Path, c.Arrival, want)
		}
	}
	if len(renewed) != 8 {
		t.Errorf("%d arrivals tell the new shim", len(renewed))
	}
}

// TestSetArrival checks that only the session's owner can change an arrival.
func TestSetArrival(t *testing.T) {
	w := newWorld(t)
	w.noting(w.request(createMode("/e", znode.ModeEphemeral)))
	stay := record.EphemeralOf("/e", w.node("/e").Node)
	arrival := record.Arrival{Czxid: w.node("/e").Czxid, Timeout: 6}
	r := internal(tree.SetArrival{Ephemeral: stay, Arrival: arrival})
	if err := w.run(r).Err; !errors.Is(err, tree.ErrSessionMoved) {
		t.Errorf("with another epoch: %v", err)
	}
	r.Epoch = 1
	w.must(r)
	if got := w.view().Arrival(stay); got == nil || *got != arrival {
		t.Errorf("noted %+v", got)
	}
	w.noting(w.request(tree.Delete{Path: "/e"}))
	if err := w.run(r).Err; !errors.Is(err, tree.ErrNoNode) {
		t.Errorf("of one that has gone: %v", err)
	}
}

func TestForgetDepartures(t *testing.T) {
	w := newWorld(t)
	var stays []record.Ephemeral
	for _, p := range []znode.Path{"/a", "/b", "/c"} {
		w.noting(w.request(createMode(p, znode.ModeEphemeral)))
		stays = append(stays, record.EphemeralOf(p, w.node(p).Node))
	}
	w.noting(w.requests(tree.Delete{Path: "/a"}, tree.Delete{Path: "/b"})...)
	w.must(internal(tree.ForgetDepartures{Znodes: []record.Ephemeral{stays[0], stays[2], {Path: "/none"}}}))
	if got := notes(w.view()); len(got) != 2 || got[stays[1]] == nil || got[stays[2]] == nil {
		t.Errorf("left are %v", got) // the last one remains
	}
}
