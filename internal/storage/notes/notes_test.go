package notes

import (
	"maps"
	"testing"
	"testing/synctest"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/shim/store"
)

// A board has the notes from its load and from its watch, and no other keys.
func TestNotesComeFromLoadAndWatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const numbers, others Topic[int] = "number", "other"
		b := New(memstore.NewServer(memstore.Options{}).Open("/x/", nil))
		commit := func(ops ...store.Op) {
			if _, err := b.Commit(t.Context(), store.Txn{Ops: ops}); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
		}
		commit(numbers.Put("a", 1), numbers.Put("b", 2), others.Put("c", 3))
		commit(store.Op{Key: "number/d", Value: []byte("4")})
		rev, err := b.Load(t.Context(), func(store.KV) error { return nil })
		if err != nil {
			t.Fatal(err)
		}
		changed := b.Changed()
		go func() { _ = b.Watch(t.Context(), rev+1, func(store.Change) error { return nil }) }()
		commit(numbers.Delete("a"), numbers.Put("e/f", 5), Topic[string]("number").Put("g", "no number"))
		<-changed
		if got, want := numbers.All(b), map[string]int{"b": 2, "e/f": 5}; !maps.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
		if got, ok := others.Get(b, "c"); got != 3 || !ok {
			t.Errorf("got %d, %t, want 3, true", got, ok)
		}
		if got, ok := numbers.Get(b, "a"); ok {
			t.Errorf("got %d of a deleted note, want nothing", got)
		}
	})
}
