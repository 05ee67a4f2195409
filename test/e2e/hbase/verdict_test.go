package hbase

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/instance"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/shim/znode"
	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/link"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestWrongVerdictLosesNoRow makes hquorum wrongly declare a region server on HDFS crashed while a client writes to it.
// The server keeps accepting puts, and learns only later that it was declared dead. No acknowledged row may be lost.
func TestWrongVerdictLosesNoRow(t *testing.T) {
	suite.In(t, suite.HBase)
	// The recovery of a lease interrupts the WAL's writer, which can ruin a replica. So one DataNode is not enough.
	here := &lab.Machine{IP: "127.0.0.1"}
	hdfs, _, err := peer.StartHDFSOn(t.Context(), peer.Folder(t), here.IP, []*lab.Machine{here, here, here}, nil)
	if err != nil {
		t.Fatal(err)
	}
	peer.EndWith(t, hdfs.Kill)
	properties := hdfs.HBaseProperties("hbase")
	properties["dfs.replication"] = "3"
	s := start(t, peer.KindCluster, peer.HBaseOptions{
		Version: peer.HBase26, Masters: 1, RegionServers: 1,
		SessionTimeout: usualTimeout, Properties: properties,
	})
	for _, step := range []step{masterReturnsLastReport, createTable, wrongVerdict} {
		s.run(step)
	}
}

// masterReturnsLastReport checks, against a real master, the call with which crash detection asks for the time of a
// region server's last report.
var masterReturnsLastReport = step{"the master tells when a region server has reported", func(s *scenario) error {
	status, err := s.client.Status(s.ctx)
	if err != nil {
		return err
	}
	master, err := s.cluster.ByName(status.Active)
	if err != nil {
		return err
	}
	address := fmt.Sprint("127.0.0.1:", master.Port)
	var first time.Time
	return s.await(spare, "a later report", func(ctx context.Context) (bool, error) {
		plain := func(string) hbaserpc.Options { return hbaserpc.Options{} }
		at, _, err := instance.LastReport(plain)(ctx, znode.Path("/hbase/rs/"+status.RegionServers[0]),
			func(znode.Path) (string, string) { return address, address })
		if first.IsZero() {
			first = at
		}
		return at.After(first), err
	})
}}

var wrongVerdict = step{"a sidecar restarts under load", func(s *scenario) error {
	port, err := peer.FreePort()
	if err != nil {
		return err
	}
	toQuorum, err := link.New(s.quorum.Addr(), link.Options{})
	if err != nil {
		return err
	}
	openPort := func() (*link.Link, error) {
		return link.New(fmt.Sprint("127.0.0.2:", port), link.Options{Listen: fmt.Sprint("127.0.0.1:", port)})
	}
	toPort, err := openPort()
	if err != nil {
		return err
	}
	// The server gets regions after its first report, and the reply to its next report would say that it is dead.
	server, err := s.cluster.StartAt(peer.RegionServer, port, "hbase.zookeeper.quorum="+toQuorum.Addr(),
		"hbase.regionserver.ipc.address=127.0.0.2", "hbase.regionserver.msginterval=20000")
	if err != nil {
		return err
	}
	name, err := s.loadOn(server)
	if err != nil {
		return err
	}

	err = s.provokeWrongVerdict(name, func() { _, _ = toPort.Close(), toQuorum.Close() }) // an error does not matter
	if err != nil {
		return err
	}
	if toPort, err = openPort(); err != nil {
		return err
	}
	defer toPort.Close()
	if !server.Alive() {
		return fmt.Errorf("got a server that has ended, want a wrong verdict: %s", server.Death())
	}
	return s.noRowLost(name)
}}

// provokeWrongVerdict cuts a region server off, and waits until hquorum has ended its session. Meanwhile it pauses the
// master, from which hquorum would otherwise learn that the server still reports.
func (s *scenario) provokeWrongVerdict(name string, cut func()) error {
	alive, quorum := s.cluster.Alive(), peer.Client(s.t, s.quorum.Addr(), usualTimeout)
	master := alive[slices.IndexFunc(alive, func(m *peer.HBaseServer) bool { return m.Role == peer.Master })]
	err := master.Signal(syscall.SIGSTOP)
	if err != nil {
		return err
	}
	cut()
	err = s.await(usualTimeout/3, "the verdict", func(context.Context) (bool, error) {
		exists, _, err := quorum.Exists("/hbase/rs/" + name)
		return err == nil && !exists, err
	})
	return errors.Join(err, master.Signal(syscall.SIGCONT))
}

// loadOn moves the table to a server that is starting, and starts a load of puts. It returns the server's name.
func (s *scenario) loadOn(server *peer.HBaseServer) (name string, err error) {
	err = s.await(spare, "the table on the new server", func(ctx context.Context) (bool, error) {
		status, err := s.client.Status(ctx)
		at := slices.IndexFunc(status.RegionServers, func(name string) bool {
			return strings.Contains(name, fmt.Sprintf(",%d,", server.Port))
		})
		if at < 0 {
			return false, err
		}
		name = status.RegionServers[at]
		region, err := s.client.Locate(ctx, table, "")
		if err != nil || region.Server == name {
			return true, err
		}
		return false, s.client.Move(ctx, region.Encoded, name)
	})
	if err != nil {
		return "", err
	}
	if err := s.client.StartLoad(s.ctx, table, column); err != nil {
		return "", err
	}
	return name, s.ackedBeyond(1000)
}

// noRowLost waits until the table has left a server and accepts puts elsewhere. Then it reads back
// all acknowledged rows.
func (s *scenario) noRowLost(former string) error {
	if err := s.await(spare, "the table on another server", func(ctx context.Context) (bool, error) {
		region, err := s.client.Locate(ctx, table, "")
		return region.Server != "" && region.Server != former, err
	}); err != nil {
		return err
	}
	load, err := s.client.Load(s.ctx)
	if err != nil {
		return err
	}
	if err := s.ackedBeyond(load.Acked + 500); err != nil {
		return err
	}
	if load, err = s.client.StopLoad(s.ctx); err != nil {
		return err
	}
	lost, err := s.client.Verify(s.ctx, table, column)
	if len(lost) > 0 {
		return fmt.Errorf("got %d of %d acknowledged rows lost, want none; first %s", len(lost), load.Acked, lost[0])
	}
	s.log("all %d acknowledged rows are there", load.Acked)
	return err
}
