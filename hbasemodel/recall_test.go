package hbasemodel

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// since returns when a table and hbase:meta entered their current states.
func since(t *testing.T, m *Model) (table, meta time.Time) {
	t.Helper()
	s := snapshotOf(t, m, "/hbase")
	return s.Tables.Rows[0].Since, s.Meta.Rows[0].Since
}

// Each new active master rewrites znodes with the same values, which must not reset their times.
func TestRewritingAValueKeepsItsAge(t *testing.T) {
	q, _ := small(t, "/hbase", Options{})
	open := payload.MetaRegionServer{Server: a1, State: payload.RegionOpen}
	q.write("/hbase/table/t", payload.Table{State: payload.TableEnabled}, 0)
	q.write("/hbase/meta-region-server", open, 0)
	table, meta := since(t, q.m)
	again := func() {
		q.write("/hbase/table/t", payload.Table{State: payload.TableEnabled}, 0)
		q.write("/hbase/meta-region-server", open, 0)
	}
	again()
	q.away = true
	again()
	q.ready()
	if gotTable, gotMeta := since(t, q.m); !gotTable.Equal(table) || !gotMeta.Equal(meta) {
		t.Errorf("since %v and %v, want %v and %v", gotTable, gotMeta, table, meta)
	}
	later := New(Options{Now: func() time.Time { return q.now }}) // of a process that has just started
	q.snapshot(later)
	if _, got := since(t, later); !got.After(meta) {
		t.Fatalf("a model that saw nothing of it knows %v", got)
	}
	later.Writer().Recall(q.m)
	if gotTable, gotMeta := since(t, later); !gotTable.Equal(table) || !gotMeta.Equal(meta) {
		t.Errorf("recalled: since %v and %v, want %v and %v", gotTable, gotMeta, table, meta)
	}
	q.write("/hbase/table/t", payload.Table{State: payload.TableDisabled}, 0)
	if got, _ := since(t, q.m); !got.Equal(q.now) {
		t.Errorf("changed at %v, and since %v", q.now, got)
	}
}

// Recalled events come before all others, and only readers that start from the beginning get them.
func TestRecallPutsEarlierEventsFirst(t *testing.T) {
	q, _ := small(t, "/hbase", Options{})
	follower := q.m.LastEvent()
	for _, name := range []string{"a", "b", "c"} {
		q.write("/hbase/table/"+name, payload.Table{State: payload.TableEnabled}, 0)
	}
	q.now = q.now.Add(time.Minute)
	later := New(Options{Events: 4, Now: func() time.Time { return q.now }})
	q.snapshot(later)
	before := q.m
	q.m = later
	q.write("/hbase/table/d", payload.Table{State: payload.TableEnabled}, 0)
	q.write("/hbase/table/e", payload.Table{State: payload.TableEnabled}, 0)
	later.Writer().Recall(before)
	names := func(after uint64) (all []string, missed bool) {
		b := later.Events(after, 100)
		for i, e := range b.Events {
			if all = append(all, e.Name); i > 0 && e.ID != b.Events[i-1].ID+1 {
				t.Errorf("%d follows %d", e.ID, b.Events[i-1].ID)
			}
		}
		return all, b.Missed
	}
	if got, missed := names(0); !slices.Equal(got, []string{"b", "c", "d", "e"}) || missed {
		t.Errorf("all: %v, missed %v", got, missed)
	}
	if got, missed := names(follower); !slices.Equal(got, []string{"d", "e"}) || !missed {
		t.Errorf("who has followed the earlier process hears %v, missed %v", got, missed)
	}
	if got, _ := names(later.Events(0, 1).Events[0].ID); !slices.Equal(got, []string{"c", "d", "e"}) {
		t.Errorf("after the first one: %v", got)
	}
}

// An event names its author, unless that is one of HBase's servers.
func TestEventNamesAnAuthorOutsideHBase(t *testing.T) {
	by := Author{Session: 77, Address: "10.0.0.9:1234"}
	q, s := small(t, "/hbase", Options{Author: func(int64) (Author, bool) { return by, true }})
	q.write("/hbase/table/t", payload.Table{State: payload.TableEnabled}, 0)
	q.delete("/hbase/table/t")
	batch, _ := s.take()
	if len(batch.Events) != 2 ||
		!strings.HasPrefix(batch.Events[0].Note, "written by session 0x4d from 10.0.0.9:1234") ||
		!strings.HasPrefix(batch.Events[1].Note, "deleted by session 0x4d") {
		t.Errorf("%+v", batch.Events)
	}
	by.Session = SessionID(q.nodes["/hbase/master"].Stat.EphemeralOwner)
	q.write("/hbase/table/t", payload.Table{State: payload.TableEnabled}, 0)
	if batch, _ = s.take(); len(batch.Events) != 1 || batch.Events[0].Note != "" {
		t.Errorf("the master: %+v", batch.Events)
	}
}

// A comparison of two states reports only differences, even if znodes were deleted and created again in between.
func TestStatesReportsOnlyDifferences(t *testing.T) {
	q, _ := small(t, "/hbase", Options{})
	for _, name := range []string{"same", "other", "gone"} {
		q.write("/hbase/table/"+name, payload.Table{State: payload.TableEnabled}, 0)
	}
	q.put("/hbase/namespace/n", []byte{})
	states := New(Options{States: true, Now: func() time.Time { return q.now }})
	q.snapshot(states)
	q.delete("/hbase/table/gone")
	for _, path := range []string{
		"/hbase/table/same", "/hbase/table/other", "/hbase/namespace/n", "/hbase/running", aliveA, "/hbase/master",
	} {
		z := q.nodes[path]
		q.delete(path)
		if path == "/hbase/table/other" {
			z.Data = payload.Encode("test:1", payload.Table{State: payload.TableDisabled})
		}
		q.putBy(path, z.Data, z.Stat.EphemeralOwner)
	}
	q.snapshot(states)
	var got []string
	for _, e := range states.Events(0, 100).Events {
		got = append(got, strings.Join([]string{string(e.Kind), e.Name, e.Old, e.New}, " "))
	}
	if want := []string{"table-state gone ENABLED ", "table-state other ENABLED DISABLED"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}
