package hbase

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestHBaseRunsUnmodified takes several versions of HBase through their lifecycle, on each kind of quorum.
func TestHBaseRunsUnmodified(t *testing.T) {
	suite.In(t, suite.HBase, suite.Quick, suite.Sample)
	for _, row := range []struct {
		version                peer.HBaseVersion
		kind                   peer.QuorumKind
		masters, regionServers int
		steps                  []step
		suite                  suite.Name
	}{
		{peer.HBase26, peer.KindCluster, 2, 2, fullLifecycle, suite.Quick},
		{peer.HBase22, peer.KindHquorum, 1, 1, crashOfQuorum, suite.Sample},
		{peer.HBase26, peer.KindEtcd, 1, 1, crashOfQuorum, suite.Sample},
		{peer.HBase26, peer.KindHquorum, 2, 2, fullLifecycle, suite.HBase},
		{peer.HBase22, peer.KindHquorum, 2, 2, fullLifecycle, suite.HBase},
		{peer.HBase25, peer.KindCluster, 2, 2, fullLifecycle, suite.HBase},
		{peer.HBase22, peer.KindEtcd, 1, 1, crashOfQuorum, suite.HBase},
		{peer.HBase30, peer.KindCluster, 1, 1, version3, suite.HBase},
	} {
		t.Run(fmt.Sprint(row.version, "-", row.kind, "-", row.regionServers), func(t *testing.T) {
			suite.In(t, row.suite)
			peer.SideBySide(t, func(t *testing.T) {
				s := start(t, peer.KindFromEnv(row.kind), peer.HBaseOptions{
					Version: row.version, Masters: row.masters, RegionServers: row.regionServers,
					DefaultRegistry: true,
				})
				for _, step := range append(row.steps, shutDown) {
					s.run(step)
				}
			})
		})
	}
}

// fullLifecycle covers everything that HBase does with its quorum.
var fullLifecycle = []step{
	createTable, putGetScan, callsWork, splitRegion, disableAndEnable, takeSnapshot, replicationPeer,
	killRegionServer, killActiveMaster, killQuorumUnderLoad, dropTable,
}

// crashOfQuorum is a short lifecycle with the only crash whose outcome depends on how the quorum stores its state.
var crashOfQuorum = []step{createTable, putGetScan, splitRegion, killQuorumUnderLoad, dropTable}

// version3 covers what an application does, and the state that HBase 3 keeps outside the quorum.
var version3 = []step{createTable, putGetScan, callsWork, inventory, dropTable}

// awaitOutput waits until a command that calls HBase's servers directly prints all parts. Runs of white
// space count as one space.
func (s *scenario) awaitOutput(command string, parts ...string) error {
	h, is := s.quorum.(interface{ Binary() string })
	if !is { // a ZooKeeper, which validates the test itself
		return nil
	}
	return s.await(spare, command, func(ctx context.Context) (bool, error) {
		got := ask(ctx, h.Binary(), command, "--zk", s.quorum.Addr())
		if !hasAll(strings.Join(strings.Fields(got), " "), parts...) {
			return false, fmt.Errorf("got\n%s\nwant %q", got, parts)
		}
		s.log("hquorum %s\n%s", command, got)
		return true, nil
	})
}

// callsWork makes all of the doctor's calls against a healthy cluster.
var callsWork = step{"the doctor calls the servers", func(s *scenario) error {
	if err := s.client.Do(s.ctx, nil, "balancer-off"); err != nil {
		return err
	}
	return errors.Join(
		s.awaitOutput("switches", "balancer off"), s.awaitOutput("masters", "ago ready"),
		s.awaitOutput("doctor", "L3 The balancer is off."), s.awaitOutput("status", "doctor 1 notice;"),
		s.awaitOutput("tables", "hbase:meta ENABLED", "t ENABLED"), s.awaitOutput("namespaces", "default", "hbase"),
	)
}}

// inventory checks what HBase 3 keeps outside the quorum.
var inventory = step{"tables and replication come from the master", func(s *scenario) error {
	if err := errors.Join(s.client.Create(s.ctx, "off", family), s.client.Disable(s.ctx, "off")); err != nil {
		return err
	}
	if err := s.awaitOutput("status", "3 tables, 2 namespaces, 0 peers, 0 queues"); err != nil {
		return err
	}
	if err := s.client.Do(s.ctx, nil, "add-local-peer", "local"); err != nil {
		return err
	}
	return errors.Join(
		s.awaitOutput("tables", "off DISABLED"),
		s.awaitOutput("replication", "local ENABLED", "local local localhost", "behind"),
		s.client.RemovePeer(s.ctx, "local"),
	)
}}
