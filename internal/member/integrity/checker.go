package integrity

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/etcd/fault"
	"github.com/hquorum/hquorum/internal/etcd/files"
	"github.com/hquorum/hquorum/internal/etcd/keyspace"
	"github.com/hquorum/hquorum/internal/member/peerclient"
	"github.com/hquorum/hquorum/internal/shim/record"
)

// snapshotCheckTimeout is less than the 5 s that the receiver of a raft snapshot waits.
const snapshotCheckTimeout = 3 * time.Second

// Checker checks the data of an embedded etcd.
type Checker struct {
	Dir   datadir.Dir
	Peers *peerclient.Client // nil for a server that is alone

	fatal fault.Latest
}

// Fatal returns the damage that has stopped this member, or nil.
func (c *Checker) Fatal() error { return c.fatal.Get() }

// Verify runs all checks.
func (c *Checker) Verify(ctx context.Context, s *embedded.Server) error {
	err := c.keys(ctx, s)
	if err == nil {
		err = files.CompareWithDisk(ctx, files.DatabaseFile(c.Dir.Etcd()))
	}
	if err == nil {
		err = compareMembers(ctx, s, c.Peers, c.Dir.Log)
	}
	return c.conclude(s, err)
}

// Compare returns an error if this member's data differs from that of the other members.
func (c *Checker) Compare(ctx context.Context, s *embedded.Server) error {
	return c.conclude(s, compareMembers(ctx, s, c.Peers, c.Dir.Log))
}

// MaySend reports whether s may send its database to another member. Use it as embedded.Config.MaySend.
func (c *Checker) MaySend(s *embedded.Server) bool {
	ctx, cancel := context.WithTimeout(context.Background(), snapshotCheckTimeout)
	defer cancel()
	return !errors.Is(c.conclude(s, c.keys(ctx, s)), record.ErrDamaged)
}

func (c *Checker) keys(ctx context.Context, s *embedded.Server) error {
	return keyspace.Verify(ctx, s.KV(), s.ClusterID(), c.Dir.Prefix)
}

// conclude adds advice to an error about damage. It also stops the member, unless it is the only one.
func (c *Checker) conclude(s *embedded.Server, err error) error {
	if !errors.Is(err, record.ErrDamaged) {
		return err
	}
	if len(s.Members()) == 1 {
		return fmt.Errorf("%w. Check the disk of %s, and restore a snapshot to another directory (hquorum snapshot "+
			"restore). If this server is running, save one first: it takes the tree from memory", err, c.Dir.Path)
	}
	if c.Dir.Listed > 0 && datadir.MarkDamaged(c.Dir.Path, err) == nil {
		err = fmt.Errorf("%w. Check the disk of %s; %w", err, c.Dir.Path, fault.ErrRestart)
	} else {
		err = fmt.Errorf("%w. Check the disk of %s. Then run `hquorum member remove %s` and `hquorum member "+
			"add` where "+
			"another member runs, and start this one with an empty directory", err, c.Dir.Path, s.Name())
	}
	c.fatal.Set(err)
	s.Fail(fault.Crash{Reason: err.Error()})
	return err
}
