package zkserver

import (
	"fmt"
	"testing"

	"github.com/hquorum/hquorum/shim/znode"
)

// TestEventsCostNobody: an event that nobody follows, or that only those follow
// who are not concerned or overwhelmed, allocates nothing.
func TestEventsCostNobody(t *testing.T) {
	var followers treeFollowers
	fire := func() {
		for _, typ := range []znode.EventType{znode.EventCreated, znode.EventDataChanged, znode.EventDeleted} {
			followers.event(treeEvent{typ: typ, path: "/hbase/master", zxid: 7})
		}
	}
	expect := func(what string) {
		t.Helper()
		if n := testing.AllocsPerRun(100, fire); n != 0 {
			t.Errorf("%s: %v allocations", what, n)
		}
	}
	expect("nobody")
	elsewhere := &treeFollower{scope: TreeScope{Roots: []znode.Path{"/other", "/hbase2", "/hbase/master/x"}}, wake: make(chan struct{}, 1)}
	followers.add(elsewhere)
	expect("elsewhere")
	if events, over := elsewhere.takeEvents(); len(events) > 0 || over {
		t.Errorf("%v was noted", events)
	}
	slow := &treeFollower{scope: TreeScope{Roots: []znode.Path{"/hbase"}}, wake: make(chan struct{}, 1)}
	followers.add(slow)
	for range treeQueue {
		fire()
	}
	expect("overwhelmed")
	if events, over := slow.takeEvents(); len(events) > 0 || !over {
		t.Errorf("%d events kept, overwhelmed: %v", len(events), over)
	}
	fire()
	if events, over := slow.takeEvents(); len(events) != 3 || over {
		t.Errorf("%v afterwards, overwhelmed: %v", events, over)
	}
	followers.remove(slow)
	fire()
	if events, _ := slow.takeEvents(); len(events) != 0 {
		t.Errorf("%v although it left", events)
	}
}

func TestNewDataOverwhelmsOnlyOnVeryManyZnodes(t *testing.T) {
	for znodes, wantOver := range map[int]bool{1: false, 2 * treeQueue: false, treeChanged + treeQueue + 1: true} {
		f := &treeFollower{scope: TreeScope{Roots: []znode.Path{"/hbase"}}, wake: make(chan struct{}, 1)}
		for i := range 2 * treeChanged {
			f.event(treeEvent{typ: znode.EventDataChanged, path: znode.Path(fmt.Sprint("/hbase/", i%znodes))})
		}
		f.event(treeEvent{typ: znode.EventCreated, path: "/hbase/new"})
		events, over := f.takeEvents()
		told := map[znode.Path]bool{}
		for _, e := range events {
			told[e.path] = true
		}
		if over != wantOver || !over && len(told) != znodes+1 {
			t.Errorf("%d busy znodes and a new one: %d are told, overwhelmed = %v; want all, or overwhelmed = %v",
				znodes, len(told), over, wantOver)
		}
		if events, over := f.takeEvents(); len(events) > 0 || over {
			t.Errorf("the next take = %d events, %v; want none, false", len(events), over)
		}
	}
}

// TestOtherProgramsWakeNobody: below a child of / that is not chosen, only that matters which may get it chosen.
func TestOtherProgramsWakeNobody(t *testing.T) {
	for path, want := range map[znode.Path]bool{
		"/kafka": true, "/kafka/brokers": true, "/kafka/brokers/ids": false, "/k/b/i": false,
		"/hbase/rs/host": true, "/hbase2/rs/host": false, "/zookeeper/quota": false,
	} {
		f := &treeFollower{chosen: map[znode.Path]bool{"/hbase": true}, wake: make(chan struct{}, 1)}
		f.event(treeEvent{typ: znode.EventCreated, path: path})
		if events, _ := f.takeEvents(); len(events) > 0 != want || len(f.wake) > 0 != want {
			t.Errorf("%s: %d events, woken %d times", path, len(events), len(f.wake))
		}
	}
}

// BenchmarkFollowedEvent is what one follower costs an event, with the
// allocation of its queue, which is kept.
func BenchmarkFollowedEvent(b *testing.B) {
	var followers treeFollowers
	f := &treeFollower{scope: TreeScope{Roots: []znode.Path{"/hbase"}}, wake: make(chan struct{}, 1)}
	followers.add(f)
	paths := make([]znode.Path, 256)
	for i := range paths {
		paths[i] = znode.Path(fmt.Sprintf("/hbase/rs/%d", i))
	}
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		followers.event(treeEvent{typ: znode.EventDataChanged, path: paths[i%len(paths)], zxid: 7})
		if i%1024 == 0 {
			f.takeEvents()
		}
	}
}
