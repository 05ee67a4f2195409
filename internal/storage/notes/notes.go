// Package notes lets the servers that share a store leave small notes for each other, outside the log.
//
// A note is a key under m/note/ with a JSON value. Releases ignore keys that they do not know, so notes can carry
// information that a record of the log cannot. Notes are not ordered with respect to the tree, and nothing that clients
// see may depend on them.
//
// A Cache learns the notes from the server's calls to Load and Watch, so those must go through it. All methods are safe
// for concurrent use. The package starts no goroutines.
package notes

import (
	"context"
	"encoding/json"
	"strings"
	"sync"

	"github.com/hquorum/hquorum/shim/store"
)

const prefix = "m/note/"

// Cache wraps a store, and remembers the notes that pass through Load and Watch.
type Cache struct {
	store.Store

	mu        sync.Mutex // guards the remaining fields
	notes     notes
	loadedRev store.Revision // the revision of the last Load; changes up to it are already in notes
	changed   chan struct{}  // closed and replaced at each Load and each change of a note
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

// New returns a Cache on st. It is empty until the first Load.
func New(st store.Store) *Cache {
	return &Cache{Store: st, notes: notes{}, changed: make(chan struct{})}
}

// Load implements store.Store.
func (b *Cache) Load(ctx context.Context, each func(store.KV) error) (store.Revision, error) {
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
	b.notes, b.loadedRev = found, rev
	b.notifyChanged()
	return rev, nil
}

// Watch implements store.Store.
func (b *Cache) Watch(ctx context.Context, from store.Revision, emit func(store.Change) error) error {
	return b.Store.Watch(ctx, from, func(c store.Change) error {
		b.apply(c)
		return emit(c)
	})
}

func (b *Cache) apply(c store.Change) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, e := range c.Events {
		if c.Revision > b.loadedRev && b.notes.apply(e) {
			b.notifyChanged()
		}
	}
}

func (b *Cache) notifyChanged() {
	close(b.changed)
	b.changed = make(chan struct{})
}

// Changed returns a channel that is closed at the next change of a note.
func (b *Cache) Changed() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.changed
}

// Topic names a kind of note, whose values have type T. The name must not contain a slash.
type Topic[T any] string

// Put returns the op that writes a note.
func (t Topic[T]) Put(name string, note T) store.Op {
	value, _ := json.Marshal(note) // notes are plain data
	return store.Op{Key: t.key(name), Value: value}
}

// Delete returns the op that removes a note.
func (t Topic[T]) Delete(name string) store.Op { return store.Op{Key: t.key(name), Delete: true} }

func (t Topic[T]) key(name string) store.Key { return store.Key(prefix + string(t) + "/" + name) }

// Decode returns the note in kv. ok is false if kv is not a note of this topic, or cannot be decoded.
func (t Topic[T]) Decode(kv store.KV) (note T, ok bool) {
	ok = strings.HasPrefix(string(kv.Key), string(t.key(""))) && json.Unmarshal(kv.Value, &note) == nil
	return note, ok
}

// Get returns a note. ok is false if the note does not exist or cannot be decoded.
func (t Topic[T]) Get(b *Cache, name string) (note T, ok bool) {
	b.mu.Lock()
	value, there := b.notes[string(t)][name]
	b.mu.Unlock()
	ok = there && json.Unmarshal(value, &note) == nil
	return note, ok
}

// All returns the topic's notes by name, omitting those that cannot be decoded.
func (t Topic[T]) All(b *Cache) map[string]T {
	b.mu.Lock()
	defer b.mu.Unlock()
	all := map[string]T{}
	for name, value := range b.notes[string(t)] {
		var note T
		if json.Unmarshal(value, &note) == nil {
			all[name] = note
		}
	}
	return all
}

// Names returns the names of the topic's notes. Unlike All, it decodes nothing.
func (t Topic[T]) Names(b *Cache) map[string]bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	names := make(map[string]bool, len(b.notes[string(t)]))
	for name := range b.notes[string(t)] {
		names[name] = true
	}
	return names
}

// Shared returns a topic for the programs that embed the servers. Each posts its note under its server's ID.
func Shared(topic string) Topic[[]byte] { return Topic[[]byte]("shared-" + topic) }
