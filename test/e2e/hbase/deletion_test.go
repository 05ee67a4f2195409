package hbase

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// zkcli runs the class of `hbase zkcli`.
func (w *watchedCluster) zkcli(args ...string) error {
	command := w.cluster.Java(128, "org.apache.hadoop.hbase.zookeeper.ZKMainServer", args...)
	if out, err := exec.CommandContext(w.ctx, command[0], command[1:]...).CombinedOutput(); err != nil {
		return fmt.Errorf("zkcli %s: %w: %s", args, err, out[max(len(out)-500, 0):])
	}
	return nil
}

func deleteRunning(s *stagedCluster) {
	s.must(s.zkcli("delete", "/hbase/running"))
	advice := s.awaitFinding("T7")
	if verdicts, _ := s.verdicts(); verdicts[0].State != string(monitor.Critical) {
		s.t.Errorf("got %q, want a critical verdict", verdicts[0])
	}
	s.must(errors.Join(s.survivor.Wait(spare), s.victim.Wait(spare)))
	if strings.Contains(advice, "stop any master that still runs") {
		s.terminate(s.master)
	}
	s.restartDeadServers()
	s.awaitHealthy()
}

// deleteMetaLocation follows the part of the advice that is meant for the cluster's version.
func deleteMetaLocation(s *stagedCluster) {
	s.must(s.zkcli("delete", "/hbase/meta-region-server"))
	s.awaitFinding("T2", "restart the active master", "`move '1588230740'`")
	if s.cluster.Options().Version == peer.HBase24 {
		s.stage("move", "1588230740")
	} else {
		s.terminate(s.master)
		s.restartDeadServers()
	}
	s.awaitHealthy()
}

// deleteCluster deletes /hbase while a peer has a backlog, of which the only copy is in oldWALs.
func deleteCluster(s *stagedCluster) {
	s.must(s.cluster.AddClass(s.ctx, "testdata/Sink.java"))
	s.must(s.client.Create(s.ctx, "copied", family))
	s.must(s.client.Do(s.ctx, nil, "replicate", "copied", family))
	s.java("Sink", "add")
	s.java("Ledger", "write", "copied", "unshipped")
	s.java("Sink", "roll")
	s.must(s.await(spare, "the deletion", func(context.Context) (bool, error) {
		return true, s.zkcli("deleteall", "/hbase") // fails if HBase creates a znode meanwhile
	}))
	s.awaitFinding("T6")
	screen := s.doctorOutput()
	s.log("%s", screen)
	s.kill(s.master, s.survivor, s.victim)
	s.restoreAsPrinted(screen)

	var err error
	s.master, err = s.cluster.StartAt(peer.Master, s.master.Port,
		"hbase.master.cleaner.interval=1000", "hbase.master.logcleaner.ttl=1")
	s.must(err)
	s.restartDeadServers()
	time.Sleep(5 * time.Second) // for the cleaner
	s.java("Sink", "enable")
	s.must(s.await(2*spare, "the peer to catch up", func(context.Context) (bool, error) {
		shipped, err := filepath.Glob(filepath.Join(s.cluster.Dir, "shipped", "*-unshipped*"))
		if len(shipped) != 6*batchRows {
			err = fmt.Errorf("got %d rows, want %d", len(shipped), 6*batchRows)
		}
		return true, err
	}))
	s.awaitHealthy()
}

var snapshotCommand = regexp.MustCompile("`hquorum (snapshot [^`]+)`")

// restoreAsPrinted pastes the first member's commands into a shell, and restarts the quorum around the restore.
func (w *watchedCluster) restoreAsPrinted(screen string) {
	dir := w.t.TempDir()
	for _, command := range snapshotCommand.FindAllStringSubmatch(screen, -1) {
		if strings.HasPrefix(command[1], "snapshot restore") {
			w.stopQuorum(strings.Contains(command[1], "--data-dir"))
		}
		shell := exec.CommandContext(w.ctx, "sh", "-ec", w.members[0].Binary()+" "+command[1])
		shell.Dir = dir
		out, err := shell.CombinedOutput()
		w.log("%s\n%s", command[0], out)
		w.must(err)
	}
	for _, m := range w.members {
		if !m.Alive() {
			w.must(m.Launch())
		}
	}
	for _, m := range w.members {
		w.must(m.Ready(w.ctx, spare))
	}
}

func (w *watchedCluster) stopQuorum(moveAside bool) {
	for _, m := range w.members {
		w.must(m.Terminate(spare))
		if moveAside {
			w.must(os.Rename(m.DataDir(), m.DataDir()+".aside"))
		}
	}
}

// writeForeignZnodes triggers each rule that advises deleting a znode, and then R13 for a server that is gone for good.
func writeForeignZnodes(s *stagedCluster) {
	tool := peer.Client(s.t, s.quorum.Addr(), time.Minute)
	create := func(path string, data []byte) {
		_, err := tool.Create(path, data, 0, zk.WorldACL(zk.PermAll))
		s.must(err)
	}
	gone := payload.ServerName{Host: "localhost", Port: 1, StartCode: 1}
	create("/hbase/draining/"+gone.String(), nil)
	create("/hbase/rs/notes", nil)
	s.deleteAsPrinted("R3", "PATH", "/hbase/rs/notes")
	s.terminate(s.master)
	s.must(s.await(spare, "the master's session to end", func(context.Context) (bool, error) {
		held, _, err := tool.Exists("/hbase/master")
		return !held, err
	}))
	create("/hbase/master", payload.Encode("tool", payload.Master{Server: gone}))
	s.deleteAsPrinted("M3")
	create("/hbase/master", []byte("down for maintenance"))
	s.deleteAsPrinted("M4")
	s.restartDeadServers()
	s.deleteAsPrinted("D1", "SERVER", gone.String())
	s.kill(s.victim)
	s.awaitFinding("R13", "`clear_deadservers`")
	s.must(s.await(spare, "the master to forget the server", func(context.Context) (bool, error) {
		time.Sleep(3 * time.Second)
		s.stage("clear-dead") // the master declines until it has recovered the server
		return !strings.Contains(s.doctorOutput(), " R13 "), nil
	}))
	s.expectNoFindings()
}

// deleteAsPrinted waits for a rule's finding, and runs the `hbase zkcli` command in its advice. fill holds pairs of a
// placeholder and its value.
func (w *watchedCluster) deleteAsPrinted(rule string, fill ...string) {
	advice := regexp.MustCompile("  " + rule + "  (?:.+\n)+?.*`hbase zkcli ([^`]+)`")
	var found []string
	w.must(w.await(2*spare, rule, func(context.Context) (bool, error) {
		time.Sleep(time.Second)
		found = advice.FindStringSubmatch(w.ask(w.views()[0], "doctor", "--all"))
		return found != nil, nil
	}))
	w.must(w.zkcli(strings.Fields(strings.NewReplacer(fill...).Replace(found[1]))...))
}
