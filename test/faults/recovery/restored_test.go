package recovery

import (
	"os"
	"path/filepath"

	"github.com/hquorum/hquorum/test/harness/manual"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// restoredEtcd restores etcd from a backup. One server knows nothing of the lost writes, and another one has restarted
// between them.
func (d *drill) restoredEtcd() {
	unaware, backup, saved := d.servers[2], filepath.Join(d.TempDir(), "backup"), d.tree
	d.each(stop, unaware)
	d.must(d.etcd.Snapshot(d.Context(), backup))
	d.work()
	d.each(stop, d.servers[0])
	d.each(start, d.servers[0])
	d.work()
	d.rememberPast()
	if d.random.IntN(2) == 0 {
		d.each(wipe, unaware)
	}

	page := manual.Read(d.T, "etcd.md", "## Restoring etcd")
	page.SkipPast("Stop all servers")
	d.each(stop, d.servers[:2]...)
	d.must(d.etcd.Restore(d.Context(), backup))
	d.must(d.etcd.Restart())
	page.SkipPast("Start each server")
	page.SkipPast("`--restored`")
	page.SkipPast("in any order")
	d.tree, d.sessionsEnd = saved, true
	d.shuffle()
	for i, h := range d.servers {
		cannotKnow := h == unaware && hadOption(h)
		d.each(launchRestored, h)
		if i > 0 {
			continue
		}
		d.must(h.Ready(d.Context(), waitLimit))
		if !cannotKnow {
			d.checkLock()
		} else if !h.Said("It cannot tell") { // the next server ends the sessions
			d.Errorf("the server has logged\n%s\nwant it to say that it cannot tell", h.LogTail(20))
		}
	}
}

// launchRestored starts a server with --restored, for this start only.
func launchRestored(h *peer.Hquorum) error {
	h.SetEnv("HQUORUM_RESTORED=true")
	defer h.SetEnv()
	return h.Launch()
}

// hadOption reports whether the server remembers that its last start had --restored.
func hadOption(h *peer.Hquorum) bool {
	_, err := os.Stat(filepath.Join(h.DataDir(), "RESTORED"))
	return err == nil
}

// twoRestores restores etcd twice, with no start without --restored in between.
func (d *drill) twoRestores() {
	d.restoredEtcd()
	d.awaitAll()
	d.work()
	d.restoredEtcd()
}

// leftoverOption restarts all servers with the option of an earlier restore, and then removes it.
func (d *drill) leftoverOption() {
	d.restoredEtcd()
	d.awaitAll()
	d.work()
	d.each([]func(*peer.Hquorum) error{kill, stop}[d.random.IntN(2)], d.servers...)
	d.each(launchRestored, d.servers...)
	d.awaitAll()
	d.sessionsEnd = false
	d.checkLock()
	d.awaitOutput(d.servers[0], "doctor", "Q25", "Remove --restored")
	for _, h := range d.servers {
		d.each(stop, h)
		d.each(start, h)
	}
	d.awaitAll()
	d.awaitResolved(d.servers[0], "Q25")
}
