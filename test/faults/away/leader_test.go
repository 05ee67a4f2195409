package away

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/test/harness/peer"
)

var flagKills = flag.Int("kills", 3, "how often TestLeaderKilled kills who leads")

// TestLeaderKilled kills the leader repeatedly. Clients of the other members must keep their
// connections, and every write must be answered with its true outcome.
func TestLeaderKilled(t *testing.T) {
	suite.In(t, suite.Faults)
	needPeers(t)
	members, err := peer.StartHquorumCluster(context.Background(), 3, peer.HquorumOptions{
		Admin: true, Progress: func(line string) { t.Log(line) },
	})
	check(t, err)
	for _, h := range members {
		t.Cleanup(func() {
			if t.Failed() {
				t.Log(h.LogTail(30))
			}
			_ = h.Stop()
		})
	}
	counters := map[*peer.Hquorum]*counter{}
	for i, h := range members {
		counters[h] = &counter{path: fmt.Sprint("/", i)}
		open(t, h.Addr(), long).create(counters[h].path, 0)
	}
	for range *flagKills {
		var leader *peer.Hquorum
		within(t, time.Minute, "a member leads", func() bool {
			for _, h := range members {
				if leads(h) {
					leader = h
				}
			}
			return leader != nil
		})
		over := make(chan struct{})
		var counting sync.WaitGroup
		for _, h := range members {
			if h != leader {
				c := counters[h]
				c.client = open(t, h.Addr(), long)
				counting.Go(func() { c.count(t, over) })
			}
		}
		time.Sleep(time.Second)
		check(t, leader.Kill())
		time.Sleep(outage)
		close(over)
		counting.Wait()
		check(t, leader.Restart())
	}
	for _, c := range counters {
		t.Logf("%s: %d writes, the longest took %v", c.path, c.written, c.longest.Round(time.Millisecond))
	}
}

// leads reports whether the member says that it is the leader.
func leads(h *peer.Hquorum) bool {
	answer, err := http.Get("http://" + h.AdminAddr() + "/metrics")
	if err != nil {
		return false
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	return err == nil && bytes.Contains(text, []byte("\netcd_server_is_leader 1\n"))
}

// counter is the only writer of a znode.
type counter struct {
	*client
	path    string
	written int32
	longest time.Duration
}

// count writes until over is closed. Each write names the expected version, so the next write
// exposes one that was lost or applied twice.
func (c *counter) count(t *testing.T, over <-chan struct{}) {
	for {
		select {
		case <-over:
			return
		default:
		}
		began := time.Now()
		f, err := c.ask(wire.Op{Code: wire.SetData, Path: c.path, Data: fmt.Append(nil, c.written), Version: c.written})
		if err == nil && f.Err != wire.OK {
			err = errors.New(f.Err.String())
		}
		if err != nil {
			t.Errorf("%s: write %d, %v after it was asked for: %v", c.path, c.written, time.Since(began), err)
			return
		}
		c.written++
		c.longest = max(c.longest, time.Since(began))
	}
}
