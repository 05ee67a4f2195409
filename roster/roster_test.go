package roster_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/zkserver"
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

// TestLoopsAreCheapAndSpread starts loops on three addresses of a server that has a replication queue.
func TestLoopsAreCheapAndSpread(t *testing.T) {
	c := startCluster()
	defer c.close()
	c.next()
	for _, path := range []string{"", "/rs", "/rs/rs1,16020,1", "/rs/rs1,16020,1/dr"} {
		must(c.session.Create(t.Context(), "/hbase/replication"+path, nil, 0, zk.WorldACL(zk.PermAll)))
	}
	var o roster.Options
	var ports [3]countingPort
	for i := range ports {
		ports[i].Listener = must(net.Listen("tcp", "127.0.0.1:0"))
		o.Servers = append(o.Servers, ports[i].Addr().String())
		go func() { _ = c.server.Serve(&ports[i]) }()
	}
	for range 60 { // chance leaves a port out once in ten billion runs
		for now, away := range roster.Follow(t.Context(), o) {
			newest := slices.MaxFunc((*zkserver.Server)(c.server).Sessions(), func(a, b zkserver.Session) int {
				return a.Established.Compare(b.Established)
			})
			if len(now.RegionServers) != 2 || newest.Watches != 3 {
				t.Fatalf("got %v, %v with %d watches; want two region servers with 3", now, away, newest.Watches)
			}
			break
		}
	}
	for i := range ports {
		if ports[i].accepted.Load() == 0 {
			t.Errorf("server %d got none of 60 loops; want some", i)
		}
	}
}

type countingPort struct {
	net.Listener
	accepted atomic.Int32
}

func (p *countingPort) Accept() (net.Conn, error) {
	defer p.accepted.Add(1)
	return p.Listener.Accept()
}
