package roster_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/roster"
)

func TestInvalidOptionsEndTheLoop(t *testing.T) {
	servers := []string{"127.0.0.1:1"}
	for _, o := range []roster.Options{{}, {Servers: servers, Parent: "/a//b"}, {Servers: servers, Parent: "/"}} {
		var got []error
		for _, err := range roster.Follow(t.Context(), o) {
			got = append(got, err)
		}
		if len(got) != 1 || !errors.Is(got[0], roster.ErrOptions) {
			t.Errorf("Follow(%+v) yields %v; want one %v", o, got, roster.ErrOptions)
		}
	}
}

// TestOnlyChangesAreYielded writes znodes that do not change the roster, and changes a yielded roster.
func TestOnlyChangesAreYielded(t *testing.T) {
	c := startCluster()
	defer c.close()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var got []string
	for now, away := range roster.Follow(ctx, roster.Options{Servers: []string{c.address}, Parent: "hbase/"}) {
		if got = append(got, fmt.Sprint(now, away)); len(got) > 1 {
			stop()
			continue
		}
		clear(now.RegionServers)
		for _, path := range []string{"/hbase/table", "/hbase/rs/no-server"} {
			must(c.session.Create(ctx, path, nil, 0, zk.WorldACL(zk.PermAll)))
		}
		c.master.Close()
	}
	if want := "[{m1,16000,1 [rs1,16020,1]} <nil> { [rs1,16020,1]} <nil>]"; fmt.Sprint(got) != want {
		t.Errorf("got %v; want %s", got, want)
	}
}
