package recovery

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/manual"
	"github.com/hquorum/hquorum/test/harness/peer"
)

func TestMain(m *testing.M) {
	lab.EnterDisk()
	m.Run()
}

// surviveCommands returns the manual's commands for the last surviving member, without the one that starts it.
func (d *drill) surviveCommands() string {
	page := manual.Read(d.T, "backups.md", "Two of three disks are lost")
	page.SkipPast("it ends all sessions")
	commands, starts := strings.CutSuffix(page.Block(), "systemctl start hquorum\n")
	if !starts {
		d.Fatalf("got the commands %q; want the last one to start hquorum", commands)
	}
	page.SkipPast("start them empty")
	return commands
}

// loseTwo destroys all members but the first.
func (d *drill) loseTwo() {
	d.each(kill, d.servers[1:]...)
	d.each(wipe, d.servers[1:]...)
}

// awaitSurvivor waits for the survivor, and starts the others. Nobody has stopped the lock's holder.
func (d *drill) awaitSurvivor() {
	d.must(d.servers[0].Ready(d.Context(), waitLimit))
	d.each(launch, d.servers[1:]...)
	d.sessionsEnd = true
	d.awaitOutput(d.servers[0], "doctor", "Q10", "may be lost")
}

// twoLostDisks destroys two members. At random, the survivor has missed the last writes, including the lock.
func (d *drill) twoLostDisks() {
	if saved, lags := d.tree, d.random.IntN(2) == 0; lags {
		d.each(stop, d.servers[0])
		d.work()
		d.tree = saved
	}
	d.loseTwo()
	d.runCommands(d.servers[0], d.surviveCommands())
	d.each(launch, d.servers[0])
	d.awaitSurvivor()
}

// moveToDisk restarts members on a disk that can hang. end starts them on a sound disk again.
func (d *drill) moveToDisk(members ...*peer.Hquorum) (disk *lab.Disk, end func()) {
	disk, err := lab.NewDisk(filepath.Join(peer.Folder(d), "disk"), false)
	d.must(err)
	for _, h := range members {
		h.SetEnter(disk.Enter...)
		d.each(stop, h)
		d.each(start, h)
		h.SetEnter()
		d.awaitAll()
	}
	return disk, func() { d.each(kill, members...); d.must(disk.Close()); d.each(launch, members...) }
}

// stall makes a disk hang, and ends a session of the first server. Without that write, the quorum would go on serving.
func (d *drill) stall(disk *lab.Disk) {
	c := d.connect(d.servers[0])
	defer c.Close()
	// A handshake shows the generation of the last restart up to 100 ms late. TestStaleHungMember covers a hang before
	// that.
	time.Sleep(time.Second)
	disk.Stalled.Store(true)
}

// twoHungDisks simulates an operator who stops the members whose disks hang only after the survivor has named them.
func (d *drill) twoHungDisks() {
	survivor, hung := d.servers[0], slices.Clone(d.servers[1:])
	disk, end := d.moveToDisk(hung...)
	defer end()
	for _, h := range hung {
		d.connect(h).Close()
	}
	d.stall(disk)
	names := []string{hung[0].Option("--name"), hung[1].Option("--name")}
	slices.Sort(names)
	d.awaitOutput(survivor, "doctor", "Q1", "disks that hang, on "+strings.Join(names, " and "), "member survive")

	d.runCommands(survivor, d.surviveCommands())
	d.each(launch, survivor)
	for i, h := range hung {
		for _, left := range hung[i:] {
			d.awaitOutput(survivor, "health", left.Option("--name")+" hangs", "stop hquorum on")
		}
		d.each(kill, h)
	}
	d.loseTwo()
	d.awaitSurvivor()
}

// TestStaleHungMember makes a member hang before the quorum's last generation begins. The survivor does not wait for
// that member, so the member must give way when it wakes up.
func TestStaleHungMember(t *testing.T) {
	suite.In(t, suite.Recovery)
	t.Parallel()
	newDrill(newSite(t, false), *seed).step(recipe{"a stale hung member", func(d *drill) {
		survivor, hung := d.servers[0], d.servers[1]
		disk, end := d.moveToDisk(hung)
		defer end()
		d.stall(disk)
		name := hung.Option("--name")
		d.awaitOutput(survivor, "doctor", "Member "+name+" is out of service. "+name+" serves no clients")
		d.each(stop, survivor)
		d.each(start, survivor)
		d.work()
		d.connect(survivor).Close()
		d.each(kill, d.servers[2])

		d.runCommands(survivor, d.surviveCommands())
		d.each(start, survivor)
		disk.Heal()
		poll.Until(d, waitLimit, "the woken member to give way", func() bool { return hung.Said("was removed") })
		d.loseTwo()
		d.awaitSurvivor()
	}})
}

// needlessSurvivor runs the recipe while the others serve. It must neither lose a write nor end a session.
func (d *drill) needlessSurvivor() {
	d.runCommands(d.servers[0], d.surviveCommands())
	d.work()
	d.rejoin()
}

// rejoin starts the first server, which must set its data aside, and returns the logged command that puts the data
// back.
func (d *drill) rejoin() (putBack string) {
	h := d.servers[0]
	d.each(launch, h)
	d.awaitAll()
	poll.Until(d, waitLimit, "the advice to delete the old data", func() bool { return h.Said("no longer need") })
	log, err := os.ReadFile(h.LogFile)
	d.must(err)
	commands := regexp.MustCompile("put it back with `(.*?)`").FindAllSubmatch(log, -1)
	if !h.Said("gave up") || commands == nil {
		d.Fatalf("the survivor has logged\n%s\nwant it to give up, and to say how to put its data back", log)
	}
	d.historyServer = nil // its history was moved aside, too
	return string(commands[len(commands)-1][1])
}

// dataPutBack loses the other members after a survivor has set its data aside, and then puts that data back.
func (d *drill) dataPutBack() {
	h, saved := d.servers[0], d.tree
	d.runCommands(h, d.surviveCommands())
	d.work()
	putBack := d.rejoin()
	d.loseTwo()
	d.each(stop, h)
	d.run(h, putBack)
	d.each(launch, h)
	d.tree, d.historyServer = saved, h
	d.awaitSurvivor()
}

// TestLeaveAfterSurvival goes back to ZooKeeper from a member that has missed the creation of a lock. The lock's holder
// must not find its session on ZooKeeper.
func TestLeaveAfterSurvival(t *testing.T) {
	suite.In(t, suite.Recovery)
	t.Parallel()
	d := newDrill(newSite(t, false), 0)
	d.work()
	h, saved := d.servers[0], d.tree
	d.connect(h).Close()
	d.each(stop, h)
	d.work()
	d.loseTwo()
	commands := manual.Read(t, "moving.md", "### Without a majority").Block()
	d.run(h, strings.ReplaceAll(commands, "/var/lib/zookeeper", "zookeeper"))
	d.run(h, "hquorum snapshot save --zk-data zookeeper left.snap")
	d.wantListing(h, "hquorum snapshot inspect left.snap "+parent, saved)
	got := d.run(h, "hquorum snapshot inspect -o json left.snap")
	if !regexp.MustCompile(`"sessions": 0\b`).MatchString(got) {
		t.Errorf("ZooKeeper gets %s; want no session", got)
	}
}
