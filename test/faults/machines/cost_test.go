package machines

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hquorum/hquorum/test/harness/peer"
)

var flagCost = flag.Duration("cost", 2*time.Minute, "for how long BenchmarkCost measures")

// BenchmarkCost runs a quorum of this build beside one of the last release, and prints their CPU use without clients
// and with 1,000 region servers. It then makes a rack of 50 of those servers vanish, and checks that their sessions
// end.
func BenchmarkCost(b *testing.B) {
	common := []string{"--max-client-cnxns", "0", "--hbase-checks=false"}
	ours := newSite(b, func(_ int, o *peer.HquorumOptions) {
		o.Args = append(append(o.Args, common...), "--unreachable-timeout", timeout.String())
	})
	theirs := newSite(b, func(_ int, o *peer.HquorumOptions) {
		o.Args, o.Binary = append(o.Args, common...), peer.Release(b, peer.LastRelease)
	})
	measure := func(what string) {
		time.Sleep(15 * time.Second) // the start is over by then
		our, their := ours.cpu(), theirs.cpu()
		time.Sleep(*flagCost)
		share := func(used time.Duration) float64 { return 100 * used.Seconds() / flagCost.Seconds() }
		load, _ := os.ReadFile("/proc/loadavg")
		b.Logf("%s: a member uses %.2f %% of a core, and one of the last release %.2f %%; load average %s",
			what, share(ours.cpu()-our), share(theirs.cpu()-their), load)
	}
	measure("idle")
	const racks, perRack = 20, 50
	r := &round{site: ours, client: ours.connect(0)}
	defer r.client.Close()
	for n := range racks {
		r.workers = append(r.workers, ours.startServers(ours.machine(), perRack, n))
		theirs.startServers(theirs.machine(), perRack, n)
	}
	measure("1,000 region servers")
	r.vanish(r.workers[0])
	r.await("the end of the rack", func() bool {
		_, stat, err := r.client.Exists("/hbase/rs")
		return err == nil && stat.NumChildren == (racks-1)*perRack
	})
	r.wantEnded(timeout, r.workers[0])
	r.wantOthersListed()
}

// cpu returns the mean CPU time of the members.
func (s *site) cpu() (mean time.Duration) {
	for _, m := range s.members {
		threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", m.Pid()))
		s.must(err)
		for _, file := range threads {
			var used time.Duration
			text, readErr := os.ReadFile(file)
			_, err := fmt.Sscan(string(text), &used)
			s.must(readErr, err)
			mean += used / time.Duration(len(s.members))
		}
	}
	return mean
}
