// Package rollback finds out whether a store has gone back in time, as an etcd does that is restored from a backup.
//
// A server keeps a Mark of the last record that it has seen. Records leave the log oldest first, so a log that has an
// earlier record, but not that one, has either lost it or never had it: the server may have seen it in a copy of the
// store. So the server has only a Claim. If nobody else serves the store, it leaves a note there, and any server that
// serves the older tree then ends the sessions from before the loss. Decide has the whole table.
//
// The package has no state, and starts no goroutines.
package rollback

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/storage/checksum"
	"github.com/hquorum/hquorum/internal/storage/notes"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// These errors say that the store does not have the Mark's tree at all.
var (
	errEmpty   = errors.New("hquorum's keys are gone from etcd")
	errForeign = errors.New("another tree has replaced this one in etcd")
)

// Mark identifies the latest state of a tree that a server has seen. The zero value matches any store.
type Mark struct {
	// Tree is a fingerprint of the servers' secret, or empty if they have none. It survives etcd's snapshots, but not
	// hquorum's.
	Tree string     `json:"tree"`
	Zxid znode.Zxid `json:"zxid"`
	Time time.Time  `json:"time"`
}

// MarkOf returns the Mark of a replica that was current at a time. The copy of a ZooKeeper has none.
func MarkOf(r *replica.Replica, at time.Time) (m Mark) {
	if r.Source() != nil {
		return m
	}
	if secret := r.Secret(); secret != nil {
		m.Tree = fingerprint(secret.Append(nil))
	}
	m.Zxid, m.Time = r.Zxid(), at
	return m
}

func fingerprint(secret []byte) string { return fmt.Sprintf("%.8x", sha256.Sum256(secret)) }

// Losses holds a note for each Loss.
const Losses notes.Topic[Loss] = "loss"

// Loss describes acknowledged writes that the store no longer has.
type Loss struct {
	// After is the last record before them. They were made between From and To.
	After   znode.Zxid `json:"after"`
	From    time.Time  `json:"from"`
	To      time.Time  `json:"to"`
	Noticed time.Time  `json:"noticed"`
	// Settled means that the sessions from before the loss have ended.
	Settled bool `json:"settled"`
	// Survived means that the store continues from one member of its quorum, and not from a backup.
	Survived bool `json:"survived,omitempty"`
}

// Cause says how the store came to lose the writes.
func (l Loss) Cause() string {
	if l.Survived {
		return "`member survive` has left only one member's data"
	}
	return "etcd was restored"
}

// Put returns the op that writes the note of l.
func (l Loss) Put() store.Op { return Losses.Put(fmt.Sprintf("%x", int64(l.After)), l) }

// Restores holds a note for each Restore.
const Restores notes.Topic[Restore] = "restore"

// Restore records that the tree was restored at Time, from an hquorum snapshot that was taken at Made. It is not known
// whether writes were lost.
type Restore struct {
	Time time.Time `json:"time"`
	Made time.Time `json:"made"`
}

// Put returns the op that writes the note of r.
func (r Restore) Put() store.Op { return Restores.Put(fmt.Sprint(r.Time.UnixMilli()), r) }

// Check finds out whether st has lost the state at m. It finds nothing if the log no longer reaches back that far.
// Check writes nothing. st must not hide the checksums.
func Check(ctx context.Context, st store.Store, m Mark) (f Facts, err error) {
	if m.Zxid == 0 {
		return f, nil
	}
	missing := store.Compare{Key: store.Key(record.LogKey(m.Zxid))}
	lacks, err := replica.Holds(ctx, st, missing)
	if !lacks {
		return f, err
	}
	c, err := read(ctx, st)
	if err != nil {
		return f, err
	}
	last, gone := c.lastBefore(m)
	if last == nil {
		return Facts{Gone: gone}, nil
	}
	f.Claim, err = c.claim(st, *last, m.Time, missing, store.Compare{Key: last.Key, ModRevision: last.ModRevision})
	return f, err
}

// Assume returns the Claim of an operator who says that st has older data: anything after its last record may be lost.
// The result is nil if st has no record, or only a copy of a ZooKeeper.
func Assume(ctx context.Context, st store.Store) (*Claim, error) {
	c, err := read(ctx, st)
	if err != nil || len(c.log) == 0 || c.unfinished() {
		return nil, err
	}
	return c.claim(st, c.log[len(c.log)-1], time.Now())
}

// claim returns the Claim that the writes after the record last, up to the time until, are lost. The claim is valid as
// long as the compares in gap hold.
func (c contents) claim(st store.Store, last store.KV, until time.Time, gap ...store.Compare) (*Claim, error) {
	r, err := record.DecodeRecord(last.Value)
	if err != nil {
		return nil, err
	}
	claim := &Claim{Loss: Loss{After: r.Zxid, To: until, Noticed: time.Now()}, st: st, stillLacking: gap}
	for _, t := range r.Txns {
		claim.From = time.UnixMilli(t.Time)
	}
	for key := range c.others {
		if strings.HasPrefix(string(key), record.ServerPrefix) {
			claim.serversGone = append(claim.serversGone, store.Compare{Key: key})
		}
	}
	if note, known := c.others[claim.Put().Key]; known {
		claim.Noted = true
		err = json.Unmarshal(note, &claim.Loss)
	}
	return claim, err
}

// Outdated returns those of sessions that were opened before the loss.
func (l Loss) Outdated(ctx context.Context, st store.Store, sessions []znode.SessionID) ([]znode.SessionID, error) {
	c, err := read(ctx, st)
	if err != nil {
		return nil, err
	}
	later := map[znode.SessionID]bool{}
	for _, kv := range c.log[c.upTo(l.After):] {
		r, err := record.DecodeRecord(kv.Value)
		if err != nil {
			return nil, err
		}
		for _, t := range r.Txns {
			for _, change := range t.Changes {
				if change.Kind == record.SessionSet && change.Session.Epoch == 0 {
					later[change.ID] = true
				}
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(sessions), func(id znode.SessionID) bool { return later[id] }), nil
}

// contents is what a store has, apart from the pages.
type contents struct {
	log    []store.KV // oldest first
	others map[store.Key][]byte
}

func read(ctx context.Context, st store.Store) (contents, error) {
	c := contents{others: map[store.Key][]byte{}}
	_, err := checksum.Verify(ctx, st, func(kv store.KV) error {
		if kind, _, _ := record.ParseKey(string(kv.Key)); kind == record.KindRecord {
			c.log = append(c.log, kv)
		} else if kind != record.KindPage {
			c.others[kv.Key] = kv.Value
		}
		return nil
	})
	return c, err
}

// upTo counts the records up to zxid.
func (c contents) upTo(zxid znode.Zxid) (n int) {
	for n < len(c.log) && record.ZxidOf(string(c.log[n].Key)) <= zxid {
		n++
	}
	return n
}

// hasFirstRecord reports whether the log still begins with the record that bootstrapped its tree.
func (c contents) hasFirstRecord() bool {
	if len(c.log) == 0 {
		return false
	}
	first, err := record.DecodeRecord(c.log[0].Value)
	return err == nil && first.Before == 0
}

// unfinished reports whether hquorum is restoring or copying a tree.
func (c contents) unfinished() bool {
	return c.others[record.HeadKey] == nil || c.others[record.SourceKey] != nil
}

// lastBefore returns the last record that the log shares with the tree at m, if the log lacks m itself.
func (c contents) lastBefore(m Mark) (*store.KV, error) {
	switch n := c.upTo(m.Zxid); {
	case c.others[record.MetaKey] == nil:
		return nil, errEmpty
	case c.unfinished():
		return nil, nil
	case m.Tree != "" && m.Tree != fingerprint(c.others[record.RelayKey]), m.Tree == "" && n == 0 && c.hasFirstRecord():
		return nil, errForeign
	case n > 0 && record.ZxidOf(string(c.log[n-1].Key)) < m.Zxid:
		return &c.log[n-1], nil
	}
	return nil, nil
}
