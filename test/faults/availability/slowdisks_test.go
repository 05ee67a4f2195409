//go:build linux

package availability

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestSlowDisks is a benchmark. It prints the rates of writes when all disks are slow, as ratios to ZooKeeper's.
func TestSlowDisks(t *testing.T) {
	suite.In(t, suite.Availability)
	if !*compare {
		t.Skip("make bench NAME=disks runs this")
	}
	setups := []setup{zooKeepers, members, mixedVersions(peer.LastRelease, 3), etcds, tunedEtcds}
	var sites []*site
	for _, s := range setups {
		sites = append(sites, s.open(t))
	}
	for _, flush := range []time.Duration{1000 * ms, 400 * ms, 40 * ms, 10 * ms} {
		t.Run(flush.String(), func(t *testing.T) {
			for _, q := range sites {
				for _, s := range q.servers {
					s.disk.Slow(flush/2, flush*3/2)
					defer s.disk.Heal()
				}
			}
			time.Sleep(5 * time.Second) // the servers measure their disks
			for _, clients := range []int{1, 3, 12} {
				rates := measureRates(t, sites, clients, flush)
				line := fmt.Sprintf("flush %5v, %2d clients: ZooKeeper %6.1f/s", flush, clients, rates[0])
				for i, s := range setups[1:] {
					line += fmt.Sprintf(", %s %.2f", s.name, rates[i+1]/rates[0])
				}
				fmt.Println(line)
			}
		})
	}
}

// measureRates measures the sites at the same time, unless they would compete for the CPU.
func measureRates(t *testing.T, sites []*site, clients int, flush time.Duration) []float64 {
	rates := make([]float64, len(sites))
	var turn sync.Mutex
	check(t, each(sites, func(q *site) (err error) {
		if flush < 100*ms {
			turn.Lock()
			defer turn.Unlock()
		}
		rates[slices.Index(sites, q)], err = q.writeRate(clients, min(max(150*flush, 3*time.Second), time.Minute))
		return err
	}))
	return rates
}

// writeRate returns the sets per second of clients that each wait for their answer. The first client uses a follower.
func (q *site) writeRate(clients int, d time.Duration) (rate float64, err error) {
	leader, _, err := q.currentLeader()
	if err != nil {
		return 0, err
	}
	var homes []*server
	for i := range clients {
		homes = append(homes, q.servers[(leader.index+1+i)%len(q.servers)])
	}
	var mu sync.Mutex
	err = each(homes, func(s *server) error {
		session, _, err := zk.Connect([]string{s.addr}, 40*time.Second, peer.Silent)
		if err != nil {
			return err
		}
		defer session.Close()
		path, err := session.Create("/rate-", nil, zk.FlagSequence, zk.WorldACL(zk.PermAll))
		began, sets := time.Now(), 0.0
		for err == nil && time.Since(began) < d {
			_, lost := session.Set(path, make([]byte, 100), -1)
			if lost == nil {
				sets++
			}
		}
		mu.Lock()
		defer mu.Unlock()
		rate += sets / time.Since(began).Seconds()
		return err
	})
	return rate, err
}
