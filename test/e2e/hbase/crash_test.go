package hbase

import (
	"context"
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// usualTimeout is HBase's default session timeout. Without crash detection, the regions of a dead
// server are unavailable for that long.
const usualTimeout = 90 * time.Second

// TestCrashesAreDetectedAtOnce kills each kind of HBase server under a load of puts, with HBase's default session
// timeout. The quorum must detect each crash at once, and must leave a paused server alone.
func TestCrashesAreDetectedAtOnce(t *testing.T) {
	suite.In(t, suite.HBase)
	s := start(t, peer.KindCluster, peer.HBaseOptions{
		Version:        peer.HBase26,
		Masters:        2,
		RegionServers:  3,
		SessionTimeout: usualTimeout,
	})
	for _, step := range []step{
		createTable, putGetScan, splitRegion,
		crash("of a region server", func(s *scenario) ([]*peer.HBaseServer, error) {
			return s.firstRegionServer(table)
		}),
		crash("of the one with hbase:meta", func(s *scenario) ([]*peer.HBaseServer, error) {
			return s.firstRegionServer("hbase:meta")
		}),
		crash("of the active master", func(s *scenario) ([]*peer.HBaseServer, error) {
			status, err := s.client.Status(s.ctx)
			if err != nil {
				return nil, err
			}
			active, err := s.cluster.ByName(status.Active)
			return []*peer.HBaseServer{active}, err
		}),
		crash("of two region servers at once", func(s *scenario) ([]*peer.HBaseServer, error) {
			all := s.live(peer.RegionServer)
			return all[:2], nil
		}),
		pauseRegionServer, shutDown,
	} {
		s.run(step)
	}
}

// crash kills some servers during a load of puts, and starts replacements.
func crash(of string, victims func(*scenario) ([]*peer.HBaseServer, error)) step {
	return step{"crash " + of, func(s *scenario) error {
		servers, err := victims(s)
		if err != nil {
			return err
		}
		before, err := s.client.Status(s.ctx)
		if err != nil {
			return err
		}
		if err := s.client.StartLoad(s.ctx, table, column); err != nil {
			return err
		}
		if err := s.ackedBeyond(100); err != nil {
			return err
		}
		for _, v := range servers {
			if err := v.Kill(); err != nil {
				return err
			}
		}
		killed := time.Now()
		if err := s.cluster.AwaitStatus(s.ctx, spare, "the others", func(now peer.Status) bool {
			return now.Active != "" && len(now.RegionServers)+len(now.Backups)+1 == len(before.RegionServers)+len(before.Backups)+1-len(servers)
		}); err != nil {
			return err
		}
		noticed := time.Since(killed)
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
		s.log("the cluster knew after %.1f s, a put waited for %.1f s at most", noticed.Seconds(), float64(load.LongestGapMS)/1000)
		if wait := time.Duration(load.LongestGapMS) * time.Millisecond; wait > usualTimeout/2 || load.Failed > 0 {
			return fmt.Errorf("puts waited for %v, and %d failed", wait, load.Failed)
		}
		for _, v := range servers {
			if _, err := s.cluster.Start(v.Role); err != nil {
				return err
			}
		}
		return s.cluster.AwaitStatus(s.ctx, spare, "servers in their places", func(now peer.Status) bool {
			return len(now.RegionServers) == len(before.RegionServers) && len(now.Backups) == len(before.Backups)
		})
	}}
}

// pauseRegionServer pauses a region server for longer than it takes to detect a crash.
var pauseRegionServer = step{"a region server stands still", func(s *scenario) error {
	paused := s.live(peer.RegionServer)[0]
	if err := paused.Signal(syscall.SIGSTOP); err != nil {
		return err
	}
	time.Sleep(10 * time.Second) // the pause
	if err := paused.Signal(syscall.SIGCONT); err != nil {
		return err
	}
	return s.await(spare, "its answers", func(ctx context.Context) (bool, error) {
		status, err := s.client.Status(ctx)
		return paused.Alive() && len(status.RegionServers) == len(s.live(peer.RegionServer)), err
	})
}}

// firstRegionServer returns the server of a table's first region.
func (s *scenario) firstRegionServer(table string) ([]*peer.HBaseServer, error) {
	region, err := s.client.Locate(s.ctx, table, "")
	if err != nil {
		return nil, err
	}
	server, err := s.cluster.ByName(region.Server)
	return []*peer.HBaseServer{server}, err
}

// live returns the running servers of a role.
func (s *scenario) live(role peer.Role) (all []*peer.HBaseServer) {
	for _, server := range s.cluster.Alive() {
		if server.Role == role {
			all = append(all, server)
		}
	}
	return all
}
