package members

import (
	"context"
	"fmt"
	"iter"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/roster"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestRosterFollowsAClusterThroughAQuorumOutage starts HBase after the roster, and then takes the majority away and
// brings it back.
func TestRosterFollowsAClusterThroughAQuorumOutage(t *testing.T) {
	suite.In(t, suite.Faults)
	members := peer.Serve(t, 3, peer.HquorumOptions{Admin: true})
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	var o roster.Options
	for _, m := range members {
		o.Servers = append(o.Servers, m.Addr())
	}
	next, stop := iter.Pull2(roster.Follow(ctx, o))
	defer stop()
	expect := func(step, want string, wantAway bool) {
		t.Helper()
		began := time.Now()
		now, away, more := next()
		if got := fmt.Sprint(now); !more || got != want || (away != nil) != wantAway {
			t.Fatalf("%s: got %s, %v (more: %v); want %s, away: %v", step, got, away, more, want, wantAway)
		}
		t.Logf("%s: %v, after %v", step, away, time.Since(began))
	}
	expect("before HBase", "{ []}", false)

	hbase := peer.Client(t, members[0].Addr(), 30*time.Second)
	create(t, hbase, 0, "/hbase", "/hbase/rs")
	master := payload.Master{Server: payload.ServerName{Host: "m1", Port: 16000, StartCode: 1}}
	_, err := hbase.Create("/hbase/master", payload.Encode("master:16000", master), 0, zk.WorldACL(zk.PermAll))
	check(t, err)
	expect("a master starts", "{m1,16000,1 []}", false)
	create(t, hbase, 0, "/hbase/rs/rs1,16020,1")
	const running = "{m1,16000,1 [rs1,16020,1]}"
	expect("a region server starts", running, false)

	check(t, members[1].Kill())
	check(t, members[2].Kill())
	expect("the majority is lost", running, true)
	check(t, members[1].Restart())
	expect("the majority is back", running, false)
	check(t, peer.Client(t, members[1].Addr(), 30*time.Second).Delete("/hbase/rs/rs1,16020,1", -1))
	expect("the region server stops", "{m1,16000,1 []}", false)
}
