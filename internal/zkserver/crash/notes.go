package crash

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/notes"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
)

// This file writes the Detector's notes to the store, and deletes those that are no longer needed.

const (
	postTimeout   = 4 * time.Second
	pruneInterval = time.Minute
)

// post writes notes.
func (d *Detector) post(ctx context.Context, notes ...store.Op) error {
	ctx, cancel := context.WithTimeout(ctx, postTimeout)
	defer cancel()
	for part := range slices.Chunk(notes, d.o.Store.Limits().Ops) {
		if _, err := d.o.Store.Commit(ctx, store.Txn{Ops: part}); err != nil {
			return err
		}
	}
	return nil
}

// queueNote queues a note, which maintainNotes writes as soon as the store accepts it.
func (d *Detector) queueNote(note store.Op) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.queuedNotes[note.Key] = note
}

// maintainNotes writes queued and periodic notes, and deletes obsolete ones, until ctx ends.
func (d *Detector) maintainNotes(ctx context.Context) {
	var obsolete map[store.Key]bool
	pruned, known := time.Now(), mistakes.All(d.o.Notes)
	for timeouts.Sleep(ctx, updateInterval) == nil {
		d.postQueuedNotes(ctx)
		_ = d.post(ctx, append(d.silenceOps(), d.voterOps()...)...) // retried in the next round
		now := mistakes.All(d.o.Notes)
		if !maps.EqualFunc(now, known, func(_, _ Mistake) bool { return true }) {
			d.o.Corrected()
		}
		if known = now; time.Since(pruned) >= pruneInterval {
			pruned, obsolete = time.Now(), d.prune(ctx, obsolete)
		}
	}
}

func (d *Detector) postQueuedNotes(ctx context.Context) {
	d.mu.Lock()
	notes := slices.Collect(maps.Values(d.queuedNotes))
	d.mu.Unlock()
	if d.post(ctx, notes...) != nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, note := range notes {
		if bytes.Equal(d.queuedNotes[note.Key].Value, note.Value) { // or a newer one has been queued
			delete(d.queuedNotes, note.Key)
		}
	}
}

// prune deletes the notes that are obsolete now and already were at the previous call, whose result is before. It
// returns the keys that are obsolete now.
func (d *Detector) prune(ctx context.Context, before map[store.Key]bool) map[store.Key]bool {
	needed := map[string]bool{} // by note name
	d.o.Replica.View(func(v *replica.View) {
		for ephemeral := range v.Arrivals() {
			needed[ephemeral.Session.Hex()] = true
		}
		for ephemeral := range v.Departures() {
			needed[ephemeral.Session.Hex()] = true
		}
	})
	for _, m := range d.Mistakes() {
		needed[m.Session.Hex()] = true
	}
	for server := range d.o.Replica.Servers() {
		needed[server] = true
	}
	b, now := d.o.Notes, map[store.Key]bool{}
	removals := slices.Concat(
		deleteOps(b, questions, nil), deleteOps(b, answers, nil), deleteOps(b, verdicts, needed),
		deleteOps(b, mistakes, needed), deleteOps(b, limitRejections, needed), deleteOps(b, voters, needed),
		deleteOps(b, machines, needed),
	)
	for _, removal := range removals {
		now[removal.Key] = true
	}
	// After an error, the next call tries again.
	_ = d.post(ctx, slices.DeleteFunc(removals, func(op store.Op) bool { return !before[op.Key] })...)
	return now
}

// deleteOps returns the ops that delete all notes of a topic except those in needed.
func deleteOps[T any](b *notes.Cache, t notes.Topic[T], needed map[string]bool) (ops []store.Op) {
	for name := range t.All(b) {
		if !needed[name] {
			ops = append(ops, t.Delete(name))
		}
	}
	return ops
}
