package zkserver

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/hquorum/hquorum/internal/storage/fault"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/rollback"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file handles a store that has lost acknowledged writes, as an etcd does that is restored from a backup. A server
// that notices the loss retires, keeps its tree in memory, and reports the loss in a note. The servers that serve the
// older tree then end the sessions from before the loss. Package rollback holds the rules.

// lossState records whether the store has lost data that this server has seen.
type lossState struct {
	// checking has capacity 1, and is full during checkContinuity. A mutex would stop simulated time in tests.
	checking chan struct{}
	// err describes the loss. A more precise error may replace it, but it is never cleared.
	err atomicError
	// rolledBack is set if the loss is due to a store that went back in time. err is set before it.
	rolledBack atomic.Pointer[rollback.Loss]
}

// rescueAdvice says how to bring the tree from a server's memory back into the store.
var rescueAdvice = fault.RescueSteps(fault.LostServer{})

// onLost records that the store has lost data, of which the tree in memory may be the last copy.
func (s *Server) onLost(what error) {
	s.setLost(fmt.Errorf("%w: %w; %s", ErrDamaged, what, rescueAdvice))
}

func (s *Server) setLost(why error) {
	s.loss.err.set(why)
	s.log.Error().Err(why).Msg("the store has lost data")
}

// checkContinuity returns nil if the store still has the tree that is in memory, or a later state of it. If not, the
// server retires, and keeps its tree.
func (s *Server) checkContinuity(ctx context.Context) error {
	s.loss.checking <- struct{}{}
	defer func() { <-s.loss.checking }()
	if s.loss.err.get() == nil && s.cfg.Journal == nil { // with a journal, the tree is ahead by design
		facts, err := rollback.Check(ctx, s.checksums.Store, rollback.MarkOf(s.replica, s.confirmed.Time()))
		switch step := rollback.Decide(facts).Step; {
		case err != nil:
			return err
		case step == rollback.Refuse:
			s.onLost(facts.Gone)
		case step != rollback.Serve:
			s.setLost(s.reportRollback(facts.Claim))
		}
	}
	lost := s.loss.err.get()
	if lost != nil {
		s.retire(lost)
	}
	return lost
}

// reportRollback retires the server, and tries to record its claim in the store. It returns an error that explains the
// situation to the operator.
func (s *Server) reportRollback(claim *rollback.Claim) error {
	s.setLost(errors.New("this server has seen writes that etcd lacks; do not restart it yet, because it needs some " +
		"seconds to find out whether other servers still serve that etcd"))
	s.retire(s.loss.err.get())
	err := claim.Report(s.ctx, s.limits)
	for store.Unanswered(err) && wait(s.ctx, time.Second) {
		err = claim.Report(s.ctx, s.limits)
	}
	if err != nil {
		return fmt.Errorf("%w; %s; to keep its newer data, %s", err, fault.DecideAdvice("this server"), rescueAdvice)
	}
	s.loss.rolledBack.Store(&claim.Loss)
	return errors.New("etcd went back in time, as if it was restored from a backup; " + fault.AcceptRestore +
		"; to keep the newer data, " + rescueAdvice)
}

// Retired returns why the server will never serve again. It is nil while the server still has a loss to report.
func (s *Server) Retired() error {
	if s.store.reason() == nil || len(s.loss.checking) > 0 {
		return nil
	}
	return s.store.reason() // the report may have just replaced it
}

// Losses returns the known occasions on which the store went back in time, oldest first.
func (s *Server) Losses() []rollback.Loss {
	all := slices.Collect(maps.Values(rollback.Losses.All(s.notes)))
	if own := s.loss.rolledBack.Load(); own != nil { // a server that has retired gets no more notes
		all = append(all, *own)
	}
	slices.SortFunc(all, func(a, b rollback.Loss) int { return a.Noticed.Compare(b.Noticed) })
	return all
}

// Restores returns the restores of snapshots that the tree has gone through, in no order.
func (s *Server) Restores() []rollback.Restore {
	return slices.Collect(maps.Values(rollback.Restores.All(s.notes)))
}

// Disputants names the servers that have seen writes that the store lacks, and wait for the operator.
func (s *Server) Disputants() []string {
	return rollback.Disputants(rollback.Disputes.All(s.notes), s.Losses(), time.Now())
}

// watchLosses calls settleLosses every second, for the losses that other servers report, until Close.
func (s *Server) watchLosses() {
	s.every(time.Second, func() {
		if err := s.settleLosses(s.ctx); err != nil && s.ctx.Err() == nil {
			s.log.Warn().Err(err).Msg("the sessions from before the lost writes could not be ended yet")
		}
	})
}

// settleLosses ends the sessions whose clients may have seen writes that the store has lost.
func (s *Server) settleLosses(ctx context.Context) error {
	for _, loss := range rollback.Losses.All(s.notes) {
		if loss.Settled {
			continue
		}
		if err := s.settleLoss(ctx, loss); err != nil {
			return err
		}
	}
	return nil
}

// settleLoss ends the sessions that were opened before the loss, and then marks it as settled.
func (s *Server) settleLoss(ctx context.Context, loss rollback.Loss) error {
	// This record separates the loss from any later one, which must get a note of its own.
	if err := s.committer.AppendNoOp(ctx); err != nil {
		return err
	}
	var all []znode.SessionID
	s.replica.View(func(v *replica.View) {
		for id := range v.Sessions() {
			all = append(all, id)
		}
	})
	outdated, err := loss.Outdated(ctx, s.checksums.Store, all)
	if err != nil {
		return err
	}
	s.log.Error().Time("from", loss.From).Time("to", loss.To).Int("sessions", len(outdated)).
		Msg(loss.Cause() + ", and writes may be lost: the sessions from before end; restart HBase")
	by := record.ByRestore
	if loss.Survived {
		by = record.BySurvive
	}
	const atOnce = 256
	var ending errgroup.Group
	ending.SetLimit(atOnce)
	for _, id := range outdated {
		ending.Go(func() error { return s.sessions.EndOutdated(ctx, id, by) })
	}
	if err := ending.Wait(); err != nil {
		return err
	}
	loss.Settled = true
	_, err = s.store.Commit(ctx, store.Txn{Ops: []store.Op{loss.Put()}})
	return err
}
