package memstore

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"github.com/hquorum/hquorum/shim/store"
)

// lateTxn is a transaction whose answer was lost before it took effect.
type lateTxn struct {
	due    time.Time
	prefix string
	txn    store.Txn
}

func (s *Server) applyLate(i int) {
	l := s.late[i]
	s.late = append(s.late[:i:i], s.late[i+1:]...)
	_, _ = s.apply(l.prefix, l.txn) // there is nobody left to tell
}

// apply is Commit without the network. s.mu is held.
func (s *Server) apply(prefix string, txn store.Txn) (store.Revision, error) {
	if err := txn.Check(s.limits); err != nil {
		return 0, err
	}
	puts := slices.ContainsFunc(txn.Ops, func(op store.Op) bool { return !op.Delete })
	if s.refusing && puts {
		return 0, errFull
	}
	for _, c := range txn.Compares {
		if mod := s.items[prefix+string(c.Key)].mod; mod != c.ModRevision {
			return s.rev, fmt.Errorf("%w: %q is at %d, not %d", store.ErrConflict, c.Key, mod, c.ModRevision)
		}
		if c.Value != nil && !bytes.Equal(s.items[prefix+string(c.Key)].value, c.Value) {
			return s.rev, fmt.Errorf("%w: %q has another value", store.ErrConflict, c.Key)
		}
	}
	for _, op := range txn.Ops {
		if !op.Delete && op.Lease != 0 && s.leases[op.Lease] == nil {
			return 0, fmt.Errorf("%w: %d", store.ErrLeaseGone, op.Lease)
		}
	}
	var events []event
	for _, op := range txn.Ops {
		key := prefix + string(op.Key)
		if op.Delete {
			if s.remove(key) {
				events = append(events, event{key, store.Event{Delete: true}})
			}
			continue
		}
		value := bytes.Clone(op.Value)
		s.put(key, item{value: value, mod: s.rev + 1, lease: op.Lease})
		events = append(events, event{key, store.Event{Value: value, Lease: op.Lease}})
	}
	s.record(events)
	if s.full && puts {
		s.refusing = true
		return 0, errFull
	}
	return s.rev, nil
}

// errFull does not tell whether the Txn was applied, as etcd's does not.
var errFull = fmt.Errorf("%w: %w", store.ErrNoSpace, store.ErrUnknown)

func (s *Server) put(key string, it item) {
	if l := s.leases[s.items[key].lease]; l != nil {
		delete(l.keys, key)
	}
	if it.lease != 0 {
		s.leases[it.lease].keys[key] = struct{}{}
	}
	s.items[key] = it
}

func (s *Server) remove(key string) bool {
	it, found := s.items[key]
	if l := s.leases[it.lease]; found && l != nil {
		delete(l.keys, key)
	}
	delete(s.items, key)
	return found
}

// record makes events the next revision, if there are any.
func (s *Server) record(events []event) {
	if len(events) == 0 {
		return
	}
	s.rev++
	s.history = append(s.history, change{s.rev, events})
	s.wake()
}
