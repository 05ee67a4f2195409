package hbase

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/hquorum/hquorum/test/harness/peer"
)

// outage is a way in which HBase fails.
type outage struct {
	name string
	// main outages are staged on HBase 2.2, too.
	main bool
	// needsRepair allows the doctor to advise HBCK2. spares means that the judge may be served meanwhile.
	needsRepair, spares bool
	// says are parts of a problem that every member must report.
	says  []string
	cause func(*set) (cure func())
}

func says(parts ...string) []string { return parts }

// missedByDefault has the outages that need --hbase-counters. docs/doctor.md lists them, too.
var missedByDefault = map[peer.HBaseVersion][]string{
	peer.HBase26: {"file-damaged-halfway", "memstore-full"},
	peer.HBase22: {"memstore-full", "datanode-hangs", "datanode-hangs-under-load"},
}

var storageOutages = []outage{
	{name: "blocks-lost", main: true, says: says("C6 Reads of table judged", "BlockMissing"),
		cause: func(s *set) func() { return s.damageBlocks(os.Remove) }},
	{name: "file-damaged-halfway", spares: true, says: says("C6", "wrong checksums"), cause: func(s *set) func() {
		s.stage("fill")
		return s.damageBlocks(flipMiddle)
	}},
	{name: "files-deleted", says: says("C6 Reads of table judged", "FileNotFound"), cause: func(s *set) func() {
		s.flushJudged()
		s.stage("delete-files", s.target.Encoded)
		return s.truncate
	}},
	{name: "datanode-hangs", main: true, says: says("C5", "Check HDFS first"), cause: hangDataNode},
	{name: "wal-damaged", main: true, says: says("A5", "ServerCrashProcedure"), cause: func(s *set) func() {
		folder, file := "/hbase/WALs/"+s.victimName, "/"+strings.ReplaceAll(s.victimName, ",", "%2C")+".1700000000000"
		s.stage("write-junk", folder+file)
		s.kill(s.victim)
		s.revive()
		return func() { s.stage("move-aside", folder+"-splitting"+file) }
	}},
	{name: "hfile-damaged", main: true, says: says("A5", "TransitRegionStateProcedure"), cause: damageHFile},
	{name: "safe-mode", spares: true, says: says("A7", "CreateTable", "safe mode"), cause: func(s *set) func() {
		s.must(s.hdfs.Run(s.ctx, peer.DFSAdmin, "-safemode", "enter"))
		created := make(chan error, 1)
		go func() { created <- s.client.Create(s.ctx, "late", family) }()
		return func() {
			// If safe mode ends in the middle of an attempt, HBase creates the table without a descriptor.
			s.kill(s.master)
			s.must(s.hdfs.Run(s.ctx, peer.DFSAdmin, "-safemode", "leave"))
			s.awaitAborts()
			s.log("create: %v", <-created)
		}
	}},
	{name: "datanode-hangs-under-load", main: true, says: says("Check HDFS first"), cause: func(s *set) func() {
		defer s.stage("begin-puts")
		return hangDataNode(s)
	}},
	{name: "namenode-dies", cause: func(s *set) func() { return s.killHDFS(peer.NameNode) }},
	{name: "datanode-dies", cause: func(s *set) func() { return s.killHDFS(peer.DataNode) }},
}

var regionOutages = []outage{
	{name: "memstore-full", main: true, says: says("C7", "RegionTooBusyException"), cause: func(s *set) func() {
		defer s.stage("fill")
		return s.tell(s.victim, "hold-flush")
	}},
	{name: "space-quota", says: says("C7 Table judged exceeds"), cause: func(s *set) func() {
		s.stage("fill")
		s.stage("limit-space", "1000")
		return func() { s.stage("limit-space", "1000000000") }
	}},
	{name: "region-closed", main: true, needsRepair: true, says: says("A5 1 region of table judged is offline"),
		cause: func(s *set) func() {
			s.closeTarget()
			s.diagnosed("A5")
			s.serves(map[string]string{"/metrics": `hquorum_hbase_regions{cluster="/hbase",state="offline"} 1`})
			return s.assign
		}},
	{name: "hole-in-meta", main: true, needsRepair: true, says: says("A6", `from "3" to "4"`, "`move 'REGION'`"),
		cause: func(s *set) func() {
			s.stage("delete-row", s.target.Name)
			return s.moveAsAdvised
		}},
	{name: "server-forgets-regions", says: says("A5 3 regions", "restart it"), cause: func(s *set) func() {
		stop := s.tell(s.victim, "forget")
		return func() {
			stop()
			s.kill(s.victim)
			s.revive()
		}
	}},
	{name: "meta-names-wrong-server", says: says("A5", "does not serve it", "`move"), cause: func(s *set) func() {
		s.stage("misplace", s.target.Name, s.keeperName)
		return s.moveAsAdvised
	}},
	{name: "region-lost", needsRepair: true, says: says("A6", "missing"), cause: func(s *set) func() {
		s.closeTarget()
		s.stage("delete-row", s.target.Name)
		return func() {
			s.diagnosed("reportMissingRegionsInMeta default:judged")
			s.repair("addFsRegionsMissingInMeta default:judged")
			s.terminate(s.master)
			s.revive()
			s.assign()
		}
	}},
	{name: "stale-row-in-meta", says: says("A6 2 regions", "overlapping"), cause: func(s *set) func() {
		s.stage("add-stale-row")
		return func() { s.stage("delete-stale-row") }
	}},
	{name: "table-left-disabling", main: true, needsRepair: true, says: says("T4"), cause: func(s *set) func() {
		s.closeTarget()
		s.repair("setTableState judged DISABLING")
		return func() {
			s.followAdvice("setTableState")
			s.assign()
		}
	}},
	{name: "close-hangs", says: says("A5", "CloseRegionProcedure"), cause: func(s *set) func() {
		defer s.moveTarget()
		return s.tell(s.victim, "hold-close")
	}},
}

var serverOutages = []outage{
	{name: "reads-fail", main: true, says: says("C6 Reads of table judged fail with IOException on localhost"),
		cause: func(s *set) func() { return s.tell(s.victim, "fail-reads") }},
	{name: "one-server-loops", main: true, spares: true, says: says("R12"), cause: loopVictim},
	{name: "meta-server-blocked", main: true, says: says("C1", "It carries hbase:meta"), cause: func(s *set) func() {
		defer s.stage("begin-gets", "0")
		return s.tell(s.keeper, "hold-gets")
	}},
	{name: "restart-loop", spares: true, says: says("R12"), cause: restartLoop},
	{name: "writes-blocked", says: says("C5 Writes hang on localhost"), cause: func(s *set) func() {
		return s.tell(s.victim, "hold-puts")
	}},
	{name: "cluster-restarts", says: says("A1"), cause: func(s *set) func() {
		s.kill(s.master, s.keeper, s.victim)
		s.supervise(&s.master)
		return s.revive
	}},
	{name: "members-restart", says: says("C1"), cause: func(s *set) func() {
		stop := s.tell(s.victim, "hold-gets")
		s.stage("begin-gets", "3")
		for _, m := range s.members { // one of them makes the calls
			time.Sleep(15 * time.Second)
			s.must(m.Kill())
			s.must(m.Restart())
		}
		return stop
	}},
	{name: "server-paused", says: says("C1", "kill the process"), cause: func(s *set) func() {
		s.must(s.victim.Signal(syscall.SIGSTOP))
		return func() {
			s.kill(s.victim)
			s.revive()
		}
	}},
	{name: "failover-with-region-offline", says: says("A5"), cause: func(s *set) func() {
		backup, err := s.cluster.Start(peer.Master)
		s.must(err)
		cure := damageHFile(s)
		time.Sleep(time.Minute)
		former := s.master
		s.kill(former)
		s.master = backup
		s.revive()
		s.supervise(&former) // as the new backup
		return cure
	}},
	{name: "server-dies-without-master", says: says("A5", "Start a master"), cause: func(s *set) func() {
		s.terminate(s.master)
		s.kill(s.victim)
		return s.revive
	}},
}

// awaitAborts gives the servers time to abort after trouble with HDFS, and starts them again.
func (s *set) awaitAborts() {
	time.Sleep(5 * time.Second)
	for _, server := range s.cluster.Alive() {
		if server.Said("ABORTING master") || server.Role == peer.RegionServer && server.Said("ABORTING") {
			s.kill(server)
		}
	}
	s.revive()
}

func (s *set) killHDFS(daemon peer.HDFSDaemon) (cure func()) {
	s.must(s.hdfs.Daemon(daemon).Kill())
	s.stage("begin-roll", s.victimName)
	return func() {
		s.must(s.hdfs.Start(s.ctx, daemon))
		s.must(s.await(2*spare, "HDFS to accept files", func(context.Context) (bool, error) {
			time.Sleep(time.Second)
			return true, s.tryStage("write-junk", "/junk")
		}))
		s.awaitAborts()
	}
}

// hangDataNode first waits until hquorum has read hbase:meta after its flush, which puts it into the block cache.
// Otherwise hbase:meta hangs too, and the doctor reports that in place of the writes.
func hangDataNode(s *set) (cure func()) {
	s.must(s.await(spare, "a count of the new regions", func(context.Context) (bool, error) {
		time.Sleep(time.Second)
		verdicts, _ := s.verdicts()
		return strings.Contains(verdicts[0].Headline, "12 regions open"), nil
	}))
	s.must(s.hdfs.Daemon(peer.DataNode).Signal(syscall.SIGSTOP))
	return func() {
		time.Sleep(40 * time.Second) // after a minute, writes no longer hang, but fail at once
		s.must(s.hdfs.Daemon(peer.DataNode).Signal(syscall.SIGCONT))
		s.awaitAborts()
	}
}

// flushJudged puts the judge's rows into files, and leaves time for the compaction that may follow.
func (s *set) flushJudged() {
	time.Sleep(3 * time.Second)
	s.stage("flush", judged)
	time.Sleep(5 * time.Second)
}

// flipMiddle changes a byte in a large file, far from its first row.
func flipMiddle(path string) error {
	data, err := os.ReadFile(path)
	if len(data) < 1<<20 {
		return err
	}
	data[len(data)/2]++
	return os.WriteFile(path, data, 0o644)
}

// damageBlocks damages the DataNode's files for the target.
func (s *set) damageBlocks(damage func(path string) error) (cure func()) {
	s.flushJudged()
	var blocks string
	s.must(s.client.Do(s.ctx, &blocks, "run", "Stage", "blocks", s.target.Encoded))
	s.must(filepath.WalkDir(s.hdfsDir, func(path string, _ fs.DirEntry, _ error) error {
		if slices.Contains(strings.Fields(blocks), filepath.Base(path)) {
			return damage(path)
		}
		return nil
	}))
	return s.truncate
}

func damageHFile(s *set) (cure func()) {
	file := "/hbase/data/default/" + judged + "/" + s.target.Encoded + "/f/0123456789abcdef0123456789abcdef"
	s.stage("write-junk", file)
	s.moveTarget()
	return func() { s.stage("move-aside", file) }
}

// restartLoop makes each region server abort at its first write, under a supervisor. HBase 2.2.3 can hang in this
// loop, on ZooKeeper too: its master aborts, and the next one keeps waiting for hbase:meta on a dead server.
func restartLoop(s *set) (cure func()) {
	stopKeeper, stopVictim := s.tell(s.keeper, "abort"), s.tell(s.victim, "abort")
	before := len(s.cluster.Servers)
	stalled := before
	s.must(s.await(5*spare, "nine restarts in a row", func(context.Context) (bool, error) {
		time.Sleep(time.Second)
		if verdicts, _ := s.verdicts(); len(s.cluster.Servers) > before && verdicts[0].healthy() {
			s.t.Errorf("got %q between two deaths, want another verdict", verdicts[0])
		}
		// A master aborts after two minutes without hbase:meta. No server has died meanwhile, which ends R12.
		if !s.master.Alive() {
			stalled = len(s.cluster.Servers)
		}
		s.supervise(&s.master, &s.keeper, &s.victim)
		return len(s.cluster.Servers) >= stalled+9, nil
	}))
	return func() {
		stopKeeper()
		stopVictim()
		s.awaitAborts()
	}
}

// loopVictim makes only the victim abort at its first write. The keeper serves all regions between the deaths.
func loopVictim(s *set) (cure func()) {
	stop := s.tell(s.victim, "abort")
	milder := func(v verdict) bool { return v.State != "critical" }
	for deaths := range 9 {
		s.revive()
		s.must(s.await(spare, "the victim to abort", func(ctx context.Context) (bool, error) {
			time.Sleep(time.Second)
			verdicts, _ := s.verdicts()
			// R12 needs three short lives. The victim's first life began before this outage, and may have been long.
			if deaths > 3 && slices.ContainsFunc(verdicts, milder) {
				s.t.Errorf("got %q after %d deaths, want CRITICAL", verdicts, deaths)
			}
			return !s.victim.Alive(), s.returnTarget(ctx)
		}))
	}
	return func() {
		stop()
		s.revive()
	}
}

// returnTarget starts to move the target to the victim's current process, as the balancer would.
func (s *set) returnTarget(ctx context.Context) error {
	status, err := s.client.Status(ctx)
	for _, name := range status.RegionServers {
		if name != s.keeperName {
			s.stage("begin-move", s.target.Encoded, name)
		}
	}
	return err
}
