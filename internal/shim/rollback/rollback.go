// Package rollback finds out whether a store has gone back in time, as an etcd does that is restored from a backup.
//
// A server keeps a Mark of the last record that it has seen. Records leave the log oldest first, so a log that has an
// earlier record, but not that one, has lost it. The server that finds this leaves a note in the store, and any server
// that serves the older tree then ends the sessions that have lived through the loss.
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
	"time"

	"github.com/hquorum/hquorum/internal/shim/board"
	"github.com/hquorum/hquorum/internal/shim/checksum"
	"github.com/hquorum/hquorum/internal/shim/record"
	"github.com/hquorum/hquorum/internal/shim/replica"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// These errors say that the store does not have the Mark's tree at all.
var (
	ErrEmpty   = errors.New("hquorum's keys are gone from etcd")
	ErrForeign = errors.New("another tree has replaced this one in etcd")
)

// Mark is a state that a tree has reached. The zero value claims nothing.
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
const Losses board.Topic[Loss] = "loss"

// Loss describes acknowledged writes that the store no longer has.
type Loss struct {
	// After is the last record before them. From and To enclose them.
	After   znode.Zxid `json:"after"`
	From    time.Time  `json:"from"`
	To      time.Time  `json:"to"`
	Noticed time.Time  `json:"noticed"`
	// Settled means that the sessions from before the loss have ended.
	Settled bool `json:"settled"`
}

// Put returns the op that writes the note of l.
func (l Loss) Put() store.Op { return Losses.Put(fmt.Sprintf("%x", int64(l.After)), l) }

// Check returns what st has lost of the state at m, and makes sure that st has a note about it. The result is nil if
// nothing is lost, or if the log is too short to tell. st must not hide the checksums.
func Check(ctx context.Context, st store.Store, m Mark) (*Loss, error) {
	if m.Zxid == 0 {
		return nil, nil
	}
	missing := store.Compare{Key: store.Key(record.LogKey(m.Zxid))}
	switch _, err := st.Commit(ctx, store.Txn{Compares: []store.Compare{missing}}); {
	case errors.Is(err, store.ErrConflict):
		return nil, nil
	case err != nil:
		return nil, err
	}
	c, err := read(ctx, st)
	if err != nil {
		return nil, err
	}
	last, err := c.lastBefore(m)
	if last == nil {
		return nil, err
	}
	r, err := record.DecodeRecord(last.Value)
	if err != nil {
		return nil, err
	}
	loss := &Loss{After: r.Zxid, To: m.Time, Noticed: time.Now()}
	for _, t := range r.Txns {
		loss.From = time.UnixMilli(t.Time)
	}
	put := loss.Put()
	if note, known := c.others[put.Key]; known {
		return loss, json.Unmarshal(note, loss)
	}
	// Every member of etcd evaluates the compares, so one member with a faulty copy cannot end the others' sessions.
	compares := []store.Compare{missing, {Key: last.Key, ModRevision: last.ModRevision}, {Key: put.Key}}
	_, err = st.Commit(ctx, store.Txn{Compares: compares, Ops: []store.Op{put}})
	if errors.Is(err, store.ErrConflict) {
		err = fmt.Errorf("%w: it changed while a restore was looked for", store.ErrUnavailable)
	}
	return loss, err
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

// lastBefore returns the last record that the log shares with the tree at m, if the log lacks m itself.
func (c contents) lastBefore(m Mark) (*store.KV, error) {
	switch n := c.upTo(m.Zxid); {
	case c.others[record.MetaKey] == nil:
		return nil, ErrEmpty
	case c.others[record.HeadKey] == nil, c.others[record.SourceKey] != nil: // hquorum is restoring or copying a tree
		return nil, nil
	case m.Tree != "" && m.Tree != fingerprint(c.others[record.RelayKey]):
		return nil, ErrForeign
	case n > 0 && record.ZxidOf(string(c.log[n-1].Key)) < m.Zxid:
		return &c.log[n-1], nil
	}
	return nil, nil
}
