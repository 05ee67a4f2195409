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
	// alsoOnHBase22 means that the outage is tested on HBase 2.2, too.
	alsoOnHBase22 bool
	// needsRepair allows the doctor to advise HBCK2. clientsMaySucceed means that the judge need not fail.
	needsRepair, clientsMaySucceed bool
	// wantParts are substrings of a finding that every member must report.
	wantParts []string
	cause     func(*stagedCluster) (cure func())
}

func parts(parts ...string) []string { return parts }

// missedByDefault lists the outages that the doctor detects only with --hbase-counters. docs/doctor.md lists them, too.
var missedByDefault = map[peer.HBaseVersion][]string{
	peer.HBase26: {"file-damaged-halfway", "memstore-full"},
	peer.HBase22: {"memstore-full", "datanode-hangs", "datanode-hangs-under-load"},
}

var storageOutages = []outage{
	{name: "blocks-lost", alsoOnHBase22: true, wantParts: parts("C6 Reads of table judged", "BlockMissing"),
		cause: func(s *stagedCluster) func() { return s.damageBlocks(os.Remove) }},
	{name: "file-damaged-halfway", clientsMaySucceed: true, wantParts: parts("C6", "wrong checksums"),
		cause: func(s *stagedCluster) func() {
			s.stage("fill")
			return s.damageBlocks(flipMiddle)
		}},
	{name: "files-deleted", wantParts: parts("C6 Reads of table judged", "FileNotFound"),
		cause: func(s *stagedCluster) func() {
			s.flushJudgeTable()
			s.stage("delete-files", s.target.Encoded)
			return s.truncate
		}},
	{name: "datanode-hangs", alsoOnHBase22: true, wantParts: parts("C5", "Check HDFS first"), cause: hangDataNode},
	{name: "wal-damaged", alsoOnHBase22: true, wantParts: parts("A5", "ServerCrashProcedure"),
		cause: func(s *stagedCluster) func() {
			folder := "/hbase/WALs/" + s.victimName
			file := "/" + strings.ReplaceAll(s.victimName, ",", "%2C") + ".1700000000000"
			s.stage("write-junk", folder+file)
			s.kill(s.victim)
			s.restartDeadServers()
			return func() { s.stage("move-aside", folder+"-splitting"+file) }
		}},
	{name: "hfile-damaged", alsoOnHBase22: true, wantParts: parts("A5", "TransitRegionStateProcedure"),
		cause: damageHFile},
	{name: "safe-mode", clientsMaySucceed: true, wantParts: parts("A7", "CreateTable", "safe mode"),
		cause: func(s *stagedCluster) func() {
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
	{name: "datanode-hangs-under-load", alsoOnHBase22: true, wantParts: parts("Check HDFS first"),
		cause: func(s *stagedCluster) func() {
			defer s.stage("begin-puts")
			return hangDataNode(s)
		}},
	{name: "namenode-dies", cause: func(s *stagedCluster) func() { return s.killHDFS(peer.NameNode) }},
	{name: "datanode-dies", cause: func(s *stagedCluster) func() { return s.killHDFS(peer.DataNode) }},
}

var regionOutages = []outage{
	{name: "memstore-full", alsoOnHBase22: true, wantParts: parts("C7", "RegionTooBusyException"),
		cause: func(s *stagedCluster) func() {
			defer s.stage("fill")
			return s.injectFault(s.victim, "hold-flush")
		}},
	{name: "space-quota", wantParts: parts("C7 Table judged exceeds"), cause: func(s *stagedCluster) func() {
		s.stage("fill")
		s.stage("limit-space", "1000")
		return func() { s.stage("limit-space", "1000000000") }
	}},
	{name: "region-closed", alsoOnHBase22: true, needsRepair: true,
		wantParts: parts("A5 1 region of table judged is offline"),
		cause: func(s *stagedCluster) func() {
			s.closeTarget()
			s.awaitFinding("A5")
			s.expectPages(map[string]string{"/metrics": `hquorum_hbase_regions{cluster="/hbase",state="offline"} 1`})
			return s.assign
		}},
	{name: "hole-in-meta", alsoOnHBase22: true, needsRepair: true,
		wantParts: parts("A6", `from "3" to "4"`, "`move 'REGION'`"),
		cause: func(s *stagedCluster) func() {
			s.stage("delete-row", s.target.Name)
			return s.moveAsAdvised
		}},
	{name: "server-forgets-regions", wantParts: parts("A5 3 regions", "restart it"),
		cause: func(s *stagedCluster) func() {
			stop := s.injectFault(s.victim, "forget")
			return func() {
				stop()
				s.kill(s.victim)
				s.restartDeadServers()
			}
		}},
	{name: "meta-names-wrong-server", wantParts: parts("A5", "does not serve it", "`move"),
		cause: func(s *stagedCluster) func() {
			s.stage("misplace", s.target.Name, s.survivorName)
			return s.moveAsAdvised
		}},
	{name: "region-lost", needsRepair: true, wantParts: parts("A6", "missing"), cause: func(s *stagedCluster) func() {
		s.closeTarget()
		s.stage("delete-row", s.target.Name)
		return func() {
			s.awaitFinding("reportMissingRegionsInMeta default:judged")
			s.repair("addFsRegionsMissingInMeta default:judged")
			s.terminate(s.master)
			s.restartDeadServers()
			s.assign()
		}
	}},
	{name: "stale-row-in-meta", wantParts: parts("A6 2 regions", "overlapping"), cause: func(s *stagedCluster) func() {
		s.stage("add-stale-row")
		return func() { s.stage("delete-stale-row") }
	}},
	{name: "table-left-disabling", alsoOnHBase22: true, needsRepair: true, wantParts: parts("T4"),
		cause: func(s *stagedCluster) func() {
			s.closeTarget()
			s.repair("setTableState judged DISABLING")
			return func() {
				s.followAdvice("setTableState")
				s.assign()
			}
		}},
	{name: "close-hangs", wantParts: parts("A5", "CloseRegionProcedure"), cause: func(s *stagedCluster) func() {
		defer s.moveTarget()
		return s.injectFault(s.victim, "hold-close")
	}},
}

var serverOutages = []outage{
	{name: "reads-fail", alsoOnHBase22: true,
		wantParts: parts("C6 Reads of table judged fail. They get IOException on localhost"),
		cause:     func(s *stagedCluster) func() { return s.injectFault(s.victim, "fail-reads") }},
	{name: "one-server-loops", alsoOnHBase22: true, clientsMaySucceed: true, wantParts: parts("R12"),
		cause: loopVictim},
	{name: "meta-server-blocked", alsoOnHBase22: true, wantParts: parts("C1", "It carries hbase:meta"),
		cause: func(s *stagedCluster) func() {
			defer s.stage("begin-gets", "0")
			return s.injectFault(s.survivor, "hold-gets")
		}},
	{name: "restart-loop", clientsMaySucceed: true, wantParts: parts("R12"), cause: restartLoop},
	{name: "writes-blocked", wantParts: parts("C5 Writes hang on localhost"), cause: func(s *stagedCluster) func() {
		return s.injectFault(s.victim, "hold-puts")
	}},
	{name: "cluster-restarts", wantParts: parts("A1"), cause: func(s *stagedCluster) func() {
		s.kill(s.master, s.survivor, s.victim)
		s.supervise(&s.master)
		return s.restartDeadServers
	}},
	{name: "members-restart", wantParts: parts("C1"), cause: func(s *stagedCluster) func() {
		stop := s.injectFault(s.victim, "hold-gets")
		s.stage("begin-gets", "3")
		for _, m := range s.members { // one of them makes the calls
			time.Sleep(15 * time.Second)
			s.must(m.Kill())
			s.must(m.Restart())
		}
		return stop
	}},
	{name: "server-paused", wantParts: parts("C1", "kill the process"), cause: func(s *stagedCluster) func() {
		s.must(s.victim.Signal(syscall.SIGSTOP))
		return func() {
			s.kill(s.victim)
			s.restartDeadServers()
		}
	}},
	{name: "failover-with-region-offline", wantParts: parts("A5"), cause: func(s *stagedCluster) func() {
		backup, err := s.cluster.Start(peer.Master)
		s.must(err)
		cure := damageHFile(s)
		time.Sleep(time.Minute)
		former := s.master
		s.kill(former)
		s.master = backup
		s.restartDeadServers()
		s.supervise(&former) // as the new backup
		return cure
	}},
	{name: "server-dies-without-master", wantParts: parts("A5", "Start a master"),
		cause: func(s *stagedCluster) func() {
			s.terminate(s.master)
			s.kill(s.victim)
			return s.restartDeadServers
		}},
}

// awaitAborts gives the servers time to abort after an HDFS failure, and starts them again.
func (s *stagedCluster) awaitAborts() {
	time.Sleep(5 * time.Second)
	for _, server := range s.cluster.Alive() {
		if server.Said("ABORTING master") || server.Role == peer.RegionServer && server.Said("ABORTING") {
			s.kill(server)
		}
	}
	s.restartDeadServers()
}

func (s *stagedCluster) killHDFS(daemon peer.HDFSDaemon) (cure func()) {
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

// hangDataNode pauses the DataNode. It first waits until hquorum has read hbase:meta after its flush, which puts it
// into the block cache. Otherwise hbase:meta would hang too, and the doctor would report that instead of the writes.
func hangDataNode(s *stagedCluster) (cure func()) {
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

// flushJudgeTable puts the judge's rows into files, and leaves time for the compaction that may follow.
func (s *stagedCluster) flushJudgeTable() {
	time.Sleep(3 * time.Second)
	s.stage("flush", judgeTable)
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

// damageBlocks damages the DataNode's block files of the target region.
func (s *stagedCluster) damageBlocks(damage func(path string) error) (cure func()) {
	s.flushJudgeTable()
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

func damageHFile(s *stagedCluster) (cure func()) {
	file := "/hbase/data/default/" + judgeTable + "/" + s.target.Encoded + "/f/0123456789abcdef0123456789abcdef"
	s.stage("write-junk", file)
	s.moveTarget()
	return func() { s.stage("move-aside", file) }
}

// restartLoop makes each region server abort at its first write, under a supervisor. HBase 2.2.3 can hang in this
// loop, on ZooKeeper too: its master aborts, and the next one keeps waiting for hbase:meta on a dead server.
func restartLoop(s *stagedCluster) (cure func()) {
	stopSurvivor, stopVictim := s.injectFault(s.survivor, "abort"), s.injectFault(s.victim, "abort")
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
		s.supervise(&s.master, &s.survivor, &s.victim)
		return len(s.cluster.Servers) >= stalled+9, nil
	}))
	return func() {
		stopSurvivor()
		stopVictim()
		s.awaitAborts()
	}
}

// loopVictim makes only the victim abort at its first write. The survivor serves all regions between the aborts.
func loopVictim(s *stagedCluster) (cure func()) {
	stop := s.injectFault(s.victim, "abort")
	milder := func(v verdict) bool { return v.State != "critical" }
	for deaths := range 9 {
		s.restartDeadServers()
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
		s.restartDeadServers()
	}
}

// returnTarget starts to move the target to the victim's current process, as the balancer would.
func (s *stagedCluster) returnTarget(ctx context.Context) error {
	status, err := s.client.Status(ctx)
	for _, name := range status.RegionServers {
		if name != s.survivorName {
			s.stage("begin-move", s.target.Encoded, name)
		}
	}
	return err
}
