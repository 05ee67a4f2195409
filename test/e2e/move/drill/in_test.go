package drill

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
)

const (
	moved = "hquorum serves the clients"
	taken = "hquorum is taking over now"
)

// moveIn moves to hquorum. The first attempt has a trouble. After a refusal, the operator does what status says.
func (d *drill) moveIn(t trouble) {
	const attempts = 6 // a leader can step down too early in any of them
	intruder := pick(d, "", "", "hquorum move --dry-run", "hquorum move")
	rehearsal := pick(d, "", "", "hquorum move 2>&1 | true")
	d.join()
	for range attempts {
		d.until(d.here, "hquorum move --dry-run", "success", screen.succeeded)
		if rehearsal != "" {
			d.run(d.here, rehearsal)
			d.status("`hquorum move`")
		}
		if d.attempt(t, intruder) {
			d.check()
			d.status(moved)
			return
		}
		t, intruder, rehearsal = trouble{}, "", ""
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
func (d *drill) attempt(t trouble, intruder string) bool {
	move := d.begin(d.here, "exec hquorum move")
	poll.Until(d, limit, "the order", func() bool { return move.says("starts them again") || !move.Alive() })
	if intruder != "" && move.Alive() {
		other := d.run(d.others[0], intruder)
		if other.succeeded() || !move.Alive() {
			d.Errorf("%s beside a move: got\n%s\nwant a refusal, and the move to go on", intruder, move.text())
		}
	}
	if move.Alive() {
		d.finish(d.during(t, d.stopCommand(move)))
		d.outwait(t, move)
	}
	if d.finish(move).succeeded() {
		return true
	}
	next := d.status(moved, "Start the ZooKeepers", "`hquorum move`")
	if next.says(moved) {
		return true
	}
	if next.says("no member reports") {
		d.shows(next, 0, "up to date")
	}
	d.start(zookeeper, d.hosts...)
	d.check()
	if next.says("restart hquorum") {
		d.join()
	}
	return false
}

// stopCommand returns the last command that the move has printed. Release 1.3.0 prints only the order.
func (d *drill) stopCommand(move screen) string {
	if move.says("for host in") {
		return d.printed(move, `(for host in .*)`)
	}
	return regexp.MustCompile(`(\S+) \(server\.\d\),?`).
		ReplaceAllString(d.printed(move, `the leader last: (.*)`), "ssh $1 systemctl disable --now zookeeper;")
}

// outwait ends a trouble after the ZooKeepers have stopped. If it keeps hquorum from taking over, a colleague starts
// them again first.
func (d *drill) outwait(t trouble, move screen) {
	if t.unit == hquorum && (slices.Contains(t.hosts, d.here) || len(t.hosts) > 1 && !d.external) {
		_ = move.Wait(3 * time.Second) // it may hang
		if !move.says(taken) {
			d.start(zookeeper, d.hosts...)
			d.check()
		}
	}
	d.heal(t)
	const obstacle = "stop the program that uses the address"
	poll.Until(d, limit, "the move to end", func() bool { return move.says(obstacle) || !move.Alive() })
	if move.says(obstacle) {
		d.stop(zookeeper, d.hosts...)
	}
}

// afterMove may tidy up as the manual says, and may let a cluster manager start the old ZooKeepers.
func (d *drill) afterMove() {
	if !d.oneIn(3) {
		d.must("sed -i /^join/d hquorum.yaml", d.hosts...)
	}
	if d.oneIn(4) {
		d.strays(pick(d, d.others, d.hosts))
		d.check()
	}
}

// strays reboots machines, whose ZooKeepers get the ports first. hquorum cannot prevent that, so nobody writes.
func (d *drill) strays(hosts []string) {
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
			return c.says("exit 3") && c.says("runs again")
		})
	}
	block := d.printed(d.status("Stop these ZooKeepers"), "`(mv\\s[^`]*)`")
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
