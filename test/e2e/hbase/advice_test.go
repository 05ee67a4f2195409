package hbase

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestAdviceKeepsRows causes outages from which HBase cannot recover by itself, follows the doctor's advice, and checks
// that no row is lost.
func TestAdviceKeepsRows(t *testing.T) {
	suite.In(t, suite.RepairOutages)
	for _, c := range []struct {
		name  string
		older peer.HBaseVersion
		play  func(*stagedCluster)
	}{
		{"all-recoveries-lost", peer.HBase22, loseAllRecoveries},
		{"meta-recovery-lost", peer.HBase22, loseMetaRecovery},
		{"closing-region", peer.HBase22, loseClosingRegion},
		{"running-deleted", peer.HBase22, deleteRunning},
		{"meta-location-deleted", peer.HBase24, deleteMetaLocation},
		{"cluster-deleted", peer.HBase24, deleteCluster},
		{"foreign-znodes", peer.HBase24, writeForeignZnodes},
	} {
		for _, version := range []peer.HBaseVersion{peer.HBase26, c.older} {
			peer.RunSideBySide(t, fmt.Sprint(version, "/", c.name), func(t *testing.T) {
				s := startStagedCluster(t, version)
				c.play(s)
				s.countRows()
			})
		}
	}
	peer.RunSideBySide(t, "etcd/cluster-deleted", func(t *testing.T) {
		etcd, err := peer.StartEtcd(t.Context(), peer.EtcdOptions{})
		peer.Need(t, err)
		peer.Own(t, etcd)
		s := startStagedCluster(t, peer.HBase25, etcd.Endpoint())
		deleteCluster(s)
		s.countRows()
	})
}

// doctorOutput returns the current findings as the first member's doctor prints them.
func (w *watchedCluster) doctorOutput() string {
	current, _, _ := strings.Cut(w.ask(w.views()[0], "doctor"), "\nResolved")
	return current
}

var loggedCondition = regexp.MustCompile(`says "([^"]+)"`)

// followAllAdvice runs each HBCK2 command that the doctor prints, once and in order, until the verdict is HEALTHY.
func (s *stagedCluster) followAllAdvice() {
	done := map[string]bool{}
	s.must(s.await(5*spare, "HEALTHY after the advice", func(context.Context) (bool, error) {
		time.Sleep(3 * time.Second)
		if verdicts, _ := s.verdicts(); verdicts[0].healthy() {
			return true, nil
		}
		screen := s.doctorOutput()
		text := strings.Join(strings.Fields(screen), " ")
		if line := loggedCondition.FindStringSubmatch(text); line != nil && !s.master.Said(line[1]) {
			return false, fmt.Errorf("the master has not logged %q", line[1])
		}
		for _, command := range hbck2Command.FindAllStringSubmatch(text, -1) {
			if !done[command[1]] {
				done[command[1]] = true
				s.log("%s", screen)
				s.repair(command[1])
			}
		}
		return false, fmt.Errorf("got\n%s", screen)
	}))
	if len(done) == 0 {
		s.t.Error("HBase has recovered by itself; want an outage that needs a repair")
	}
}

// loseRecoveries leaves HBase as if the recoveries of some servers had stuck, and an operator had then killed all
// servers, removed the master's procedures, and started them again.
func (s *stagedCluster) loseRecoveries(names ...string) {
	s.kill(s.master, s.survivor, s.victim)
	script := peer.Client(s.t, s.quorum.Addr(), time.Minute) // hbase-daemon.sh removes the znodes of dead servers
	for _, znode := range []string{"master", "rs/" + s.survivorName, "rs/" + s.victimName} {
		err := script.Delete("/hbase/"+znode, -1)
		if !errors.Is(err, zk.ErrNoNode) {
			s.must(err)
		}
	}
	for _, name := range names {
		s.stage("rename", "/hbase/WALs/"+name, "/hbase/WALs/"+name+"-splitting")
	}
	s.stage("move-aside", "/hbase/MasterData")
	s.stage("move-aside", "/hbase/MasterProcWALs") // up to HBase 2.2
	s.supervise(&s.master, &s.survivor, &s.victim)
}

// loseAllRecoveries causes the finding A1, and then A3 and A5 together.
func loseAllRecoveries(s *stagedCluster) {
	s.closeTarget()
	s.loseRecoveries(s.survivorName, s.victimName)
	s.followAllAdvice()
}

// loseMetaRecovery leaves the master busy with the victim's recovery, which waits for hbase:meta for ever.
func loseMetaRecovery(s *stagedCluster) {
	s.loseRecoveries(s.survivorName)
	s.followAllAdvice()
}

// loseClosingRegion lets the victim hang while its last region is being moved away.
func loseClosingRegion(s *stagedCluster) {
	s.stage("drain", s.victimName, s.survivorName, s.target.Encoded)
	s.must(s.victim.Signal(syscall.SIGSTOP))
	s.moveTarget()
	s.must(s.await(spare, "the target to be closing", func(context.Context) (bool, error) {
		return s.master.Said(s.target.Encoded + ", regionState=CLOSING, regionLocation=" + s.victimName), nil
	}))
	time.Sleep(2 * time.Second) // the master logs that before it writes it
	s.loseRecoveries(s.victimName)
	s.followAllAdvice()
}
