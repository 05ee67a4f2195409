package zkserver

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
)

// This file creates or loads the tree when a server starts.

// ErrNoData means that the store holds no tree. New returns it if Config.RequireData is set.
var ErrNoData = errors.New("there is no hquorum data here")

// openRetryInterval is the time between two attempts to load a tree of build 70f9f03 from an unreachable store.
const openRetryInterval = 2 * time.Second

// createTree creates the built-in znodes, unless a tree exists.
func (s *Server) createTree(ctx context.Context) error {
	nothing := []store.Compare{{Key: record.MetaKey}, {Key: record.HeadKey}, {Key: record.SumKey}}
	if empty, err := replica.CommitOnce(ctx, s.store, store.Txn{Compares: nothing}); err != nil || !empty {
		return err
	}
	if s.cfg.RequireData {
		return ErrNoData
	}
	created, err := replica.NewTree().Write(ctx, s.store, nothing, s.cfg.ZxidFloor, func() {})
	s.bootstrapped = created
	return err
}

func (s *Server) load(ctx context.Context) (*replica.Loaded, error) {
	return s.replica.Read(func(each func(store.KV) error) (store.Revision, error) { return s.store.Load(ctx, each) })
}

// open loads the tree, converting it first if it is in the format of build 70f9f03. In that case it also
// waits for an unreachable store, whose members may be in the middle of the same upgrade.
func (s *Server) open(ctx context.Context) error {
	for converting, verified := false, false; ; {
		var all *replica.Loaded
		err := replica.Retry(ctx, func() (err error) { all, err = s.load(ctx); return err })
		switch {
		case err == nil:
			s.replica.Adopt(all, nil)
			return nil
		case errors.Is(err, ErrDamaged) && !verified && s.cfg.Verify != nil:
			verified = true
			if found := s.cfg.Verify(ctx); errors.Is(found, ErrDamaged) {
				return found
			}
			continue // Verify may have found an intact copy
		case errors.Is(err, ErrDamaged):
			err = fmt.Errorf("%w. Restore a snapshot (hquorum snapshot restore) or, if other members have "+
				"the data, move this one's data directory aside, and start it again", err)
		case errors.Is(err, record.ErrJournal) && s.cfg.Restored:
			err = s.forgetJournal(ctx)
			if err == nil {
				continue
			}
		case errors.Is(err, replica.ErrFormat):
			converting = true
			if err = s.convert(ctx); err == nil {
				continue
			}
			err = fmt.Errorf("convert the data of build 70f9f03: %w", err)
		}
		if !converting || !store.Unanswered(err) || !wait(ctx, openRetryInterval) {
			return err
		}
	}
}

// convert converts the data of build 70f9f03.
func (s *Server) convert(ctx context.Context) error {
	return replica.ConvertFormat1(ctx, replica.Format1Options{
		Store:    s.store,
		Log:      s.log,
		Server:   s.cfg.ID,
		Floor:    s.cfg.ZxidFloor,
		Starting: s.cfg.Starting,
	})
}

// deleteLeftovers deletes the old keys that remain after a conversion.
func (s *Server) deleteLeftovers() {
	for s.replica.HasFormat1Keys() && replica.DeleteFormat1(s.ctx, s.store) != nil && s.retryPause() {
	}
}

// forgetJournal gives up the writes that were only in a lost journal, so that the tree can be loaded.
func (s *Server) forgetJournal(ctx context.Context) error {
	s.log.Warn().Msg("the last writes of a server that was killed are lost with its journal (--restored)")
	_, err := replica.CommitOnce(ctx, s.store, store.Txn{Ops: []store.Op{{Key: record.MetaKey, Value: record.FormatMeta()}}})
	return err
}

// wait returns true after d, false if ctx ends first.
func wait(ctx context.Context, d time.Duration) bool { return timeouts.Sleep(ctx, d) == nil }
