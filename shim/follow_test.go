package shim_test

import (
	"context"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/shim"
	"github.com/hquorum/hquorum/shim/store/mem"
	"github.com/hquorum/hquorum/shim/znode"
)

// departures is a TreeSink that only passes on departures.
type departures func(shim.Departure)

func (departures) Reset()                        {}
func (departures) Put(znode.Path, *shim.Node)    {}
func (departures) Delete(znode.Path, znode.Zxid) {}
func (departures) Ready(znode.Zxid, time.Time)   {}
func (f departures) Departed(d shim.Departure)   { f(d) }

func TestDepartureIsRecordedOnlyForNotedZnodes(t *testing.T) {
	only := shim.Config{Noted: func(p znode.Path) bool { return p == "/hbase/lock" }}
	t.Run("by default", func(t *testing.T) { checkDeparture(t, shim.Config{}, "/hbase/master") })
	t.Run("with a filter", func(t *testing.T) { checkDeparture(t, only, "/hbase/lock") })
}

// checkDeparture withdraws two ephemeral znodes, and checks that only the departure of one is recorded.
func checkDeparture(t *testing.T, c shim.Config, noted znode.Path) {
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	server, err := shim.New(ctx, c, mem.New())
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	session, err := quorum.Connect(ctx, quorum.Options{Dial: server.Dial})
	if err != nil {
		t.Fatal(err)
	}
	defer session.Close()
	if _, err := session.Create(ctx, "/hbase", nil, 0, zk.WorldACL(zk.PermAll)); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{"/hbase/master", "/hbase/lock"} {
		if _, err := session.Create(ctx, path, nil, zk.FlagEphemeral, zk.WorldACL(zk.PermAll)); err != nil {
			t.Fatal(err)
		}
		if err := session.Delete(ctx, path, -1); err != nil {
			t.Fatal(err)
		}
	}
	var got []shim.Departure
	scope := shim.TreeScope{Roots: []znode.Path{"/hbase"}}
	err = server.FollowTree(ctx, scope, departures(func(d shim.Departure) {
		got = append(got, d)
		stop()
	}))
	if len(got) != 1 || got[0].Path != noted || got[0].Cause != "withdrawn" || got[0].Session == 0 {
		t.Errorf("got %+v, %v; want only that a session has withdrawn %s", got, err, noted)
	}
}
