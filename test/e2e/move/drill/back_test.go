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
		d.despite(d.briefTrouble(), d.leave())
		d.despite(d.briefTrouble(), "hquorum stay")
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
	steps := d.printed(left, stepsPattern)
	t := d.trouble(hquorum, zookeeper)
	d.despite(t, steps)
	d.check()
	if d.oneIn(3) {
		d.run(d.here, steps)
		d.check()
	}
	if d.survived {
		d.must("mv hquorum-data hquorum-data.lost", d.others...)
	}
}

// briefTrouble returns a trouble for a command that takes only a moment.
func (d *drill) briefTrouble() trouble {
	t := d.trouble(hquorum)
	t.delay /= 4
	return t
}

func (d *drill) leaveTogether() screen {
	if d.oneIn(3) {
		d.status(moved)
		d.run(d.here, "touch before; "+d.leave()+" 2>&1 | true")
		d.must("find zk/version-2 -name 'snapshot.*' -newer before | grep .", d.here)
		d.status("to see the steps again")
	}
	first := d.despite(d.briefTrouble(), d.leave())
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
	lost := trouble{unit: hquorum, signal: syscall.SIGKILL, hosts: d.others}
	d.cause(lost)
	d.status("`hquorum member survive`")
	d.stop(hquorum, d.hosts...)
	d.heal(lost)
	d.must(d.printed(d.run(d.here, d.leave()), "`(hquorum member survive.*)`"), d.here)
	return d.run(d.here, d.leave())
}

// afterReturn may start hquorum without the line join, and try the commands that would lose ZooKeeper's writes.
func (d *drill) afterReturn() {
	if !d.oneIn(3) || d.survived { // without data and without the line join, a member refuses to start
		return
	}
	d.must("sed -i /^join/d hquorum.yaml", d.hosts...)
	d.start(hquorum, d.hosts...)
	d.status("which runs at")
	d.refused("`join`")
	if d.oneIn(2) {
		d.stop(zookeeper, d.hosts...)
		d.refused("`join`")
		d.start(zookeeper, d.hosts...)
	}
	d.check()
}

func (d *drill) refused(advice string) {
	for _, command := range []string{"hquorum stay", "hquorum stay --for-good", d.leave(), "hquorum move"} {
		c := d.run(d.here, command)
		if c.succeeded() || !c.says(advice) {
			d.Fatalf("%s: got %s; want a refusal with %s", command, c.text(), advice)
		}
	}
}
