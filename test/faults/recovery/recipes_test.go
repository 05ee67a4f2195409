package recovery

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/test/harness/manual"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// recipe stages a disaster, follows the manual's instructions for it, and records in the drill what the manual
// promises.
type recipe struct {
	name   string
	follow func(*drill)
}

var (
	forMembers = []recipe{
		{"a restore", (*drill).lostQuorum}, {"two lost disks", (*drill).twoLostDisks},
		{"a replaced machine", (*drill).replacedMachine}, {"a deleted /hbase", (*drill).deletedHBase},
		{"two hung disks", (*drill).twoHungDisks}, {"a needless survivor", (*drill).needlessSurvivor},
		{"data put back", (*drill).dataPutBack}, {"new addresses", (*drill).newAddresses},
	}
	forEtcd = []recipe{
		{"a restored etcd", (*drill).restoredEtcd}, {"a lost tree", (*drill).lostTree},
		{"a replaced machine", (*drill).replacedMachine}, {"a leftover option", (*drill).leftoverOption},
		{"two restores", (*drill).twoRestores},
	}
)

// backUp installs the hourly job, lets run-parts run it as cron does, and copies its newest file to last.snap.
func (d *drill) backUp() {
	h, page := d.servers[0], manual.Read(d.T, "backups.md", "## The hourly job")
	job := d.localize(h, page.Code("/etc/cron.hourly/"))
	d.must(errors.Join(os.RemoveAll(job), os.MkdirAll(filepath.Dir(job), 0o755)))
	d.must(os.WriteFile(job, []byte(d.localize(h, page.Block())), 0o644)) // as an editor saves it
	d.run(h, page.Code("chmod "))
	d.run(h, page.Code("run-parts "))
	d.run(d.servers[0], `cp "$(ls -t /backup/hquorum-*.snap | head -n 1)" last.snap`)
}

func (d *drill) lostQuorum() {
	d.backUp()
	saved := d.tree
	d.work()
	d.restore(saved)
}

func (d *drill) deletedHBase() {
	saved, at := d.tree, d.moment()
	d.run(d.servers[0], "hquorum zk --zk "+d.servers[0].Addr()+" deleteall --force /hbase")
	save := manual.Read(d.T, "backups.md", "`/hbase` was deleted").Block()
	d.runCommands(d.servers[0], strings.Replace(save, "03:11", at, 1))
	d.restore(saved)
}

// restore restores last.snap, which must contain the tree given as saved.
func (d *drill) restore(saved tree) {
	page := manual.Read(d.T, "backups.md", "## Restoring")
	page.SkipPast("A restore ends all sessions")
	page.SkipPast("Stop all members, and move what is left of `/var/lib/hquorum` aside")
	d.each(stop, d.servers...)
	for _, h := range d.servers {
		d.must(os.Rename(h.DataDir(), filepath.Join(d.TempDir(), "aside")))
	}
	d.run(d.servers[0], page.Code("hquorum "))
	page.SkipPast("Start that member, and then the empty ones")
	d.each(start, d.servers[0])
	d.each(launch, d.servers[1:]...)
	d.tree, d.sessionsEnd, d.historyServer = saved, true, nil
}

func (d *drill) replacedMachine() {
	lost := d.servers[2]
	d.each(kill, lost)
	d.work()
	manual.Read(d.T, "operations.md", "## Replacing a lost machine").SkipPast("Start it with an empty data directory")
	d.each(wipe, lost)
	d.each(launch, lost)
}

// newAddresses gives all members other peer ports at once.
func (d *drill) newAddresses() {
	page := manual.Read(d.T, "backups.md", "## All addresses have changed at once")
	page.SkipPast("Stop HBase and all members")
	last, others := d.servers[0], d.servers[1:]
	d.each(stop, others...)
	d.each(stop, last)
	page.SkipPast("put the new addresses into `members`")
	members := peer.OtherPorts(d.T, last.Option("--members"))
	for _, h := range d.servers {
		h.Drop("--members")
		h.Replace(h.Binary(), "--members", members)
	}
	page.SkipPast("On the member that stopped last, run [the commands above]")
	d.runCommands(last, d.surviveCommands())
	d.each(launch, last)
	page.SkipPast("start them empty")
	d.each(wipe, others...)
	d.awaitSurvivor()
}

func (d *drill) lostTree() {
	if d.random.IntN(2) == 0 {
		d.must(d.etcd.Kill())
		d.startEtcd(d.etcd.Endpoint())
	} else {
		admin, err := clientv3.New(clientv3.Config{Endpoints: []string{d.etcd.Endpoint()}, DialTimeout: time.Minute})
		d.must(err)
		defer admin.Close()
		_, err = admin.Delete(d.Context(), "/hquorum/", clientv3.WithPrefix())
		d.must(err)
	}
	page := manual.Read(d.T, "etcd.md", "## A lost tree")
	page.SkipPast("This ends all sessions")
	page.SkipPast("the only copy is in the servers' memory")
	page.SkipPast("Stop all servers")
	d.each(stop, d.servers...)
	d.runCommands(d.servers[0], page.Block())
	d.runCommands(d.servers[0], page.Block())
	page.SkipPast("Start the servers")
	d.each(launch, d.servers...)
	d.sessionsEnd = true
}
