package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/etcd/files"
	"github.com/hquorum/hquorum/internal/member/transport"
	"github.com/hquorum/hquorum/internal/storage/fault"
	"github.com/hquorum/hquorum/internal/storage/record"
)

// verdictInterval is the time between two attempts to get the other members' verdict at a start.
const verdictInterval = 500 * time.Millisecond

// integrityChecker checks the data of an embedded etcd.
type integrityChecker struct {
	Dir   datadir.Dir
	Peers *transport.Client // nil for a server that is alone

	fatal     fault.Latest
	wasIntact atomic.Bool // the checksums have been right at some time since the start
	sending   sendCheck
}

// Fatal returns the damage that has stopped this member, or nil.
func (c *integrityChecker) Fatal() error { return c.fatal.Get() }

// Verify runs all checks.
func (c *integrityChecker) Verify(ctx context.Context, s *embedded.Server) error {
	err := c.checkSums(ctx, s)
	if err == nil {
		err = c.conclude(s, files.CompareWithDisk(ctx, files.DatabaseFile(c.Dir.Etcd())))
	}
	if err == nil {
		err = c.conclude(s, c.compareMembers(ctx, s))
	}
	return err
}

// Compare returns an error if this member's data differs from that of the other members. If its checksums are wrong,
// Compare waits until enough members answer to tell why. Call it at the start: from then on, the others can ask this
// member for its finding.
func (c *integrityChecker) Compare(ctx context.Context, s *embedded.Server) error {
	s.AnswerChecks(c.findings(s))
	for told := false; len(s.OtherVoters()) > 0; told = true {
		err := c.checkSums(ctx, s)
		if fatal := cmp.Or(c.Fatal(), s.Crash()); fatal != nil {
			return fatal
		}
		if !errors.Is(err, errNoVerdict) {
			break
		}
		if !told {
			c.Dir.Log.Error().Err(err).Msg("this member serves nobody yet")
		}
		if err := timeouts.Sleep(ctx, verdictInterval); err != nil {
			return err
		}
	}
	return c.conclude(s, c.compareMembers(ctx, s))
}

// conclude adds advice to an error about damage. It also stops the member, unless it is the only one.
func (c *integrityChecker) conclude(s *embedded.Server, err error) error {
	if !errors.Is(err, record.ErrDamaged) {
		return err
	}
	if len(s.Members()) == 1 {
		return fmt.Errorf("%w. Check the disk of %s, and restore a snapshot to another directory (hquorum snapshot "+
			"restore). If this server is running, save one first: it takes the tree from memory", err, c.Dir.Path)
	}
	if datadir.MarkDamaged(c.Dir.Path, err) == nil {
		err = fmt.Errorf("%w. Check the disk of %s; %w", err, c.Dir.Path, fault.ErrRestart)
	} else {
		err = fmt.Errorf("%w. Check the disk of %s. Then move that directory aside, and start this member again",
			err, c.Dir.Path)
	}
	c.fatal.Set(err)
	s.Fail(fault.Crash{Reason: err.Error()})
	return err
}
