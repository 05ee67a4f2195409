package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/etcd/datadir"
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

// This file detects that an external etcd has lost writes because it was restored or rebuilt. The server records the
// last state of the tree in the file SEEN in its data directory, and compares etcd with it at the next start. Package
// rollback decides what follows.
//
// If etcd lacks writes that this server has seen while other servers serve it, the server leaves a dispute note in etcd
// and refuses to start. Only the operator can end a dispute.

// continuity detects that an external etcd was restored or rebuilt since the server last ran, and keeps track of
// --restored with either kind of etcd. Its fields do not change after the start.
type continuity struct {
	config   config.Options
	log      zerolog.Logger
	joining  bool // the server starts as a copy of a ZooKeeper
	starting *starting

	restoredIsLeftover bool   // set by check; see rollback.Decision.Leftover
	restoredProblem    string // set by rememberRestored; why --restored should be removed, or ""
}

// startFacts is what a starting server knows about the past of its external etcd.
type startFacts struct {
	rollback.Facts
	seen    lastSeen
	dispute rollback.Dispute // the note that this server has left in etcd
	hasTree bool
	zetcd   bool // etcd has zetcd's znodes, which makes a tree Required
}

// check compares an external etcd with what this server remembers, and carries out the result of rollback.Decide. New
// zxids must be above floor. hasRelay means that the server accepts forwarded writes.
func (c *continuity) check(ctx context.Context, s *instance.Instance, hasRelay bool) (floor znode.Zxid, err error) {
	f, err := c.gather(ctx, s, hasRelay)
	if err != nil {
		return 0, err
	}
	d := rollback.Decide(f.Facts)
	c.restoredIsLeftover = d.Leftover
	switch d.Step {
	case rollback.Refuse:
		err = c.refuseEtcd(f)
	case rollback.Post:
		err = c.leaveToOperator(ctx, s, f)
	case rollback.Note:
		floor, err = f.seen.Zxid, f.Claim.Note(ctx)
	case rollback.Report:
		floor, err = f.seen.Zxid, c.report(ctx, f.Claim, "etcd lacks writes that this server has seen")
		if f.seen.Disputed = errors.Is(err, rollback.ErrDisputed); f.seen.Disputed {
			_ = c.writeSeen(f.seen) // the note in etcd records the same
			err = c.leaveToOperator(ctx, s, f)
		}
	}
	if note := f.dispute.Put(); err == nil && d.Accept { // a server with a new data directory has only its dispute
		once := store.Txn{Compares: []store.Compare{{Key: note.Key}}, Ops: []store.Op{note}}
		_, err = replica.CommitOnce(ctx, s.Store, once)
	}
	if err == nil && f.DisputePosted {
		err = setDispute(ctx, s, rollback.Disputes.Delete(configuredName(c.config)))
	}
	if err == nil && d.Assume {
		err = c.assumeLoss(ctx, s, f)
	} else if err == nil && d.Leftover {
		c.log.Warn().Msg("--restored ends no session, because the last start had it, too, and etcd has all that " +
			"this server has seen. It cannot tell whether writes were lost that it has missed: if etcd was " +
			"restored again, start a server that ran until then, or stop all servers and remove " + c.restoredFile())
	}
	return floor, err
}

// gather collects the input for rollback.Decide. It writes nothing.
func (c *continuity) gather(ctx context.Context, s *instance.Instance, hasRelay bool) (f startFacts, err error) {
	f.seen = c.readSeen()
	if f.Facts, err = rollback.Check(ctx, s.Store, f.seen.Mark); err != nil && !errors.Is(err, zkserver.ErrDamaged) {
		return f, err // after damage, loading looks for an intact copy, and gives advice
	}
	ctx, cancel := context.WithTimeout(ctx, timeouts.Silence)
	defer cancel()
	note, err := s.Store.Get(ctx, rollback.Disputes.Delete(configuredName(c.config)).Key)
	if err != nil {
		return f, err
	}
	_ = json.Unmarshal(note.Value, &f.dispute) // an unreadable note counts as none
	meta, err := s.Backend.Client.Get(ctx, c.config.External.Prefix+record.MetaKey)
	if err != nil {
		return f, etcd.Classify(err, store.ErrUnavailable)
	}
	f.hasTree = len(meta.Kvs) > 0
	// Every release writes the meta key once when it creates an empty tree, and at least twice when it restores one.
	f.Imported = c.joining || f.hasTree && meta.Kvs[0].Version > 1
	f.HasMark, f.OtherEndpoints = f.seen.Zxid != 0, f.seen.elsewhere(c.config.External.Endpoints)
	f.Disputed, f.DisputePosted = f.seen.Disputed, f.dispute.After != 0
	f.Restored, f.RestoredLastStart = c.config.Restored, c.restoredAgain()
	if f.HasMark {
		return f, nil
	}
	unserved := !f.hasTree
	if hasRelay { // every server with a relay stores this key, and no job does
		if unserved, err = replica.Holds(ctx, s.Store, store.Compare{Key: record.RelayKey}); err != nil {
			return f, err
		}
	}
	if unserved && !c.config.MayStartEmpty() {
		if f.zetcd, err = external.HasZetcd(ctx, s.Backend.Client); err != nil {
			return f, etcd.Classify(err, store.ErrUnavailable)
		}
	}
	f.Required = unserved && (c.config.RequireData || f.zetcd)
	return f, nil
}

// refuseEtcd returns the error with which the server refuses to start on a prefix that lacks its tree.
func (c *continuity) refuseEtcd(f startFacts) error {
	if f.zetcd {
		own := fault.LostServer{Endpoints: c.config.External.Endpoints, Prefix: c.config.External.Prefix}
		return fmt.Errorf("this etcd has zetcd's znodes, and HBase would not find them in an empty tree: to take "+
			"them over, stop HBase, run `hquorum snapshot save --zk ZETCD:2181 tree.snap` while zetcd runs, stop "+
			"zetcd, and %s; to start an empty quorum beside zetcd, start once with --require-data=false",
			fault.RestoreSteps(own, "tree.snap"))
	}
	found, why, accept := "there is no data", "--require-data is set", "start once without that option"
	if f.hasTree {
		found = "another program has founded a new tree"
	}
	if f.HasMark {
		why = "this server had a tree before"
		accept = "remove " + c.seenFile() + ", or give another quorum's server another --data-dir"
	}
	return fmt.Errorf("%s in %s, but %s: if etcd has lost the tree, %s; to continue with what is there, %s",
		found, c.config.Location(), why, rescueAdvice(c.config), accept)
}

// leaveToOperator notifies the other servers of a dispute, and returns an error that lists the operator's choices.
func (c *continuity) leaveToOperator(ctx context.Context, s *instance.Instance, f startFacts) error {
	dispute := rollback.Dispute{Loss: f.Claim.Loss}
	if err := setDispute(ctx, s, rollback.Disputes.Put(configuredName(c.config), dispute)); err != nil {
		return err
	}
	var why error = dispute
	if f.OtherEndpoints {
		why = fmt.Errorf("this server has seen writes that etcd lacks, at %s", strings.Join(f.seen.Endpoints, ","))
	}
	return fmt.Errorf("%w: if it has used a copy of etcd, as in a rehearsal, remove %s; if this etcd was restored "+
		"from a backup, start once with --restored, which ends all older sessions", why, c.seenFile())
}

// assumeLoss ends all sessions because of --restored, unless other servers already serve. In that case they were
// started with --restored too, or the option is left over from an earlier start.
func (c *continuity) assumeLoss(ctx context.Context, s *instance.Instance, f startFacts) error {
	claim, err := rollback.Assume(ctx, s.Store)
	if err == nil && claim != nil {
		why := "--restored says that etcd was restored"
		if !f.HasMark {
			why += ", and without an earlier start in its --data-dir, this server cannot tell if that is a leftover"
		}
		err = c.report(ctx, claim, why)
	}
	switch {
	case errors.Is(err, rollback.ErrDisputed):
		c.log.Warn().Msg("other servers already serve this etcd, so --restored ends no further sessions")
	case !errors.Is(err, zkserver.ErrDamaged): // loading gives advice about damage
		return err
	}
	return nil
}

// report calls claim.Report. Meanwhile, the log and the admin port show why the start takes longer.
func (c *continuity) report(ctx context.Context, claim *rollback.Claim, why string) error {
	why += ": finding out whether other servers serve it"
	c.log.Warn().Msg(why)
	c.starting.setReason(why)
	return claim.Report(ctx, timeouts.ForTick(c.config.TickTime))
}

// setDispute commits op, which writes or deletes this server's dispute note. The running servers read that note.
func setDispute(ctx context.Context, s *instance.Instance, op store.Op) error {
	ctx, cancel := context.WithTimeout(ctx, timeouts.Silence)
	defer cancel()
	_, err := s.Store.Commit(ctx, store.Txn{Ops: []store.Op{op}})
	return err
}

// watchForDispute writes the dispute note if a dispute arises while the server runs. It returns after that, or when ctx
// ends.
func (c *continuity) watchForDispute(ctx context.Context, s *instance.Instance) {
	for !c.config.Embedded() && timeouts.Sleep(ctx, time.Second) == nil {
		d, disputed := errors.AsType[rollback.Dispute](s.Lost())
		if disputed && setDispute(ctx, s, rollback.Disputes.Put(configuredName(c.config), d)) == nil {
			return
		}
	}
}

// disputeProblem describes the other servers' open disputes, or returns nil.
func disputeProblem(s *instance.Instance) error {
	names := s.Disputants()
	if len(names) == 0 {
		return nil
	}
	return fmt.Errorf("a lock may have two holders, because etcd lacks writes that were seen by %s; %s",
		strings.Join(names, " and "), fault.DecideAdvice(names[0]))
}

// lastSeen is the content of the file SEEN, in which a server on an external etcd remembers the last state of the
// tree, so that it recognises a restored or emptied etcd at its next start.
type lastSeen struct {
	Prefix string `json:"prefix"`
	// Endpoints is where the server has seen that state. Releases before 1.8.0 leave it out.
	Endpoints []string `json:"endpoints,omitempty"`
	rollback.Mark
	// Disputed means that other servers have served an etcd that lacks that state.
	Disputed bool `json:"disputed,omitempty"`
}

// elsewhere reports whether the state was seen at none of these endpoints, and so perhaps in another etcd.
func (s lastSeen) elsewhere(endpoints []string) bool {
	return s.Endpoints != nil && !slices.ContainsFunc(endpoints, func(e string) bool {
		return slices.Contains(s.Endpoints, e)
	})
}

func seenFile(dir string) string { return filepath.Join(dir, "SEEN") }

// readSeen returns the zero value if there is no file that can be read.
func readSeen(dir string) (seen lastSeen) {
	text, _ := os.ReadFile(seenFile(dir))
	if err := json.Unmarshal(text, &seen); err != nil {
		return lastSeen{}
	}
	return seen
}

func (c *continuity) seenFile() string { return seenFile(c.config.DataDir) }

// readSeen returns the zero value if the server remembers nothing about its prefix.
func (c *continuity) readSeen() lastSeen {
	if seen := readSeen(c.config.DataDir); seen.Prefix == c.config.External.Prefix {
		return seen
	}
	return lastSeen{}
}

func (c *continuity) writeSeen(seen lastSeen) error {
	text, _ := json.Marshal(seen) // plain data
	return overwrite(c.seenFile(), text)
}

// keepSeen updates the file SEEN every second until ctx ends. It ignores errors, because a stale file only weakens the
// check.
func (c *continuity) keepSeen(ctx context.Context, s *instance.Instance) {
	if c.config.Embedded() {
		return
	}
	at, written := c.config.External, znode.Zxid(-1)
	eachSecond(ctx, func() {
		now := time.Now().Truncate(time.Second).Add(time.Second) // without a fraction, the file keeps its length
		mark := rollback.MarkOf(s.Replica(), now)
		seen := lastSeen{Prefix: at.Prefix, Endpoints: at.Endpoints, Mark: mark}
		if seen.Zxid == written {
			return
		}
		if err := c.writeSeen(seen); err == nil {
			written = seen.Zxid
		}
	})
}

// restoredFile returns the path of a marker file, which exists if the server's last start had --restored.
func (c *continuity) restoredFile() string { return filepath.Join(c.config.DataDir, "RESTORED") }

// restoredAgain reports whether both this start and the last one have --restored.
func (c *continuity) restoredAgain() bool {
	_, err := os.Stat(c.restoredFile())
	return c.config.Restored && err == nil
}

// rememberRestored updates the marker file, and sets c.restoredProblem. Call it after --restored has taken effect.
func (c *continuity) rememberRestored() {
	switch name := c.restoredFile(); {
	case !c.config.Restored:
		if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			c.log.Warn().Err(err).Msg("the next start with --restored may take that option for a leftover")
		}
	case !c.restoredAgain():
		if err := disk.Replace(name, []byte("The last start had --restored.\n")); err != nil {
			c.restoredProblem = "the server cannot remember its start with --restored: " + err.Error()
		}
	case c.restoredIsLeftover || c.config.Embedded():
		c.restoredProblem = "the last two starts both had --restored"
	}
	if c.restoredProblem != "" {
		c.log.Warn().Msg(c.restoredProblem + "; remove that option")
	}
}

// lockExternalDir locks the data directory of a server on an external etcd. The directory does not hold the tree, but
// only its files let the server detect later that etcd was restored or rebuilt.
func (p *process) lockExternalDir() error {
	if p.Config.Embedded() {
		return nil
	}
	if err := checkDataDir(p.Config); err != nil {
		return err
	}
	release, err := datadir.Lock(p.Config.DataDir)
	if errors.Is(err, backend.ErrInUse) {
		return fmt.Errorf("%w: each server needs a --data-dir of its own", err)
	}
	if err != nil {
		return err
	}
	p.closers.addChecked(release)
	return nil
}

// OnExternalEtcd reports whether dir is the data directory of a server whose tree is in an external etcd.
func OnExternalEtcd(dir string) bool {
	_, err := os.Stat(seenFile(dir))
	return err == nil && !datadir.Dir{Path: dir}.HasEtcd()
}

// checkOwner refuses a data directory that a server of another quorum has used. That server would lose what it
// remembers of its tree, and its history would show a different tree. A server that joins a ZooKeeper is exempt,
// because joining is an instruction to start anew.
func checkOwner(o config.Options) error {
	const another = "give this server another --data-dir"
	switch seen := readSeen(o.DataDir); {
	case len(o.Join) > 0:
	case o.Alone() && OnExternalEtcd(o.DataDir):
		return fmt.Errorf("%s belongs to a server on your own etcd: add its --etcd-endpoints, or %s",
			o.DataDir, another)
	case o.Embedded():
	case seen.Prefix != "" && seen.Prefix != o.External.Prefix:
		return fmt.Errorf("%s belongs to a server of the prefix %s, not of %s: %s; if you have moved the tree, "+
			"remove %s", o.DataDir, seen.Prefix, o.External.Prefix, another, seenFile(o.DataDir))
	case seen.Prefix == "" && !o.GivenDataDir() && datadir.Dir{Path: o.DataDir}.HasEtcd():
		return fmt.Errorf("%s belongs to a server with an embedded etcd: %s", o.DataDir, another)
	}
	return nil
}

// rescueAdvice returns instructions for putting the tree back into an external etcd that has lost it.
func rescueAdvice(o config.Options) string {
	s := fault.LostServer{Endpoints: o.External.Endpoints, Prefix: o.External.Prefix}
	if dir := historyDir(o); dir != "" {
		s.History, _ = filepath.Abs(dir) // the server could not have used it otherwise
	}
	return fault.RescueSteps(s)
}
