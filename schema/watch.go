package schema

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/metadata"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/shim/store"
)

// Change is a table or a namespace that is not what it was: of a table Before and
// After are set, of a namespace the other two. Before nil: it was not there; After
// nil: it is not there any more.
type Change struct {
	// Revision is etcd's, by which it was so.
	Revision                        int64
	Before, After                   *Table
	NamespaceBefore, NamespaceAfter *Namespace
}

// again is the time between two attempts to watch an etcd that is away.
const again = 500 * time.Millisecond

// Watch tells what differs from known, the zero value being nothing at all, and then
// every change, until ctx ends or tell returns an error; it returns either. tell is
// called by one goroutine. To go on another time Apply the changes to what was
// known, and hand that in.
//
// What happened while nobody could watch (before the call, or where etcd has dropped
// its history) is told as the difference: of several versions the
// last one, and a table that was dropped and made again as changed. Namespaces come
// before tables that come, and go after those that go. What cannot be read is logged
// and counts as unchanged.
func (s *Store) Watch(ctx context.Context, known Catalog, tell func(Change) error) error {
	w := &watch{Store: s, known: known, tell: tell}
	for {
		err := w.once(ctx)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case w.told != nil:
			return w.told
		case compacted(err):
			continue
		}
		if !w.away { // else it has been said
			s.o.Log.Warn().Err(err).Str("parent", s.o.Parent).Msg("the schema is not being watched at the moment")
		}
		w.away = true
		if err := timeouts.Sleep(ctx, again); err != nil {
			return err
		}
	}
}

type watch struct {
	*Store
	known Catalog
	tell  func(Change) error
	told  error // what tell returned
	away  bool  // etcd is
}

// once catches up and watches until that breaks.
func (w *watch) once(ctx context.Context) error {
	now, err := w.Catalog(ctx)
	if err != nil {
		return err
	}
	w.away = false
	for _, err := range now.Damaged {
		w.o.Log.Error().Err(err).Msg("the schema is damaged")
	}
	for _, c := range difference(w.known, now) {
		if w.told = w.tell(c); w.told != nil {
			return w.told
		}
	}
	w.known = now.over(w.known)
	// The client puts watches with the same metadata on one stream, which keeps the token that it began with. Once that
	// has expired, etcd refuses further watches there.
	ctx = metadata.AppendToOutgoingContext(ctx, "hquorum-watch", rand.Text())
	ctx, cancel := context.WithCancel(clientv3.WithRequireLeader(ctx))
	defer cancel()
	// From the revision that we have: of one that was dropped just now etcd would
	// still serve the puts, but not the deletes.
	for resp := range w.o.Etcd.Watch(ctx, w.keys.now, clientv3.WithPrefix(), clientv3.WithRev(now.Revision)) {
		if err := resp.Err(); err != nil {
			return watchError(resp, err)
		}
		for _, e := range resp.Events {
			if e.Kv.ModRevision <= now.Revision {
				continue
			}
			if w.told = w.apply(e); w.told != nil {
				return w.told
			}
		}
	}
	return errors.New("the stream of changes ended")
}

// apply tells a change, and keeps it.
func (w *watch) apply(e *clientv3.Event) error {
	name := w.keys.parse(string(e.Kv.Key))
	c := Change{Revision: e.Kv.ModRevision}
	if t, ok := w.known.Table(name); ok && name.Qualifier != "" {
		c.Before = &t
	}
	if n, ok := w.known.Namespace(name.Namespace); ok && name.Qualifier == "" {
		c.NamespaceBefore = &n
	}
	if e.Type == clientv3.EventTypePut {
		t, n, err := decode(name, e.Kv)
		if err != nil {
			w.o.Log.Error().Err(err).Msg("the schema is damaged")
			return nil
		}
		c.After, c.NamespaceAfter = t, n
	}
	if c.Before == nil && c.After == nil && c.NamespaceBefore == nil && c.NamespaceAfter == nil {
		return nil // it was never readable
	}
	w.known.Apply(c)
	return w.tell(c)
}

// difference is what leads from one catalog to another.
func difference(before, after Catalog) []Change {
	var gone, come []Change
	for _, t := range before.Tables {
		if _, there := after.Table(t.Name()); !there && !after.damaged[t.Name()] {
			gone = append(gone, Change{Revision: after.Revision, Before: &t})
		}
	}
	for _, n := range before.Namespaces {
		if _, there := after.Namespace(n.Name()); !there && !after.damaged[payload.TableName{Namespace: n.Name()}] {
			gone = append(gone, Change{Revision: after.Revision, NamespaceBefore: &n})
		}
	}
	for _, n := range after.Namespaces {
		c := Change{Revision: after.Revision, NamespaceAfter: &n}
		if old, there := before.Namespace(n.Name()); there {
			if same(old.Version, n.Version, old.Changed, n.Changed) {
				continue
			}
			c.NamespaceBefore = &old
		}
		come = append(come, c)
	}
	tables := slices.SortedFunc(slices.Values(after.Tables), func(a, b Table) int { return cmp.Compare(a.Version, b.Version) })
	for _, t := range tables {
		c := Change{Revision: after.Revision, After: &t}
		if old, there := before.Table(t.Name()); there {
			if same(old.Version, t.Version, old.Changed, t.Changed) {
				continue
			}
			c.Before = &old
		}
		come = append(come, c)
	}
	return append(gone, come...)
}

// same tells a version from another of the same number, which there may be when etcd
// was restored from a backup.
func same(version, other int64, changed, otherwise time.Time) bool {
	return version == other && changed.Equal(otherwise)
}

// watchError says why a watch ended.
func watchError(resp clientv3.WatchResponse, err error) error {
	if resp.CompactRevision > 0 {
		return fmt.Errorf("%w: before %d", store.ErrCompacted, resp.CompactRevision)
	}
	return fmt.Errorf("watch: %w", err)
}
