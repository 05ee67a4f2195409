package drill

import (
	"syscall"

	"github.com/hquorum/hquorum/internal/testkit/poll"
)

const stepsPattern = `(?s)on this machine:\n\n(.*?)\n\n`

// leave returns the command that begins the way back.
func (d *drill) leave() string {
	const command = "hquorum leave --config hquorum.yaml zk"
	if d.logDir {
		return command + " --log-dir logs"
	}
	return command
}

// goBack goes back to ZooKeeper, perhaps after a cancelled attempt.
func (d *drill) goBack() {
	if d.oneIn(3) {
		d.runWithFault(d.briefFault(), d.leave())
		d.runWithFault(d.briefFault(), "hquorum stay")
		d.until(d.here, "hquorum stay", "success", screen.succeeded)
		d.check()
		d.status("go back with `hquorum leave`")
	}
	var left screen
	d.survived = d.oneIn(5) && !d.external
	if d.survived {
		left = d.leaveAlone()
	} else {
		left = d.leaveTogether()
	}
	steps := d.lastMatch(left, stepsPattern)
	t := d.randomFault(hquorum, zookeeper)
	d.runWithFault(t, steps)
	d.check()
	if d.oneIn(3) {
		d.run(d.here, steps)
		d.check()
	}
	if d.survived {
		d.must("mv hquorum-data hquorum-data.lost", d.others...)
	}
}

// briefFault returns a random fault with a short delay, for a command that takes only a moment.
func (d *drill) briefFault() fault {
	t := d.randomFault(hquorum)
	t.delay /= 4
	return t
}

func (d *drill) leaveTogether() screen {
	if d.oneIn(3) {
		d.status(movedText)
		d.run(d.here, "touch before; "+d.leave()+" 2>&1 | true")
		d.must("find zk/version-2 -name 'snapshot.*' -newer before | grep .", d.here)
		d.status("to see the steps again")
	}
	first := d.runWithFault(d.briefFault(), d.leave())
	if first.succeeded() {
		return first
	}
	d.status("`hquorum leave`")
	return d.until(d.here, d.leave(), "success", screen.succeeded)
}

// leaveAlone goes back without a majority. A survivor may lack the very last writes, so it catches up first.
func (d *drill) leaveAlone() screen {
	d.gate.Lock()
	defer d.gate.Unlock()
	poll.UntilNil(d, limit, "the survivor to catch up", func() error { _, err := readRoot(d.here); return err })
	lost := fault{unit: hquorum, signal: syscall.SIGKILL, hosts: d.others}
	d.inject(lost)
	d.status("`hquorum member survive`")
	d.stop(hquorum, d.hosts...)
	d.heal(lost)
	d.must(d.lastMatch(d.run(d.here, d.leave()), "`(hquorum member survive.*)`"), d.here)
	return d.run(d.here, d.leave())
}

// afterReturn may start hquorum without `join` in its configuration, and check that it refuses the commands that would
// lose ZooKeeper's writes.
func (d *drill) afterReturn() {
	if !d.oneIn(3) || d.survived { // without data and without `join`, a member refuses to start
		return
	}
	d.must("sed -i /^join/d hquorum.yaml", d.hosts...)
	d.start(hquorum, d.hosts...)
	d.status("which runs at")
	d.expectRefusals("`join`")
	if d.oneIn(2) {
		d.stop(zookeeper, d.hosts...)
		d.expectRefusals("`join`")
		d.start(zookeeper, d.hosts...)
	}
	d.check()
}

func (d *drill) expectRefusals(advice string) {
	for _, command := range []string{"hquorum stay", "hquorum stay --for-good", d.leave(), "hquorum move"} {
		c := d.run(d.here, command)
		if c.succeeded() || !c.contains(advice) {
			d.Fatalf("%s: got %s; want a refusal with %s", command, c.text(), advice)
		}
	}
}
