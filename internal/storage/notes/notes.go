// Package board lets the servers that share a store leave small notes for each other, outside the log.
//
// A note is a key under m/note/ with a JSON value. Releases ignore keys that they do not know, so notes can carry
// information that a record of the log cannot. Notes are not ordered with respect to the tree, and nothing that clients
// see may depend on them.
//
// A Board learns the notes from the server's calls to Load and Watch, so those must go through it. All methods are safe
// for concurrent use. The package starts no goroutines.
package notes

import (
	"context"
	"strings"
	"sync"

	"github.com/hquorum/hquorum/shim/store"
)

const prefix = "m/note/"

// Board wraps a store, and remembers the notes that pass through Load and Watch.
type Board struct {
	store.Store

	mu      sync.Mutex
	notes   notes
	loaded  store.Revision
	changed chan struct{}
}

// notes holds the values by topic and name.
type notes map[string]map[string][]byte

// apply applies e if it concerns a note, and reports whether it does.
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
