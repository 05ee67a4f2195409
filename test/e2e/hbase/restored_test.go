package hbase

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestRestored moves the quorum under a running HBase, by a snapshot of the stopped server, sessions included: the same
// processes go on. Then it loses the data, and restores a snapshot that is older than a region server and a table: all
// servers stop, since their sessions are void, and come up again with all their tables.
func TestRestored(t *testing.T) {
	suite.In(t, suite.HBase)
	s := start(t, peer.KindHquorum, peer.HBaseOptions{Version: peer.HBase26, Masters: 1, RegionServers: 1})
	quorum, ok := s.quorum.(*peer.Hquorum)
	if !ok {
		t.Fatalf("the quorum is a %T", s.quorum)
	}
	file := filepath.Join(t.TempDir(), "hbase.snap")
	for _, step := range []step{createTable, putGetScan, stop(quorum), save(quorum, file), losing(quorum, file, "--keep-sessions"), allGoOn,
		save(quorum, file), lateComer, losing(quorum, file), allStartAgain} {
		s.run(step)
	}
}

// TestStartedEmpty starts the server from the wrong directory, twice, and then from the right one. HBase goes on.
func TestStartedEmpty(t *testing.T) {
	suite.In(t, suite.HBase)
	s := start(t, peer.KindHquorum, peer.HBaseOptions{Version: peer.HBase26, Masters: 1, RegionServers: 1})
	quorum, ok := s.quorum.(*peer.Hquorum)
	if !ok {
		t.Fatalf("the quorum is a %T", s.quorum)
	}
	for _, step := range []step{createTable, putGetScan, stop(quorum), startingEmpty(quorum), allGoOn} {
		s.run(step)
	}
}

func startingEmpty(quorum *peer.Hquorum) step {
	return step{"the quorum starts empty", func(*scenario) error {
		dir := quorum.DataDir()
		if err := os.Rename(dir, dir+".right"); err != nil {
			return err
		}
		for range 2 {
			if err := quorum.Restart(); err != nil {
				return err
			}
			time.Sleep(3 * time.Second) // ZooKeeper's client tries again within 2 s
		}
		if !quorum.Said("belongs to another quorum") {
			return errors.New("the log does not say why HBase's servers are turned away")
		}
		return errors.Join(quorum.Kill(), os.RemoveAll(dir), os.Rename(dir+".right", dir), quorum.Restart())
	}}
}

func stop(quorum *peer.Hquorum) step {
	return step{"the quorum stops", func(*scenario) error { return quorum.Terminate(20 * time.Second) }}
}

func save(quorum *peer.Hquorum, file string) step {
	return step{"snapshot of the quorum", func(s *scenario) error {
		return command(s, quorum, "snapshot", "save", "--data-dir", quorum.DataDir(), file)
	}}
}

func losing(quorum *peer.Hquorum, file string, args ...string) step {
	return step{"loss and restore", func(s *scenario) error {
		if err := errors.Join(quorum.Kill(), os.RemoveAll(quorum.DataDir())); err != nil {
			return err
		}
		line := append([]string{"snapshot", "restore", "--data-dir", quorum.DataDir(), file}, args...)
		return errors.Join(command(s, quorum, line...), quorum.Restart())
	}}
}

func command(s *scenario, quorum *peer.Hquorum, args ...string) error {
	out, err := exec.CommandContext(s.ctx, quorum.Binary(), args...).CombinedOutput()
	s.log("hquorum %s\n%s", args[1], out)
	return err
}

// lateComer is a region server that the snapshot does not know, and a table whose znode it does not know.
var lateComer = step{"a region server and a table after the snapshot", func(s *scenario) error {
	if _, err := s.cluster.Start(peer.RegionServer); err != nil {
		return err
	}
	if err := s.cluster.AwaitStatus(s.ctx, spare, "two region servers", func(status peer.Status) bool { return len(status.RegionServers) == 2 }); err != nil {
		return err
	}
	return s.client.Create(s.ctx, "later", family)
}}

var allGoOn = step{"all go on", func(s *scenario) error {
	time.Sleep(session + 3*time.Second) // who lost its session knows by now
	for _, server := range s.cluster.Servers {
		if !server.Alive() {
			return fmt.Errorf("%s did not survive: %s", server.Name, server.Death())
		}
	}
	return errors.Join(s.status("one region server", 1), s.readable(), s.client.Create(s.ctx, "after", family))
}}

var allStartAgain = step{"all stop, and start again", func(s *scenario) error {
	for _, server := range s.cluster.Alive() {
		if err := server.Wait(spare); errors.Is(err, peer.ErrStillRunning) {
			return fmt.Errorf("%s, whose session is lost, goes on: %w", server.Name, err)
		}
	}
	for _, role := range []peer.Role{peer.Master, peer.RegionServer} {
		if _, err := s.cluster.Start(role); err != nil {
			return err
		}
	}
	if err := s.status("one region server", 1); err != nil {
		return err
	}
	if err := s.await(spare, "rows", func(context.Context) (bool, error) { return true, s.readable() }); err != nil {
		return err
	}
	if enabled, err := s.client.IsEnabled(s.ctx, "later"); err != nil || !enabled {
		return fmt.Errorf("the table that the snapshot does not know: enabled = %v, %w", enabled, err)
	}
	return s.client.Create(s.ctx, "again", family)
}}

func (s *scenario) status(what string, servers int) error {
	return s.await(spare, what, func(ctx context.Context) (bool, error) {
		status, err := s.client.Status(ctx)
		return status.Active != "" && len(status.RegionServers) == servers, err
	})
}
