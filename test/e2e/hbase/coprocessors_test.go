package hbase

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestChecksRunNoForeignCoprocessor loads testdata/Trap.java in each way that HBase offers, while all checks run and
// clients write.
func TestChecksRunNoForeignCoprocessor(t *testing.T) {
	suite.In(t, suite.Doctor)
	peer.ShareCores(t)
	peer.RunSideBySide(t, "members", func(t *testing.T) { startStagedCluster(t, peer.HBase26).avoidsTraps() })
	peer.RunSideBySide(t, "etcd", func(t *testing.T) {
		etcd, err := peer.StartEtcd(t.Context(), peer.EtcdOptions{})
		peer.Need(t, err)
		peer.Own(t, etcd)
		startStagedCluster(t, peer.HBase22, etcd.Endpoint()).avoidsTraps()
	})
}

func (s *stagedCluster) avoidsTraps() {
	s.must(s.cluster.AddClass(s.ctx, "testdata/Trap.java"))
	s.avoidsTrapsOnTables()
	s.findsLostFilesBesideTraps()
	s.stopClients()
	s.avoidsTrapsOnServers()
	s.findsOfflineRowsBehindTraps()
	s.springsTrap()
}

// expectSkippedTables waits until the doctor of each view names exactly these tables. No server may have aborted by
// then.
func (s *stagedCluster) expectSkippedTables(tables ...string) {
	s.t.Helper()
	want := "do not read " + strings.Join(tables, ", ") + ": a read might run the coprocessor Trap."
	for _, view := range s.views() {
		s.must(s.await(2*spare, "the tables that are left alone", func(context.Context) (bool, error) {
			s.expectNoAbort()
			if got := s.ask(view, "doctor"); !strings.Contains(strings.Join(strings.Fields(got), " "), want) {
				time.Sleep(2 * time.Second)
				return false, fmt.Errorf("got\n%s\nwant %q", got, want)
			}
			return true, nil
		}))
	}
	s.awaitHealthy()
	s.log("%s\n%s", s.ask(s.views()[1], "status"), s.ask(s.views()[1], "doctor"))
}

func (s *stagedCluster) expectNoAbort() {
	s.t.Helper()
	for _, server := range s.cluster.Servers {
		if server.Said("hquorum has passed") {
			s.t.Fatalf("got an abort of the %s at port %d; want none: %s", server.Role, server.Port, server.Death())
		}
	}
}

// avoidsTrapsOnTables alters one table after the other, so that some regions reopen between their server's report and
// hquorum's read.
func (s *stagedCluster) avoidsTrapsOnTables() {
	tables := []string{"a0", "a1", "a2", "a3", "a4", "a5"}
	for _, name := range tables {
		s.must(s.client.Create(s.ctx, name, family))
		s.startClients(name, "250 batch")
	}
	s.awaitHealthy()
	for _, name := range tables {
		s.java("Trap", "alter", name)
		s.ask(s.views()[3], "status")
	}
	s.java("Trap", "create", "cards")
	s.startClients("cards", "250 batch get")
	s.expectSkippedTables(append(tables, "cards")...)
}

func (s *stagedCluster) findsLostFilesBesideTraps() {
	s.flushJudgeTable()
	s.stage("delete-files", s.target.Encoded)
	s.log("%s", s.awaitFinding("C6 Reads of table judged", "FileNotFound"))
	s.truncate()
}

// avoidsTrapsOnServers restarts one server after the other with the coprocessor configured as in hbase-site.xml. The
// first one to return gets all regions, so that its tables account for the coprocessors that it reports.
func (s *stagedCluster) avoidsTrapsOnServers() {
	for _, server := range []**peer.HBaseServer{&s.victim, &s.survivor, &s.master} {
		s.terminate(*server)
		var err error
		*server, err = s.cluster.StartAt((*server).Role, (*server).Port,
			"hbase.coprocessor.region.classes=Trap", "hbase.coprocessor.master.classes=Trap")
		s.must(err)
		s.restartDeadServers()
		s.must(s.cluster.AwaitRecovery(s.ctx, 2*spare))
		if server != &s.victim {
			s.expectSkippedTables("a0", "a1", "a2", "a3", "a4", "a5", "cards", "hbase:meta", "hbase:namespace",
				"hbase:quota",
				judgeTable, newTable, table)
		}
	}
}

func (s *stagedCluster) findsOfflineRowsBehindTraps() {
	regions, err := s.client.Regions(s.ctx, judgeTable)
	s.must(err)
	s.stage("unassign", regions[3].Name)
	s.log("%s", s.awaitFinding("A5 Some rows of table judged are offline", `the rows from "3" to "4"`))
	s.must(s.client.Disable(s.ctx, judgeTable))
	s.awaitHealthy()
	s.countRows(judgeTable)
	s.expectNoAbort()
}

// springsTrap verifies that the trap works: a scan aborts a server.
func (s *stagedCluster) springsTrap() {
	_, server := s.region("hbase:meta")
	client := hbaserpc.NewClient(hbaserpc.Options{})
	defer client.Close()
	address := fmt.Sprint("127.0.0.1:", server.Port)
	in := &hbaserpc.ScanRequest{Region: &hbaserpc.MetaRegion, Scan: &hbaserpc.Scan{}, CloseScanner: true}
	_, _ = client.Call(s.ctx, address, hbaserpc.ClientService, "Scan", in, nil, &hbaserpc.Empty{}) // see the log
	poll.Until(s.t, spare, "an abort", func() bool { return server.Said("hquorum has passed") })
}
