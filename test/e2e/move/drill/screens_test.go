package drill

import (
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestScreensGiveTheRightAdvice checks the warnings and hints that the commands print in unusual situations, and that
// they are absent otherwise.
func TestScreensGiveTheRightAdvice(t *testing.T) {
	suite.In(t, suite.MoveDrill)
	java := slices.Insert(peer.LeanZooKeeper(t, ""), 1, "-Dzookeeper.4lw.commands.whitelist=mntr")
	d := newDrill(newSite(t, peer.Current(t), java), suite.Seed(), "--secret-file secret")
	d.rehearsal()
	d.newLeader()
	d.moveIn(fault{})
	d.wrongDirectories()
	d.logDirectory()
}

// expectCount checks how often a screen shows each of the texts.
func (d *drill) expectCount(c screen, want int, texts ...string) {
	d.Helper()
	for _, text := range texts {
		if got := strings.Count(c.text(), text); got != want {
			d.Errorf("the screen shows %q %d times; want %d:\n%s", text, got, want, c.text())
		}
	}
}

func (d *drill) rehearsal() {
	const dryRun = "hquorum move --dry-run"
	advice := []string{"--4lw-whitelist srvr,stat,ruok,mntr\n", "--max-session-timeout 40000\n"}
	d.join()
	complete := func(c screen) bool { return c.succeeded() && !c.contains("hquorum's member") }
	d.expectCount(d.until(d.here, dryRun, "all members", complete), 1, advice...)
	d.expectCount(d.run(d.here, "hquorum health; hquorum quorum"), 1, "/readyz says 503", "3 of 3 members")
	d.stop(hquorum, d.others[0])
	d.until(d.here, dryRun, "a dead member", func(c screen) bool { return c.contains("member " + d.others[0]) })

	d.must(`printf '4lw-whitelist: srvr,mntr\nmax-session-timeout: 40000\n' >> joining.yaml`, d.hosts...)
	d.join()
	d.expectCount(d.until(d.here, dryRun, "all members", complete), 0, "--4lw-whitelist", "--max-session-timeout")
}

func (d *drill) newLeader() {
	move := d.begin(d.here, "exec hquorum move")
	poll.Until(d, limit, "the order", func() bool { return move.contains("; done") })
	d.status("already running on " + d.here)
	last := func() string { return d.lastMatch(move, `(\S+); do ssh`) }
	old := last()
	d.stop(zookeeper, old)
	poll.Until(d, limit, "a new order", func() bool { return last() != old })
	if response, err := peer.FourLetters(last()+":2181", "srvr"); !strings.Contains(response, "Mode: leader") {
		d.Errorf("the last in the new order says %q, %v; want the leader", response, err)
	}
	peer.Need(d, move.Signal(syscall.SIGINT))
	d.expectCount(d.finish(move), 1, "cancelled, nothing has changed", "the leader has changed")
	d.start(zookeeper, old)
	d.check()
}

func (d *drill) wrongDirectories() {
	d.expectCount(d.run(d.here, "hquorum leave zoo.cfg"), 1, "clients are served as before")
	d.expectCount(d.run(d.others[0], "hquorum stay"), 1, "nothing to do")
	d.stop(hquorum, d.here) // it misses the leave
	d.expectCount(d.until(d.others[1], "hquorum leave staging", "success", screen.succeeded), 2, "is not the dataDir")
	d.start(hquorum, d.here)
	d.status("to see the steps again")
	d.expectCount(d.run(d.others[0], "hquorum stay"), 1, "leave is cancelled")
	d.check()
}

// logDirectory goes back to ZooKeepers whose dataLogDir has an awkward name.
func (d *drill) logDirectory() {
	const logs = `"it's logs"`
	d.must("mkdir -p "+logs+"/version-2 && mv zk/version-2/log.* "+logs+"/version-2 && "+
		"echo dataLogDir=$PWD/"+logs+" >> zoo.cfg", d.hosts...)
	d.expectCount(d.run(d.here, d.leave()), 2, "with --log-dir")
	left := d.run(d.here, d.leave()+" --log-dir "+logs)
	d.expectCount(left, 0, "warning")
	d.must(d.lastMatch(left, stepsPattern), d.here)
	d.check()
	d.must("cd "+logs+" && find version-2.before-* | grep log.100000001 && ! ls version-2/log.100000001", d.hosts...)
}
