package drill

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
)

const (
	movedText    = "hquorum serves the clients"
	takeoverText = "hquorum is taking over now"
)

// moveIn moves to hquorum. The first attempt runs under the fault t. After a refusal, the operator follows the advice
// of `hquorum status`.
func (d *drill) moveIn(t fault) {
	const attempts = 6 // a leader can step down too early in any of them
	rivalCommand := pick(d, "", "", "hquorum move --dry-run", "hquorum move")
	rehearsal := pick(d, "", "", "hquorum move 2>&1 | true")
	d.join()
	for range attempts {
		d.until(d.here, "hquorum move --dry-run", "success", screen.succeeded)
		if rehearsal != "" {
			d.run(d.here, rehearsal)
			d.status("`hquorum move`")
		}
		if d.attempt(t, rivalCommand) {
			d.check()
			d.status(movedText)
			return
		}
		t, rivalCommand, rehearsal = fault{}, "", ""
	}
	d.Fatalf("no way out: %d attempts to move have failed; want one to succeed", attempts)
}

func (d *drill) join() {
	d.stop(hquorum, d.hosts...)
	d.must("cp joining.yaml hquorum.yaml", d.hosts...)
	d.start(hquorum, d.hosts...)
	poll.Until(d, limit, "hquorum to start", func() bool {
		p := d.units[d.here+hquorum].running()
		return p != nil && (p.Said("following the ZooKeeper") || p.Said("on standby"))
	})
}

// attempt runs hquorum move once, and reports whether hquorum has taken over.
func (d *drill) attempt(t fault, rivalCommand string) bool {
	move := d.begin(d.here, "exec hquorum move")
	poll.Until(d, limit, "the order", func() bool { return move.contains("starts them again") || !move.Alive() })
	if rivalCommand != "" && move.Alive() {
		other := d.run(d.others[0], rivalCommand)
		if other.succeeded() || !move.Alive() {
			d.Errorf("%s beside a move: got\n%s\nwant a refusal, and the move to go on", rivalCommand, move.text())
		}
	}
	if move.Alive() {
		d.finish(d.beginWithFault(t, d.stopCommand(move)))
		d.endFault(t, move)
	}
	if d.finish(move).succeeded() {
		return true
	}
	next := d.status(movedText, "Start the ZooKeepers", "`hquorum move`")
	if next.contains(movedText) {
		return true
	}
	if next.contains("no member reports") {
		d.expectCount(next, 0, "up to date")
	}
	d.start(zookeeper, d.hosts...)
	d.check()
	if next.contains("restart hquorum") {
		d.join()
	}
	return false
}

// stopCommand returns the latest command for stopping the ZooKeeper servers that the move has printed. Release 1.3.0
// prints only their order, so the command is built from that.
func (d *drill) stopCommand(move screen) string {
	if move.contains("for host in") {
		return d.lastMatch(move, `(for host in .*)`)
	}
	return regexp.MustCompile(`(\S+) \(server\.\d\),?`).
		ReplaceAllString(d.lastMatch(move, `the leader last: (.*)`), "ssh $1 systemctl disable --now zookeeper;")
}

// endFault heals a fault after the ZooKeeper servers have stopped. If the fault keeps hquorum from taking over, it
// first starts them again, as another operator might.
func (d *drill) endFault(t fault, move screen) {
	restarted := false
	if t.unit == hquorum && (slices.Contains(t.hosts, d.here) || len(t.hosts) > 1 && !d.external) {
		_ = move.Wait(3 * time.Second) // it may hang
		if restarted = !move.contains(takeoverText); restarted {
			d.start(zookeeper, d.hosts...)
			d.check()
		}
	}
	d.heal(t)
	const obstacle = "stop the program that uses the address"
	if restarted {
		_ = move.Wait(10 * time.Second) // the fault usually ends it
		if move.Alive() && !move.contains(obstacle) {
			// It has outlasted the fault, and still waits for the ZooKeepers to stop.
			d.finish(d.begin(d.here, d.stopCommand(move)))
		}
	}
	poll.Until(d, limit, "the move to end", func() bool { return move.contains(obstacle) || !move.Alive() })
	if move.contains(obstacle) {
		d.stop(zookeeper, d.hosts...)
	}
}

// afterMove may tidy up as the manual says, and may let a cluster manager start the old ZooKeepers.
func (d *drill) afterMove() {
	if !d.oneIn(3) {
		d.must("sed -i /^join/d hquorum.yaml", d.hosts...)
	}
	if d.oneIn(4) {
		d.startOldZooKeepers(pick(d, d.others, d.hosts))
		d.check()
	}
}

// startOldZooKeepers simulates a reboot of machines on which the old ZooKeeper servers bind the client ports first.
// hquorum cannot prevent that, so the clients do not write meanwhile.
func (d *drill) startOldZooKeepers(hosts []string) {
	seen := d.check()
	d.gate.Lock()
	defer d.gate.Unlock()
	d.stop(hquorum, hosts...)
	d.start(zookeeper, hosts...)
	for _, host := range hosts {
		poll.UntilNil(d, limit, "an old ZooKeeper", func() error { _, err := readRoot(host); return err })
	}
	if conn, err := connect(hosts[0], seen); err == nil {
		conn.Close()
		d.Errorf("an old ZooKeeper accepts a client that has seen zxid %#x; want a refusal", seen)
	}
	d.start(hquorum, hosts...)
	for _, host := range d.hosts {
		d.until(host, "hquorum doctor; echo exit $?", "a critical problem", func(c screen) bool {
			return c.contains("exit 3") && c.contains("runs again")
		})
	}
	block := d.lastMatch(d.status("Stop these ZooKeepers"), "`(mv\\s[^`]*)`")
	d.stop(zookeeper, hosts...)
	d.must("cd zk && "+strings.Join(strings.Fields(block), " "), d.hosts...)

	d.stop(hquorum, hosts[0])
	began := time.Now()
	d.start(zookeeper, hosts[0])
	poll.Until(d, limit, "a blocked ZooKeeper to exit", func() bool {
		return d.units[hosts[0]+zookeeper].endedSince(began)
	})
	d.stop(zookeeper, hosts[0])
	d.start(hquorum, hosts[0])
}
