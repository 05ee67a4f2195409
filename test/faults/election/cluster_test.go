package election

import (
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/faults/election/contest"
	"github.com/hquorum/hquorum/test/faults/election/judge"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestCluster: hundreds of terms over three etcd processes, in real time: a few
// contests at once, each of which lasts until it has had its terms.
func TestCluster(t *testing.T) {
	suite.In(t, suite.Seeds)
	cluster, err := contest.StartCluster(t.Context(), *flagFirst, func(line string) { t.Log(line) })
	if err != nil {
		t.Fatal(err)
	}
	peer.EndWith(t, cluster.Stop)
	// The contests share one etcd, and each forces elections in it. With more of them, a slow machine cannot keep up.
	const contests, terms = 3, 70 // of each
	var (
		mu    sync.Mutex
		total = judge.Figures{}
		outs  [contests]contest.Result
		group sync.WaitGroup
	)
	// Each election in etcd renews all leases, so no contest can heal while another one causes faults.
	var disturbing sync.WaitGroup
	disturbing.Add(contests)
	began := time.Now()
	for i := range uint64(contests) {
		group.Go(func() {
			done := sync.OnceFunc(disturbing.Done)
			defer done()
			out, err := contest.Run(contest.Options{
				Seed: *flagFirst + i, Queuers: 3, Javalikes: int(i % 3), Hosts: 2, Terms: terms, For: *flagReal,
				Timeout: time.Second, Office: 500 * time.Millisecond, Pause: 400 * time.Millisecond,
				TTL: 6 * time.Second, Slack: time.Second, Log: zerolog.Nop(),
				AwaitOthers: func() {
					done()
					disturbing.Wait()
				},
			}, cluster)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				t.Error(err)
				return
			}
			total.Add(out.Figures)
			outs[i] = out
		})
	}
	group.Wait()
	t.Logf("%d contests in %v:\n%s", contests, time.Since(began).Round(time.Second), figures(total))
	valid(t, total, contests*terms/2)
	for i, out := range outs {
		report(t, *flagFirst+uint64(i), out)
	}
}
