package tree

import "slices"

// overlay holds a batch's changes to the znodes, sessions or quotas of its View. Values that were set since
// the last commit can be rolled back.
type overlay[K comparable, V any] struct {
	values map[K]V
	undo   []saved[K, V]
}

// saved is the previous value of a key. known is false if the overlay had none.
type saved[K comparable, V any] struct {
	key   K
	value V
	known bool
}

func newOverlay[K comparable, V any]() overlay[K, V] { return overlay[K, V]{values: map[K]V{}} }

func (o *overlay[K, V]) set(key K, value V) {
	before, known := o.values[key]
	o.undo = append(o.undo, saved[K, V]{key, before, known})
	o.values[key] = value
}

func (o *overlay[K, V]) commit() { o.undo = empty(o.undo) }

func (o *overlay[K, V]) rollback() {
	for _, s := range slices.Backward(o.undo) {
		if s.known {
			o.values[s.key] = s.value
		} else {
			delete(o.values, s.key)
		}
	}
	o.commit()
}

func (o *overlay[K, V]) reset() {
	clear(o.values)
	o.commit()
}

// empty truncates s, and clears its elements so that they keep nothing alive.
func empty[T any](s []T) []T {
	clear(s)
	return s[:0]
}
