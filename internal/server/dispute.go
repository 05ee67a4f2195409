package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/base/patience"
	"github.com/hquorum/hquorum/internal/base/pause"
	"github.com/hquorum/hquorum/internal/etcd/rescue"
	"github.com/hquorum/hquorum/internal/server/instance"
	"github.com/hquorum/hquorum/internal/shim"
	"github.com/hquorum/hquorum/internal/shim/replica"
	"github.com/hquorum/hquorum/internal/shim/rollback"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// judgeRestore decides at a start whether an external etcd was restored. Zxids must continue above floor.
func (p *process) judgeRestore(ctx context.Context, s *instance.Instance) (floor znode.Zxid, err error) {
	floor, err = p.compareWithSeen(ctx, s)
	if err == nil {
		err = p.endDispute(ctx, s)
	}
	if err == nil && p.Config.Restored {
		err = p.assumeLoss(ctx, s)
	}
	return floor, err
}

// reportLoss lets the quorum end its old sessions, unless other servers dispute the claim, or the server may have seen
// those writes in another etcd.
func (p *process) reportLoss(ctx context.Context, s *instance.Instance, claim *rollback.Claim, seen lastSeen) error {
	p.foundLoss = true
	if claim.Noted || p.Config.Restored {
		return claim.Note(ctx)
	}
	earlier, err := p.ownDispute(ctx, s)
	if err != nil {
		return err
	}
	if !seen.Disputed && earlier.After == 0 && !seen.elsewhere(p.Config.External.Endpoints) {
		err := p.report(ctx, claim, "etcd lacks writes that this server has seen")
		if !errors.Is(err, rollback.ErrDisputed) {
			return err
		}
		seen.Disputed = true
		_ = p.writeSeen(seen) // the note in etcd says the same
	}
	dispute := rollback.Dispute{Loss: claim.Loss}
	if err := p.postDispute(ctx, s, dispute); err != nil {
		return err
	}
	var why error = dispute
	if seen.elsewhere(p.Config.External.Endpoints) {
		why = fmt.Errorf("this server has seen writes that etcd lacks, at %s", strings.Join(seen.Endpoints, ","))
	}
	return fmt.Errorf("%w: if it has used a copy of etcd, as in a rehearsal, remove %s; if this etcd was restored "+
		"from a backup, start once with --restored, which ends all older sessions", why, p.seenFile())
}

// assumeLoss lets the first server with --restored end all sessions, even if it remembers no lost write. Beside
// servers that serve, the option proves nothing: they have had it, too, or it is left over. Nor does it if the last
// start had it, too. A second restore then shows in the writes that the server remembers.
func (p *process) assumeLoss(ctx context.Context, s *instance.Instance) error {
	if p.restoredAgain() && p.readSeen().Zxid != 0 {
		if !p.foundLoss {
			p.Log.Warn().Msg("--restored ends no session, because the last start had it, too, and etcd has all that " +
				"this server has seen. It cannot tell whether writes were lost that it has missed: if etcd was " +
				"restored again, start a server that ran until then, or stop all servers and remove " +
				p.restoredFile())
		}
		return nil
	}
	claim, err := rollback.Assume(ctx, s.Store)
	if err == nil && claim != nil {
		why := "--restored says that etcd was restored"
		if p.readSeen().Zxid == 0 {
			why += ", and without an earlier start in its --data-dir, this server cannot tell if that is a leftover"
		}
		err = p.report(ctx, claim, why)
	}
	switch {
	case errors.Is(err, rollback.ErrDisputed):
		p.Log.Warn().Msg("other servers already serve this etcd, so --restored ends no further sessions")
	case !errors.Is(err, shim.ErrDamaged): // loading says what to do about damage
		return err
	}
	return nil
}

// report calls claim.Report, and says meanwhile why the start takes longer.
func (p *process) report(ctx context.Context, claim *rollback.Claim, why string) error {
	why += ": finding out whether other servers serve it"
	p.Log.Warn().Msg(why)
	p.starting.setReason(why)
	return claim.Report(ctx, patience.For(p.Config.TickTime))
}

// ownDispute returns the note that this server has left, or the zero value.
func (p *process) ownDispute(ctx context.Context, s *instance.Instance) (d rollback.Dispute, err error) {
	ctx, cancel := context.WithTimeout(ctx, patience.Silence)
	defer cancel()
	note, err := s.Store.Get(ctx, rollback.Disputes.Delete(p.configuredName()).Key)
	_ = json.Unmarshal(note.Value, &d) // an unreadable note counts as none
	return d, err
}

// postDispute leaves a note for the servers that serve.
func (p *process) postDispute(ctx context.Context, s *instance.Instance, d rollback.Dispute) error {
	ctx, cancel := context.WithTimeout(ctx, patience.Silence)
	defer cancel()
	_, err := s.Store.Commit(ctx, store.Txn{Ops: []store.Op{rollback.Disputes.Put(p.configuredName(), d)}})
	return err
}

// endDispute removes the note of a server that may start. With --restored, it first accepts that loss, which a server
// with a new data directory knows only from there.
func (p *process) endDispute(ctx context.Context, s *instance.Instance) error {
	d, err := p.ownDispute(ctx, s)
	if err != nil || d.After == 0 {
		return err
	}
	if p.Config.Restored {
		p.foundLoss = true
		once := store.Txn{Compares: []store.Compare{{Key: d.Put().Key}}, Ops: []store.Op{d.Put()}}
		if _, err := replica.CommitOnce(ctx, s.Store, once); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, patience.Silence)
	defer cancel()
	_, err = s.Store.Commit(ctx, store.Txn{Ops: []store.Op{rollback.Disputes.Delete(p.configuredName())}})
	return err
}

// watchForDispute leaves the note if a dispute arises while the server runs. It returns then, or when ctx ends.
func (p *process) watchForDispute(ctx context.Context) {
	for !p.Config.Embedded() && pause.For(ctx, time.Second) == nil {
		d, disputed := errors.AsType[rollback.Dispute](p.server.Lost())
		if !disputed {
			continue
		}
		if err := p.postDispute(ctx, p.server, d); err == nil {
			return
		}
	}
}

// disputeProblem describes the other servers' open disputes, or returns nil.
func (p *process) disputeProblem() error {
	names := p.server.Disputants()
	if len(names) == 0 {
		return nil
	}
	return fmt.Errorf("a lock may have two holders, because etcd lacks writes that were seen by %s; %s",
		strings.Join(names, " and "), rescue.Decide(names[0]))
}
