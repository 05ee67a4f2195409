package zkserver

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/storage/checksum"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file checks the integrity of the data. A background loop verifies the checksums in the store. If the log carries
// a digest that differs from this server's own, the loop compares the tree in memory with the stored one.

// ErrDamaged means that the stored data is not what was written.
var ErrDamaged = record.ErrDamaged

// ErrDiverged means that the tree in memory is not the stored one. The server stops serving.
var ErrDiverged = errors.New("the tree in memory differs from the stored one")

const (
	// The background check pauses for checkRestFactor times as long as it ran, within the two bounds.
	checkRestFactor  = 1000
	minCheckInterval = 10 * time.Second
	maxCheckInterval = 15 * time.Minute
	// minCheckDelay is the minimum time between two checks, even urgent ones.
	minCheckDelay = time.Second
	// catchUpTimeout is how long Check waits for the tree in memory to reach the stored one.
	catchUpTimeout = 30 * time.Second
	// busyWrites is the rate of writes per second above which a check is postponed.
	busyWrites = 5000
)

// checkState holds what the background check has found, and what it is asked to do next. Any goroutine may set the two
// flags, and then calls request. Only checkInBackground clears them.
type checkState struct {
	wanted        chan struct{} // capacity 1; requests an early check
	digestDiffers atomic.Bool   // another server has written a digest that differs from ours
	headDiffers   atomic.Bool   // a probe has found that the store's head is not the expected one
	damage        atomicError   // what the last completed check found; nil if the data was intact
}

// request makes the next background check start early.
func (c *checkState) request() {
	select {
	case c.wanted <- struct{}{}:
	default: // one is pending
	}
}

// waitUntilDue waits for the duration rest, and then for a second in which r was not busy, but for at most
// maxCheckInterval in all. It returns early if a check is requested or ctx ends.
func (c *checkState) waitUntilDue(ctx context.Context, r *replica.Replica, rest time.Duration) {
	deadline := time.Now().Add(maxCheckInterval)
	sleep := func(d time.Duration) bool {
		select {
		case <-time.After(d):
			return time.Now().Before(deadline)
		case <-c.wanted:
		case <-ctx.Done():
		}
		return false
	}
	for busy := sleep(rest - time.Second); busy; {
		before := r.Zxid()
		busy = sleep(time.Second) && r.Zxid()-before > busyWrites
	}
}

// Checked describes data that was found intact.
type Checked struct {
	Zxid   znode.Zxid `json:"zxid"`
	Znodes int        `json:"znodes"`
	Bytes  int64      `json:"bytes"`
	// Checksums is false if the last writer was a release before 1.1.0. Only the structure was checked then.
	Checksums bool `json:"checksums"`
	// Compared is true if a running server has the same tree in memory.
	Compared bool `json:"compared"`

	revision store.Revision
	digest   record.Digest
}

// Loader is the part of a store.Store that CheckStore needs.
type Loader interface {
	Load(ctx context.Context, each func(store.KV) error) (store.Revision, error)
}

// CheckStore verifies the checksums of the stored data, and builds the tree from it. It changes
// nothing. The error matches ErrDamaged for damage, and ErrNoData for an empty store.
func CheckStore(ctx context.Context, from Loader) (Checked, error) {
	tree := replica.New(zerolog.Nop(), replica.Hooks{})
	var report checksum.Report
	err := tree.Load(func(each func(store.KV) error) (_ store.Revision, err error) {
		report, err = checksum.Verify(ctx, from, replica.IgnoreJournal(each))
		return report.Revision, err
	})
	switch {
	case errors.Is(err, replica.ErrFormat):
		return Checked{}, errors.New("the data is of build 70f9f03, which has no checksums: start a server on it first")
	case err != nil:
		return Checked{}, err
	case tree.Zxid() == 0 && report.Bytes == 0:
		return Checked{}, ErrNoData
	}
	c := Checked{Bytes: report.Bytes, Checksums: report.Sealed, revision: report.Revision}
	tree.View(func(v *replica.View) { c.Zxid, c.Znodes, c.digest = v.Zxid(), v.NodeCount()-1, v.Digest() })
	return c, nil
}

// Check runs Config.Verify and CheckStore, and compares the stored tree with the one being served. It
// temporarily needs memory for a second tree. If the two differ, the error matches ErrDiverged.
func (s *Server) Check(ctx context.Context) (Checked, error) {
	if err := s.verify(ctx); err != nil {
		return Checked{}, err
	}
	release, err := s.replica.ReserveCopy(ctx)
	if err != nil {
		return Checked{}, err
	}
	defer release()
	c, err := CheckStore(ctx, s.checksums.Store)
	if err == nil {
		err = s.catchUp(ctx, c.revision)
	}
	if err != nil {
		return Checked{}, err
	}
	var own record.Digest
	if own, c.Compared = s.replica.DigestAt(c.Zxid); c.Compared && own != c.digest {
		s.onDiverged(fmt.Errorf("its digest at zxid 0x%x is %x, but should be %x",
			int64(c.Zxid), own.Sum, c.digest.Sum))
		return Checked{}, s.store.reason()
	}
	return c, nil
}

// catchUp waits until the tree in memory has reached rev.
func (s *Server) catchUp(ctx context.Context, rev store.Revision) error {
	limited, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	err := s.replica.Wait(limited, rev)
	if err != nil && ctx.Err() == nil {
		return fmt.Errorf("%w: the stored data is intact, but this server is still behind it after %v",
			store.ErrUnavailable, catchUpTimeout)
	}
	return err
}

// onDiverged stops serving, because the tree in memory cannot be trusted.
func (s *Server) onDiverged(why error) {
	s.retire(fmt.Errorf("%w (%w): restart this server, and test the machine's memory", ErrDiverged, why))
}

// verify reads the stored data, and records whether it is damaged. The tree in memory was verified
// when it was read, so it is served either way.
func (s *Server) verify(ctx context.Context) (err error) {
	if lost := s.loss.err.get(); lost != nil {
		return lost
	}
	if s.cfg.Verify != nil {
		err = s.cfg.Verify(ctx)
	} else {
		_, err = checksum.Verify(ctx, s.checksums.Store, nil)
	}
	if err != nil && !errors.Is(err, ErrDamaged) {
		return err
	}
	known := s.checks.damage.get() != nil
	if s.checks.damage.set(err); err != nil && !known {
		s.log.Error().Err(err).Msg("the check of the stored data has failed")
	}
	return err
}

// verifyHead compares the store's head with the expected one, and requests a check if they differ.
func (s *Server) verifyHead(ctx context.Context) error {
	err := s.checksums.VerifyHead(ctx, s.replica.Wait)
	if errors.Is(err, ErrDamaged) {
		s.checks.headDiffers.Store(true)
		s.checks.request()
	}
	return err
}

// compareDigest compares a digest from the log with this server's own, and requests a check if they differ.
func (s *Server) compareDigest(theirs record.Digest) {
	if own, known := s.replica.DigestAt(theirs.Zxid); known && theirs.Zxid != 0 && own != theirs {
		s.checks.digestDiffers.Store(true)
		s.checks.request()
	}
}

// checkInBackground verifies the stored data periodically, until Close.
func (s *Server) checkInBackground() {
	for rest := minCheckInterval; s.store.retired() == nil; {
		s.ensureChecksum()
		if s.checks.waitUntilDue(s.ctx, s.replica, rest); s.ctx.Err() != nil {
			return
		}
		began := time.Now()
		ctx, cancel := context.WithTimeout(s.ctx, loadTimeout)
		if s.checks.headDiffers.Swap(false) {
			_ = s.checkContinuity(ctx) // the next probe requests it again
		}
		var err error
		if s.checks.digestDiffers.Swap(false) {
			err = s.resolveDigestMismatch(ctx)
		} else {
			err = s.verify(ctx)
		}
		cancel()
		if rest = minCheckInterval; err == nil || errors.Is(err, ErrDamaged) {
			rest = min(max(checkRestFactor*time.Since(began), minCheckInterval), maxCheckInterval)
		}
		wait(s.ctx, minCheckDelay)
	}
}

// ensureChecksum writes a record if the last one has no checksum, as after an upgrade.
func (s *Server) ensureChecksum() {
	if !s.checksums.Sealed() && s.Health() == nil {
		_ = s.committer.AppendNoOp(s.ctx) // retried after the next check
	}
}

// resolveDigestMismatch lets the stored data decide whose digest is right. If ours is, this server writes
// the next record, whose digest makes the other one check its own tree.
func (s *Server) resolveDigestMismatch(ctx context.Context) error {
	checked, err := s.Check(ctx)
	if err != nil || !checked.Compared {
		return err
	}
	s.log.Warn().Str("writer", s.Writer().Address).
		Msg("the writer has a wrong digest of the tree: this server is taking over")
	return s.committer.TakeOver(ctx)
}
