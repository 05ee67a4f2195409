package recovery

import (
	"os"
	"path/filepath"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/test/harness/manual"
)

// recipe stages a disaster, follows the manual, and notes in the drill what the page promises.
type recipe struct {
	name   string
	follow func(*drill)
}

var (
	forMembers = []recipe{
		{"a restore", (*drill).lostQuorum}, {"two lost disks", (*drill).twoLostDisks},
		{"a replaced machine", (*drill).replacedMachine}, {"a deleted /hbase", (*drill).deletedHBase},
	}
	forEtcd = []recipe{
		{"a restored etcd", (*drill).restoredEtcd}, {"a lost tree", (*drill).lostTree},
		{"a replaced machine", (*drill).replacedMachine},
	}
)

// backUp runs the hourly script, and copies its newest file to last.snap.
func (d *drill) backUp() {
	d.run(d.servers[0], manual.Read(d.T, "backups.md", "# Backups").Block())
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
	d.paste(d.servers[0], strings.Replace(save, "03:11", at, 1))
	d.restore(saved)
}

// restore restores last.snap, which must have the tree saved.
func (d *drill) restore(saved tree) {
	page := manual.Read(d.T, "backups.md", "## Restoring")
	page.Says("Stop all members, and move what is left of `/var/lib/hquorum` aside")
	d.each(stop, d.servers...)
	for _, h := range d.servers {
		d.must(os.Rename(h.DataDir(), filepath.Join(d.TempDir(), "aside")))
	}
	d.run(d.servers[0], page.Code("hquorum "))
	page.Says("Start that member, and then the empty ones")
	d.each(start, d.servers[0])
	d.each(launch, d.servers[1:]...)
	page.Says("A restore ends all sessions")
	d.tree, d.sessionsEnd, d.witness = saved, true, nil
}

// twoLostDisks may have a survivor that has missed the last writes, and the lock among them.
func (d *drill) twoLostDisks() {
	saved, lags := d.tree, d.random.IntN(2) == 0
	if lags {
		d.each(stop, d.servers[0])
		d.work()
	}
	d.each(kill, d.servers[1:]...)
	d.each(wipe, d.servers[1:]...)
	page := manual.Read(d.T, "backups.md", "Two of three disks are lost")
	if lags { // otherwise the holder shows that sessions continue
		page.Says("stop all clients first")
		d.holder.Close()
		d.startHolder()
		d.tree, d.sessionsEnd = saved, true
	}
	page.Says("start the others empty")
	d.paste(d.servers[0], page.Block())
	d.each(launch, d.servers[1:]...)
}

func (d *drill) replacedMachine() {
	lost := d.servers[2]
	d.each(kill, lost)
	d.work()
	manual.Read(d.T, "operations.md", "## Replacing a lost machine").Says("start it with an empty data directory")
	d.each(wipe, lost)
	d.each(launch, lost)
}

// restoredEtcd has one server that knows nothing of the lost writes, and one that has restarted among them.
func (d *drill) restoredEtcd() {
	unaware, backup, saved := d.servers[2], filepath.Join(d.TempDir(), "backup"), d.tree
	d.each(stop, unaware)
	d.must(d.etcd.Snapshot(d.Context(), backup))
	d.work()
	d.each(stop, d.servers[0])
	d.each(start, d.servers[0])
	d.work()
	d.remember()
	if d.random.IntN(2) == 0 {
		d.each(wipe, unaware)
	}

	page := manual.Read(d.T, "etcd.md", "## Restoring etcd")
	page.Says("Stop all servers")
	d.each(stop, d.servers[:2]...)
	d.must(d.etcd.Restore(d.Context(), backup))
	d.must(d.etcd.Restart())
	page.Says("Start each server")
	option := strings.TrimPrefix(page.Code("--"), "--")
	page.Says("in any order")
	d.tree, d.sessionsEnd = saved, true
	d.shuffle()
	for i, h := range d.servers {
		h.SetEnv("HQUORUM_" + strings.ToUpper(option) + "=true")
		d.each(launch, h)
		h.SetEnv()
		if i == 0 {
			d.must(h.Ready(d.Context(), patience))
			d.checkLock()
		}
	}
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
	page.Says("Stop all servers")
	d.each(stop, d.servers...)
	d.paste(d.servers[0], page.Block())
	page.Says("This ends all sessions")
	d.each(launch, d.servers...)
	d.sessionsEnd = true
}
