package observers

import (
	"flag"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hquorum/hquorum/test/harness/peer"
)

var cost = flag.Duration("cost", 20*time.Second, "measure each case of BenchmarkCost for this long")

// BenchmarkCost measures one of three members while it serves the web pages and a writing client. It fails if the
// member needs more memory than the manual asks for.
func BenchmarkCost(b *testing.B) {
	for _, c := range []struct {
		name                    string
		clusters, servers, wals int
		mebibytes               int
	}{
		{"200 servers", 1, 200, 1, 512},
		{"1000 clusters", 1000, 3, 1, 512},
		{"300000 WALs", 1, 200, 1500, 800},
	} {
		b.Run(c.name, func(b *testing.B) {
			limit := fmt.Sprintf("GOMEMLIMIT=%dMiB", c.mebibytes*8/10)
			m := peer.Serve(b, 3, peer.HquorumOptions{Admin: true, Env: []string{limit}, Args: []string{"--pprof"}})[0]
			paths, shipped := replicating(b, c.clusters, c.servers, c.wals)
			create(b, peer.Client(b, m.Addr(), 40*time.Second), paths)
			time.Sleep(10 * time.Second) // the observers catch up
			for _, r := range []readers{
				{"nobody", 0, ""},
				{"100 dashboards", 100, "/live?cluster=/hbase0"},
				{"10 incidents", 10, "/v1/clusters/hbase0/incident"},
			} {
				b.Run(r.name, func(b *testing.B) { measure(b, m, r, shipped, c.mebibytes) })
			}
		})
	}
}

// replicating returns the paths of clusters whose servers have queued WALs, and the oldest WAL of each queue.
func replicating(b *testing.B, clusters, servers, wals int) (paths, oldest []string) {
	for i := range clusters {
		parent := fmt.Sprint("/hbase", i)
		paths = append(paths, cluster(parent)...)
		for _, name := range []string{"", "/peers", "/peers/dr", "/rs"} {
			paths = append(paths, parent+"/replication"+name)
		}
	}
	for range servers {
		name := newServer(b).String()
		for i := range clusters {
			owner := fmt.Sprintf("/hbase%d/replication/rs/%s", i, name)
			paths = append(paths, fmt.Sprintf("/hbase%d/rs/%s", i, name), owner, owner+"/dr")
			for n := range wals {
				paths = append(paths, fmt.Sprintf("%s/dr/%s.%d", owner, strings.ReplaceAll(name, ",", "%2C"), 17e11+n))
			}
			oldest = append(oldest, paths[len(paths)-wals])
		}
	}
	return paths, oldest
}

// readers request the same path at once.
type readers struct {
	name  string
	count int
	path  string
}

func measure(b *testing.B, m *peer.Hquorum, r readers, written []string, mebibytes int) {
	const resetPeak = "5" // see proc(5)
	if err := os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", m.Pid()), []byte(resetPeak), 0); err != nil {
		b.Fatal(err)
	}
	limit := 3 * time.Minute
	if strings.HasPrefix(r.path, "/live") {
		limit = *cost
	}
	cpu, began, stop := metric(m, "process_cpu_seconds_total"), time.Now(), keepWriting(b, m, written...)
	var reading sync.WaitGroup
	var answered atomic.Int32
	for range r.count {
		time.Sleep(2 * time.Millisecond)
		reading.Go(func() {
			if status, body := get(m, r.path, limit); status == http.StatusOK {
				answered.Add(1)
			} else {
				b.Logf("status %d: %.200s", status, body)
			}
		})
	}
	time.Sleep(*cost)
	reading.Wait()
	took, lasted := stop(), time.Since(began)
	cpu = metric(m, "process_cpu_seconds_total") - cpu
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", m.Pid()))
	if err != nil {
		b.Fatal(err)
	}
	// The kernel can drop the pages of files, such as etcd's database.
	peak := (numberAfter(string(status), "VmHWM:") - numberAfter(string(status), "RssFile:")) / 1024
	b.Logf("%.0f MiB, %.0f %% of a core for %.0f s, p99 %d ms, %d of %d readers answered", peak,
		100*cpu/lasted.Seconds(), lasted.Seconds(), took[len(took)*99/100].Milliseconds(), answered.Load(), r.count)
	if peak > float64(mebibytes) {
		b.Errorf("the member used %.0f MiB; want at most %d", peak, mebibytes)
	}
}
