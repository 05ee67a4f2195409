package main

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasetest"
	"github.com/hquorum/hquorum/quorum"
)

// start runs the pager. expect waits for a line that contains want, and fails if another page comes first.
func start(t *testing.T, hbase *hbasetest.Cluster) (expect func(want string)) {
	lines := make(chan string, 1000)
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		_ = run(t.Context(), hbase.Quorum(), func(format string, args ...any) { lines <- fmt.Sprintf(format, args...) })
	})
	return func(want string) {
		t.Helper()
		for timeout := time.After(time.Minute); ; {
			select {
			case line := <-lines:
				if strings.Contains(line, want) {
					return
				} else if strings.HasPrefix(line, "PAGE") {
					t.Fatalf("got %q; want %q", line, want)
				}
			case <-timeout:
				t.Fatalf("got nothing more; want %q", want)
			}
		}
	}
}

func TestPagesForFailuresButNotForStops(t *testing.T) {
	hbase := hbasetest.Start(t, 4)
	rs, expect := hbase.RegionServers(), start(t, hbase)
	expect("4 region servers")
	hbase.Stop(rs[0])
	hbase.Crash(rs[1])
	expect("PAGE /hbase: " + rs[1].Address() + " crashed")
	hbase.Abort(rs[2], "the disk is full")
	expect("PAGE /hbase: " + rs[2].Address() + " aborted: the disk is full")
	hbase.Stop(hbase.Master())
	expect("master none")
	next := hbase.FailOver()
	expect("master " + next.Address())
	hbase.Crash(next)
	expect("PAGE /hbase: " + next.Address())
}

func TestPagesWhileBlindAndCatchesUp(t *testing.T) {
	hbase := hbasetest.Start(t, 2)
	victim, reconnect := hbase.RegionServers()[1], hbase.DisconnectQuorum()
	expect := start(t, hbase)
	expect("PAGE the pager is blind")
	reconnect()
	expect("2 region servers")
	reconnect = hbase.DisconnectQuorum()
	hbase.Crash(victim)
	expect("PAGE the pager is blind")
	reconnect()
	expect("PAGE /hbase: " + victim.Address() + " crashed")
	expect("can see again")
}

func TestFollowsServersAndTables(t *testing.T) {
	hbase := hbasetest.Start(t, 1)
	expect := start(t, hbase)
	expect(hbase.AddRegionServer().Address())
	hbase.CreateTable("orders")
	expect("orders=ENABLED")
	hbase.DisableTable("orders")
	expect("orders=DISABLED")
	hbase.DropTable("orders")
	expect("tables [hbase:meta=ENABLED]")
}

// A job's worker and a region server hang in one session, whose timeout is far shorter than those of hbasetest.
func TestPagesForAHangButNotForAJob(t *testing.T) {
	hbase := hbasetest.Start(t, 1)
	expect := start(t, hbase)
	var hung atomic.Bool
	dial := func(ctx context.Context) (net.Conn, error) {
		c, err := new(net.Dialer).DialContext(ctx, "tcp", hbase.Quorum()[0])
		return hangingConn{c, &hung}, err
	}
	session, err := quorum.Connect(t.Context(), quorum.Options{Dial: dial, Timeout: 4 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	defer session.Close()
	create := func(path string, flags int32) {
		if _, err := session.Create(t.Context(), path, nil, flags, nil); err != nil {
			t.Fatal(err)
		}
	}
	create("/a-job", 0)
	create("/a-job/backup-masters", 0)
	create("/a-job/backup-masters/copy,0,1", zk.FlagEphemeral)
	create("/hbase/rs/rs9,16020,1", zk.FlagEphemeral)
	expect("rs9:16020")
	hung.Store(true)
	expect("PAGE /hbase: rs9:16020 silent for")
	expect(hbase.AddRegionServer().Address())
}

// hangingConn sends nothing once hung is set.
type hangingConn struct {
	net.Conn
	hung *atomic.Bool
}

func (c hangingConn) Write(b []byte) (int, error) {
	if c.hung.Load() {
		return len(b), nil
	}
	return c.Conn.Write(b)
}
