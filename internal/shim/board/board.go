// Package board lets the servers of a store leave small notes for each other, beside the log.
//
// A note is a key below m/note/ with JSON in it. Versions that do not know a key ignore it, so notes can say what a
// record of the log cannot. Notes are not ordered with the tree, and nothing that clients see may depend on them.
//
// A Board learns the notes from the loads and the watch of the server, which have to go through it. All methods are
// safe for concurrent use. There are no goroutines.
package board

import (
	"context"
	"strings"
	"sync"

	"github.com/hquorum/hquorum/shim/store"
)

const prefix = "m/note/"

// Board is a store that remembers the notes that it has delivered.
type Board struct {
	store.Store

	mu      sync.Mutex
	notes   notes
	loaded  store.Revision
	changed chan struct{}
}

// notes are values by topic and name.
type notes map[string]map[string][]byte

// apply takes in an event, and reports whether it is about a note.
func (n notes) apply(e store.Event) bool {
	rest, is := strings.CutPrefix(string(e.Key), prefix)
	if !is {
		return false
	}
	topic, name, _ := strings.Cut(rest, "/")
	if e.Delete {
		delete(n[topic], name)
		return true
	}
	if n[topic] == nil {
		n[topic] = map[string][]byte{}
	}
	n[topic][name] = e.Value
	return true
}

// New returns a Board on st. It is empty until the first Load.
func New(st store.Store) *Board {
	return &Board{Store: st, notes: notes{}, changed: make(chan struct{})}
}

// Load implements store.Store.
func (b *Board) Load(ctx context.Context, each func(store.KV) error) (store.Revision, error) {
	found := notes{}
	rev, err := b.Store.Load(ctx, func(kv store.KV) error {
		found.apply(store.Event{Key: kv.Key, Value: kv.Value})
		return each(kv)
	})
	if err != nil {
		return rev, err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.notes, b.loaded = found, rev
	b.announce()
	return rev, nil
}

// Watch implements store.Store.
func (b *Board) Watch(ctx context.Context, from store.Revision, emit func(store.Change) error) error {
	return b.Store.Watch(ctx, from, func(c store.Change) error {
		b.apply(c)
		return emit(c)
	})
}

func (b *Board) apply(c store.Change) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, e := range c.Events {
		if c.Revision > b.loaded && b.notes.apply(e) {
			b.announce()
		}
	}
}

func (b *Board) announce() {
	close(b.changed)
	b.changed = make(chan struct{})
}

// Changed returns a channel that is closed at the next change of a note.
func (b *Board) Changed() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.changed
}
