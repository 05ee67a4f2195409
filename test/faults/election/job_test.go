package election

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/faults/election/judge"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestJobs checks election.Run against the properties of package judge. In addition, no two copies of the job may ever
// work at once.
func TestJobs(t *testing.T) {
	suite.In(t, suite.Seeds, suite.Sample)
	seeds, total := max(*flagSeeds/4, 1), judge.Figures{}
	for seed := *flagFirst; seed < *flagFirst+uint64(seeds); seed++ {
		o := memoryOptions(seed)
		o.Jobs, o.Queuers, o.Javalikes, o.Terms = 3, 0, 0, *flagTerms/2
		out := memory(t, o)
		for _, v := range out.Violations {
			t.Errorf("%s at %v: %s; want no violation\n%s", v.Property, v.At, v.Text,
				judge.Story(out.History, v.At-*flagBefore, v.At))
		}
		if t.Failed() {
			t.Fatalf("repeat with: go -C test test ./faults/election -run 'TestJobs$' -seeds 1 -first %d", seed)
		}
		total.Add(out.Figures)
	}
	t.Logf("%d contests:\n%s", seeds, figures(total))
	for _, name := range []string{
		"ended by a kill", "ended by a pause", "ended by resigning", "lost in doubt", "new leaders", "shims killed",
		"shims parted from the store",
	} {
		if *flagSeeds >= enoughSeeds && total[name] < seeds {
			t.Errorf("got %d %s; want at least %d", total[name], name, seeds)
		}
	}
}

// TestJobFailover kills and pauses real copies of a job that has the default timeout.
func TestJobFailover(t *testing.T) {
	suite.In(t, suite.Faults)
	binary := buildJob(t, "./job")
	t.Run("three members", func(t *testing.T) {
		members := peer.Serve(t, 3, peer.HquorumOptions{})
		j := jobs{t, binary, []string{members[0].Addr(), members[1].Addr(), members[2].Addr()}}
		j.kill()
		leader, other := j.start("/lasting", false)
		member, _, err := peer.Leader(t.Context(), members)
		peer.Need(t, err)
		peer.Need(t, member.Restart())
		peer.Need(t, leader.Signal(syscall.SIGSTOP))
		time.Sleep(3 * time.Second)
		peer.Need(t, leader.Signal(syscall.SIGCONT))
		time.Sleep(10 * time.Second)
		if leader.Said("stops") || other.Said("leads") {
			t.Fatalf("the copies said %q and %q; want one term", leader.LogTail(5), other.LogTail(5))
		}
		peer.Need(t, leader.Signal(syscall.SIGSTOP))
		j.await(other, "leads")
		peer.Need(t, leader.Signal(syscall.SIGCONT))
		j.await(leader, "stops")
	})
	t.Run("an external etcd", func(t *testing.T) {
		etcd, err := peer.StartEtcd(t.Context(), peer.EtcdOptions{})
		peer.Need(t, err)
		peer.Own(t, etcd)
		server := peer.Serve(t, 1, peer.HquorumOptions{EtcdEndpoints: []string{etcd.Endpoint()}})[0]
		jobs{t, binary, []string{server.Addr()}}.kill()
	})
	t.Run("ZooKeeper", func(t *testing.T) {
		z, err := peer.StartZooKeeper(t.Context(), peer.ZooKeeperOptions{})
		peer.Need(t, err)
		peer.Own(t, z)
		jobs{t, binary, []string{z.Addr()}}.failOver(false, 11*time.Second) // 8 s, a tick, and the election
	})
}

func buildJob(t *testing.T, dir string) (binary string) {
	binary = filepath.Join(t.TempDir(), "job")
	if out, err := exec.Command("go", "build", "-o", binary, dir).CombinedOutput(); err != nil {
		t.Fatalf("go build: %v; want the job\n%s", err, out)
	}
	return binary
}

// jobs starts copies of ./job.
type jobs struct {
	t       *testing.T
	binary  string
	servers []string
}

// start starts two copies, and waits until the servers have found their ports.
func (j jobs) start(parent string, listen bool) (leader, other *peer.Process) {
	start := func() *peer.Process {
		p, err := peer.Command(j.t.TempDir(), "job", nil, j.binary,
			"-quorum", strings.Join(j.servers, ","), "-parent", parent, fmt.Sprint("-listen=", listen))
		peer.Need(j.t, err)
		peer.EndWith(j.t, p.Kill)
		return p
	}
	leader = start()
	j.await(leader, "leads")
	other = start()
	time.Sleep(3 * time.Second)
	if leader.Said("stops") || other.Said("leads") {
		j.t.Fatalf("the copies said %q and %q; want one term", leader.LogTail(5), other.LogTail(5))
	}
	return leader, other
}

func (j jobs) await(p *peer.Process, text string) {
	j.t.Helper()
	poll.Until(j.t, time.Minute, "a copy to say "+text, func() bool { return p.Said(text) })
}

// kill measures the failover after a kill, with and without a listening port.
func (j jobs) kill() {
	j.failOver(false, 10*time.Second)
	j.failOver(true, time.Second)
}

func (j jobs) failOver(listen bool, limit time.Duration) {
	leader, other := j.start(fmt.Sprint("/port-", listen), listen)
	killed := time.Now()
	peer.Need(j.t, leader.Kill())
	j.await(other, "leads")
	took := time.Since(killed)
	j.t.Logf("port: %v, failover after %v", listen, took)
	if took > limit {
		j.t.Errorf("port: %v, got a failover after %v; want it within %v", listen, took, limit)
	}
}
