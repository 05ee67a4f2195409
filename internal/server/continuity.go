package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/etcd/external"
	"github.com/hquorum/hquorum/internal/instance"
	"github.com/hquorum/hquorum/internal/storage/fault"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/rollback"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/store/etcd"
	"github.com/hquorum/hquorum/shim/znode"
)

// continuity is what a starting server knows about the past of its external etcd.
type continuity struct {
	rollback.Facts
	seen    lastSeen
	dispute rollback.Dispute // the note that this server has left
	hasTree bool
	zetcd   bool // zetcd's znodes are why a tree is Required
}

// checkContinuity carries out what rollback.Decide says about an external etcd. Zxids must continue above floor.
func (p *process) checkContinuity(ctx context.Context, s *instance.Instance) (floor znode.Zxid, err error) {
	c, err := p.gather(ctx, s)
	if err != nil {
		return 0, err
	}
	d := rollback.Decide(c.Facts)
	p.needless = d.Leftover
	switch d.Step {
	case rollback.Refuse:
		err = p.refuseEtcd(c)
	case rollback.Post:
		err = p.leaveToOperator(ctx, s, c)
	case rollback.Note:
		floor, err = c.seen.Zxid, c.Claim.Note(ctx)
	case rollback.Report:
		floor, err = c.seen.Zxid, p.report(ctx, c.Claim, "etcd lacks writes that this server has seen")
		if c.seen.Disputed = errors.Is(err, rollback.ErrDisputed); c.seen.Disputed {
			_ = p.writeSeen(c.seen) // the note in etcd says the same
			err = p.leaveToOperator(ctx, s, c)
		}
	}
	if note := c.dispute.Put(); err == nil && d.Accept { // a server with a new data directory has only its dispute
		once := store.Txn{Compares: []store.Compare{{Key: note.Key}}, Ops: []store.Op{note}}
		_, err = replica.CommitOnce(ctx, s.Store, once)
	}
	if err == nil && c.Posted {
		err = setDispute(ctx, s, rollback.Disputes.Delete(p.configuredName()))
	}
	if err == nil && d.Assume {
		err = p.assumeLoss(ctx, s, c)
	} else if err == nil && d.Leftover {
		p.Log.Warn().Msg("--restored ends no session, because the last start had it, too, and etcd has all that " +
			"this server has seen. It cannot tell whether writes were lost that it has missed: if etcd was " +
			"restored again, start a server that ran until then, or stop all servers and remove " + p.restoredFile())
	}
	return floor, err
}

// gather reads the facts. It writes nothing.
func (p *process) gather(ctx context.Context, s *instance.Instance) (c continuity, err error) {
	c.seen = p.readSeen()
	if c.Facts, err = rollback.Check(ctx, s.Store, c.seen.Mark); err != nil && !errors.Is(err, zkserver.ErrDamaged) {
		return c, err // after damage, loading looks for an intact copy, and says what to do
	}
	ctx, cancel := context.WithTimeout(ctx, timeouts.Silence)
	defer cancel()
	note, err := s.Store.Get(ctx, rollback.Disputes.Delete(p.configuredName()).Key)
	if err != nil {
		return c, err
	}
	_ = json.Unmarshal(note.Value, &c.dispute) // an unreadable note counts as none
	meta, err := s.Backend.Client.Get(ctx, p.Config.External.Prefix+record.MetaKey)
	if err != nil {
		return c, etcd.Classify(err, store.ErrUnavailable)
	}
	c.hasTree = len(meta.Kvs) > 0
	// Every release writes the meta key once when it founds an empty tree, and at least twice when it restores one.
	c.Imported = p.Join != nil || c.hasTree && meta.Kvs[0].Version > 1
	c.Remembers, c.Elsewhere = c.seen.Zxid != 0, c.seen.elsewhere(p.Config.External.Endpoints)
	c.Disputed, c.Posted = c.seen.Disputed, c.dispute.After != 0
	c.Restored, c.Again = p.Config.Restored, p.restoredAgain()
	if c.Remembers {
		return c, nil
	}
	unserved := !c.hasTree
	if p.ports.relay != nil { // every server with a relay stores this key, and no job does
		if unserved, err = replica.Holds(ctx, s.Store, store.Compare{Key: record.RelayKey}); err != nil {
			return c, err
		}
	}
	if unserved && !p.Config.MayStartEmpty() {
		if c.zetcd, err = external.HasZetcd(ctx, s.Backend.Client); err != nil {
			return c, etcd.Classify(err, store.ErrUnavailable)
		}
	}
	c.Required = unserved && (p.Config.RequireData || c.zetcd)
	return c, nil
}

// refuseEtcd says why the server does not start on a prefix without its tree.
func (p *process) refuseEtcd(c continuity) error {
	if c.zetcd {
		own := fault.LostServer{Endpoints: p.Config.External.Endpoints, Prefix: p.Config.External.Prefix}
		return fmt.Errorf("this etcd has zetcd's znodes, and HBase would not find them in an empty tree: to take "+
			"them over, stop HBase, run `hquorum snapshot save --zk ZETCD:2181 tree.snap` while zetcd runs, stop "+
			"zetcd, and %s; to start an empty quorum beside zetcd, start once with --require-data=false",
			fault.RestoreSteps(own, "tree.snap"))
	}
	found, why, accept := "there is no data", "--require-data is set", "start once without that option"
	if c.hasTree {
		found = "another program has founded a new tree"
	}
	if c.Remembers {
		why = "this server had a tree before"
		accept = "remove " + p.seenFile() + ", or give another quorum's server another --data-dir"
	}
	return fmt.Errorf("%s in %s, but %s: if etcd has lost the tree, %s; to continue with what is there, %s",
		found, p.Config.Location(), why, rescueAdvice(p.Config), accept)
}

// leaveToOperator tells the other servers of a dispute, and returns the operator's choices.
func (p *process) leaveToOperator(ctx context.Context, s *instance.Instance, c continuity) error {
	dispute := rollback.Dispute{Loss: c.Claim.Loss}
	if err := setDispute(ctx, s, rollback.Disputes.Put(p.configuredName(), dispute)); err != nil {
		return err
	}
	var why error = dispute
	if c.Elsewhere {
		why = fmt.Errorf("this server has seen writes that etcd lacks, at %s", strings.Join(c.seen.Endpoints, ","))
	}
	return fmt.Errorf("%w: if it has used a copy of etcd, as in a rehearsal, remove %s; if this etcd was restored "+
		"from a backup, start once with --restored, which ends all older sessions", why, p.seenFile())
}

// assumeLoss ends all sessions, unless other servers serve: they have had --restored, too, or it is left over.
func (p *process) assumeLoss(ctx context.Context, s *instance.Instance, c continuity) error {
	claim, err := rollback.Assume(ctx, s.Store)
	if err == nil && claim != nil {
		why := "--restored says that etcd was restored"
		if !c.Remembers {
			why += ", and without an earlier start in its --data-dir, this server cannot tell if that is a leftover"
		}
		err = p.report(ctx, claim, why)
	}
	switch {
	case errors.Is(err, rollback.ErrDisputed):
		p.Log.Warn().Msg("other servers already serve this etcd, so --restored ends no further sessions")
	case !errors.Is(err, zkserver.ErrDamaged): // loading says what to do about damage
		return err
	}
	return nil
}

// report calls claim.Report, and says meanwhile why the start takes longer.
func (p *process) report(ctx context.Context, claim *rollback.Claim, why string) error {
	why += ": finding out whether other servers serve it"
	p.Log.Warn().Msg(why)
	p.starting.setReason(why)
	return claim.Report(ctx, timeouts.ForTick(p.Config.TickTime))
}

// setDispute writes or removes this server's note for the servers that serve.
func setDispute(ctx context.Context, s *instance.Instance, op store.Op) error {
	ctx, cancel := context.WithTimeout(ctx, timeouts.Silence)
	defer cancel()
	_, err := s.Store.Commit(ctx, store.Txn{Ops: []store.Op{op}})
	return err
}

// watchForDispute leaves the note if a dispute arises while the server runs. It returns then, or when ctx ends.
func (p *process) watchForDispute(ctx context.Context) {
	for !p.Config.Embedded() && timeouts.Sleep(ctx, time.Second) == nil {
		d, disputed := errors.AsType[rollback.Dispute](p.server.Lost())
		if disputed && setDispute(ctx, p.server, rollback.Disputes.Put(p.configuredName(), d)) == nil {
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
		strings.Join(names, " and "), fault.DecideAdvice(names[0]))
}
