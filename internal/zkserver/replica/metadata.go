package replica

import (
	"maps"
	"slices"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/store"
)

// This file gives access to what the replica knows besides the tree: the keys outside the log, and the heads of recent
// records.

// Servers returns the registration of each live server, by id.
func (r *Replica) Servers() map[string]string {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return maps.Clone(r.servers)
}

func (r *Replica) setSecret(e *store.Event) {
	r.secret = nil
	if e.Delete {
		return
	}
	s, err := record.DecodeSecret(e.Value)
	if err != nil {
		r.log.Error().Err(err).Str("key", string(e.Key)).Msg("the secret of the servers cannot be read")
		return
	}
	r.secret = &s
}

// Secret returns the secret with which servers authenticate each other, or nil if there is none.
func (r *Replica) Secret() *record.Secret {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.secret
}

func (r *Replica) setProvenance(e *store.Event) {
	var err error
	if r.provenance, err = record.DecodeProvenance(e.Value); err != nil && !e.Delete {
		r.log.Error().Err(err).Str("key", string(e.Key)).Msg("the tree's provenance cannot be read, and is ignored")
	}
}

// Provenance returns the stored description of which zxids and sessions cannot have come from this tree.
func (r *Replica) Provenance() record.Provenance {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.provenance
}

// setSource records that the tree has become a copy, or is no longer one.
func (r *Replica) setSource(e *store.Event) {
	if e.Delete {
		r.source.Store(nil)
		return
	}
	s, err := record.DecodeCopySource(e.Value)
	if err != nil { // the tree is still a copy
		r.log.Error().Err(err).Str("key", string(e.Key)).Msg("cannot read which ZooKeeper the tree is a copy of")
	}
	r.source.Store(&s)
}

// Source returns the ZooKeeper ensemble of which the tree is a copy, or nil if it is not a copy. It does not lock.
func (r *Replica) Source() *record.CopySource { return r.source.Load() }

// CanReturn reports whether the tree can still be moved back to ZooKeeper. It does not lock.
func (r *Replica) CanReturn() bool { return r.formerEnsemble.Load() != nil }

// FormerEnsemble returns the servers of the ZooKeeper ensemble from which the tree was moved, as listed in its zoo.cfg.
// The result is empty if they are unknown or CanReturn is false. Former does not lock.
func (r *Replica) FormerEnsemble() string {
	if servers := r.formerEnsemble.Load(); servers != nil {
		return *servers
	}
	return ""
}

// Turns returns the ids of the servers that have asked for a turn to write, except for without. It does not lock.
func (r *Replica) Turns(without string) []string {
	turns := r.turns.Load()
	if turns == nil || len(*turns) == 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(*turns), func(id string) bool { return id == without })
}

// HasFormat1Keys reports whether the last Load found keys in format 1, the format of build 70f9f03.
func (r *Replica) HasFormat1Keys() bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.format1Keys
}

// minRecentHeads is the number of recent records that HasRecord always covers.
const minRecentHeads = 256

// addRecent remembers the head of an applied record.
func (r *Replica) addRecent(h record.Head) {
	if len(r.recentHeads) == 2*minRecentHeads {
		r.recentHeads = append(r.recentHeads[:0], r.recentHeads[minRecentHeads:]...)
	}
	r.recentHeads = append(r.recentHeads, h)
}

// HasRecord reports whether the log contains the record with head h. The tree must have reached h.Zxid. known is false
// if the record is too old to be checked.
func (r *Replica) HasRecord(h record.Head) (written, known bool) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	for i := len(r.recentHeads) - 1; i >= 0; i-- {
		if r.recentHeads[i].Zxid <= h.Zxid {
			return r.recentHeads[i] == h, true
		}
	}
	return false, false
}
