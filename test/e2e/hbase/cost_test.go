package hbase

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// BenchmarkChecks measures the cost of checking 1,000 region servers with 100,000 regions, as the difference in CPU
// time between two hquorum servers with the same znodes. Then it closes a region at the worst moment: just after its
// row has been read.
func BenchmarkChecks(b *testing.B) {
	const window = 150 * time.Second // three rounds of region counts
	fake := startFakeCluster(b)
	var servers []*peer.Hquorum
	for _, on := range []string{"true", "false"} {
		h, err := peer.StartHquorum(b.Context(), peer.HquorumOptions{
			Args: []string{"--hbase-checks=" + on, "--hbase-counters", "--max-client-cnxns=0"}, Admin: true,
		})
		if err != nil {
			b.Fatal(err)
		}
		peer.Own(b, h)
		servers = append(servers, h)
	}
	register(b, servers, fake.names, payload.RegionServerInfo{InfoPort: fake.webPort})
	await := func(verdict string) {
		for began := time.Now(); ; time.Sleep(2 * time.Second) {
			got := ask(b.Context(), servers[0].Binary(), "status", "--admin", "http://"+servers[0].AdminAddr())
			if strings.Contains(got, verdict) {
				return
			} else if time.Since(began) > 4*time.Minute {
				b.Fatalf("got\n%s\nwant %q", got, verdict)
			}
		}
	}
	await("HEALTHY")
	for b.Loop() {
		with, without := cpuTime(b, servers[0]), cpuTime(b, servers[1])
		fake.takeCounts()
		time.Sleep(window)
		with, without = cpuTime(b, servers[0])-with, cpuTime(b, servers[1])-without
		b.ReportMetric(100*float64(with)/float64(window), "%core-with")
		b.ReportMetric(100*float64(without)/float64(window), "%core-without")
		for unit, n := range fake.takeCounts() {
			b.ReportMetric(float64(n)/window.Minutes(), unit+"/min")
		}
	}
	fake.closing <- struct{}{}
	closed := time.Now()
	await("CRITICAL: 1 region of table t000 is offline")
	b.ReportMetric(time.Since(closed).Seconds(), "s-to-report")
}

// register writes the znodes of a cluster whose master is the first of names. The other servers
// register over 20 s, so that the calls to them do not all come at once.
func register(b *testing.B, quorums []*peer.Hquorum, names []payload.ServerName, info payload.RegionServerInfo) {
	clients := make([]*zk.Conn, len(quorums))
	create := func(path string, data []byte, flags int32) {
		for _, c := range clients {
			if _, err := c.Create("/hbase"+path, data, flags, zk.WorldACL(zk.PermAll)); err != nil {
				b.Fatal(err)
			}
		}
	}
	for i, name := range names {
		if i%10 == 0 { // a session for each would cost this process too much memory
			time.Sleep(200 * time.Millisecond)
			for q, h := range quorums {
				clients[q] = peer.Client(b, h.Addr(), usualTimeout)
			}
		}
		if i > 0 {
			create("/rs/"+name.String(), payload.Encode("regionserver:1", info), zk.FlagEphemeral)
			continue
		}
		create("", nil, 0)
		create("/rs", nil, 0)
		meta := payload.MetaRegionServer{Server: names[1], State: payload.RegionOpen}
		create("/meta-region-server", payload.Encode("master:1", meta), 0)
		create("/running", payload.Encode("master:1", payload.NewClusterUp(time.Now())), 0)
		create("/master", payload.Encode("master:1", payload.Master{Server: name}), zk.FlagEphemeral)
	}
}

// cpuTime returns the CPU time that a process has used so far, from Linux's 10 ms ticks.
func cpuTime(b *testing.B, h *peer.Hquorum) time.Duration {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", h.Pid()))
	if err != nil {
		b.Skip("SKIPPED without /proc: ", err)
	}
	fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')'):]))
	var user, system time.Duration
	if _, err := fmt.Sscan(fields[12]+" "+fields[13], &user, &system); err != nil {
		b.Fatal(err)
	}
	return (user + system) * 10 * time.Millisecond
}
