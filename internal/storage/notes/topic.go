package notes

import (
	"encoding/json"
	"strings"

	"github.com/hquorum/hquorum/shim/store"
)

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
func (t Topic[T]) Get(b *Board, name string) (note T, ok bool) {
	b.mu.Lock()
	value, there := b.notes[string(t)][name]
	b.mu.Unlock()
	ok = there && json.Unmarshal(value, &note) == nil
	return note, ok
}

// All returns the topic's notes by name, omitting those that cannot be decoded.
func (t Topic[T]) All(b *Board) map[string]T {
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
func (t Topic[T]) Names(b *Board) map[string]bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	names := make(map[string]bool, len(b.notes[string(t)]))
	for name := range b.notes[string(t)] {
		names[name] = true
	}
	return names
}

// Shared returns a topic on which the programs that run the servers post, each under its server's ID.
func Shared(topic string) Topic[[]byte] { return Topic[[]byte]("shared-" + topic) }
