package schema_test

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/metadata"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/schema"
)

// line is a change in a few words.
func line(c schema.Change) string {
	switch {
	case c.NamespaceBefore != nil && c.NamespaceAfter != nil:
		return "~" + c.NamespaceAfter.Name()
	case c.NamespaceBefore != nil:
		return "-" + c.NamespaceBefore.Name()
	case c.NamespaceAfter != nil:
		return "+" + c.NamespaceAfter.Name()
	case c.Before != nil && c.After != nil:
		return fmt.Sprintf("~%s:%s %s>%s", c.After.Name().Namespace, c.After.Name().Qualifier, versions(*c.Before), versions(*c.After))
	case c.Before != nil:
		return fmt.Sprintf("-%s:%s %s", c.Before.Name().Namespace, c.Before.Name().Qualifier, versions(*c.Before))
	default:
		return fmt.Sprintf("+%s:%s %s", c.After.Name().Namespace, c.After.Name().Qualifier, versions(*c.After))
	}
}

// watched is a Watch that runs.
type watched struct {
	t       *testing.T
	changes chan schema.Change // 64, more than a test makes
	stop    context.CancelFunc
	over    chan error
	known   schema.Catalog
}

func watch(t *testing.T, s *schema.Store, known schema.Catalog) *watched {
	ctx, cancel := context.WithCancel(t.Context())
	w := &watched{t: t, changes: make(chan schema.Change, 64), stop: cancel, over: make(chan error, 1), known: known}
	go func() {
		w.over <- s.Watch(ctx, known, func(c schema.Change) error {
			w.changes <- c
			return nil
		})
	}()
	t.Cleanup(cancel)
	return w
}

// tells waits for these changes, in this order.
func (w *watched) tells(want ...string) {
	w.t.Helper()
	for _, one := range want {
		c := <-w.changes
		if got := line(c); got != one {
			w.t.Fatalf("told %s, want %s", got, one)
		}
		if c.After != nil && c.Revision < c.After.Version {
			w.t.Errorf("version %d at revision %d", c.After.Version, c.Revision)
		}
		w.known.Apply(c)
	}
}

// end ends the watch, which has told no more.
func (w *watched) end() schema.Catalog {
	w.t.Helper()
	w.stop()
	is(w.t, <-w.over, context.Canceled)
	select {
	case c := <-w.changes:
		w.t.Errorf("told %s as well", line(c))
	default:
	}
	return w.known
}

func TestWatch(t *testing.T) {
	db := startEtcd(t).Client
	s := open(t, db)
	term := takeOffice(t, db, "/office")
	ctx := t.Context()
	version := map[payload.TableName]int64{}
	create := func(n payload.TableName, v string) {
		t.Helper()
		version[n] = must[schema.Table](t)(s.Create(ctx, term, table(n, v))).Version
	}
	modify := func(n payload.TableName, v string) {
		t.Helper()
		next := table(n, v)
		next.Version = version[n]
		version[n] = must[schema.Table](t)(s.Modify(ctx, term, next)).Version
	}
	drop := func(n payload.TableName) {
		t.Helper()
		if err := s.Delete(ctx, term, n, version[n]); err != nil {
			t.Fatal(err)
		}
	}
	compact := func() { t.Helper(); compact(t, db) }

	must[schema.Namespace](t)(s.CreateNamespace(ctx, term, hbaserpc.Namespace{Name: "n"}))
	create(name("b"), "1")
	create(in("n", "a"), "1")
	w := watch(t, s, schema.Catalog{})
	w.tells("+default", "+hbase", "+n", "+default:b 1", "+n:a 1")
	modify(name("b"), "2")
	create(name("a"), "1")
	drop(in("n", "a"))
	if err := s.DeleteNamespace(ctx, term, "n"); err != nil {
		t.Fatal(err)
	}
	w.tells("~default:b 1>2", "+default:a 1", "-n:a 1", "-n")
	known := w.end()
	now := must[schema.Catalog](t)(s.Catalog(ctx))
	if !reflect.DeepEqual(known.Tables, now.Tables) || !reflect.DeepEqual(known.Namespaces, now.Namespaces) {
		t.Errorf("known %+v, there is %+v", known, now)
	}

	// While nobody looks, and etcd forgets.
	must[schema.Namespace](t)(s.CreateNamespace(ctx, term, hbaserpc.Namespace{Name: "m"}))
	create(in("m", "t"), "1")
	modify(name("a"), "2")
	modify(name("a"), "3")
	drop(name("b"))
	create(name("c"), "1")
	drop(name("c"))
	compact()
	w = watch(t, s, known)
	w.tells("-default:b 2", "+m", "+m:t 1", "~default:a 1>3")
	modify(name("a"), "4")
	compact()
	w.tells("~default:a 3>4")

	// Not ours, and not to be read.
	if _, err := db.Put(ctx, "/hquorum/t/hbase/other//default:x", "y"); err != nil {
		t.Fatal(err)
	}
	if _, err := db.Put(ctx, "/hquorum/t/hbase//default:a", "\xff"); err != nil {
		t.Fatal(err)
	}
	create(name("d"), "1")
	w.tells("+default:d 1")
	known = w.end()
	w = watch(t, s, known) // a damaged table is not one that was dropped
	modify(name("d"), "2")
	w.tells("~default:d 1>2")
	known = w.end()

	enough := errors.New("enough")
	told := 0
	is(t, s.Watch(ctx, schema.Catalog{}, func(schema.Change) error { told++; return enough }), enough)
	if told != 1 {
		t.Errorf("told %d times after it was enough", told)
	}
}

// compact makes etcd forget all that is over.
func compact(t *testing.T, db *clientv3.Client) {
	t.Helper()
	at := must[*clientv3.GetResponse](t)(db.Get(t.Context(), "x"))
	if _, err := db.Compact(t.Context(), at.Header.Revision, clientv3.WithCompactPhysical()); err != nil {
		t.Fatal(err)
	}
}

// late is a watcher whose watches begin after something else.
type late struct {
	clientv3.Watcher
	first  func()
	begins int
}

func (l *late) Watch(ctx context.Context, key string, o ...clientv3.OpOption) clientv3.WatchChan {
	if l.begins++; l.begins == 1 {
		l.first()
	}
	return l.Watcher.Watch(ctx, key, o...)
}

// TestWatchCompacted: etcd forgets between the reading and the watching, and with
// it that a table was dropped.
func TestWatchCompacted(t *testing.T) {
	db := startEtcd(t).Client
	term := takeOffice(t, db, "/office")
	ctx := t.Context()
	s := open(t, db)
	gone := must[schema.Table](t)(s.Create(ctx, term, table(name("gone"), "1")))
	must[schema.Table](t)(s.Create(ctx, term, table(name("stays"), "1")))
	client := clientv3.NewCtxClient(ctx)
	client.KV = db.KV
	watcher := &late{Watcher: db.Watcher, first: func() {
		if err := s.Delete(ctx, term, gone.Name(), gone.Version); err != nil {
			t.Error(err)
		}
		must[schema.Table](t)(s.Create(ctx, term, table(name("new"), "1")))
		compact(t, db)
	}}
	client.Watcher = watcher
	w := watch(t, open(t, client), schema.Catalog{})
	w.tells("+default", "+hbase", "+default:gone 1", "+default:stays 1", "-default:gone 1", "+default:new 1")
	w.end()
	if watcher.begins < 2 {
		t.Errorf("etcd did not mind: %d watches", watcher.begins)
	}
}

// streamsOf is a Watcher that reports the metadata of each watch, by which the client chooses its stream.
type streamsOf struct {
	clientv3.Watcher
	keys chan string
}

func (s streamsOf) Watch(ctx context.Context, key string, options ...clientv3.OpOption) clientv3.WatchChan {
	all, _ := metadata.FromOutgoingContext(ctx)
	s.keys <- fmt.Sprint(map[string][]string(all))
	return s.Watcher.Watch(ctx, key, options...)
}

// A stream keeps the token that it began with, so a later watch on it would be refused once that has expired.
func TestEachWatchHasItsOwnStream(t *testing.T) {
	db := startEtcd(t).Client
	streams := streamsOf{db.Watcher, make(chan string, 64)}
	db.Watcher = streams
	s := open(t, db)
	watch(t, s, schema.Catalog{})
	watch(t, s, schema.Catalog{})
	if first, second := <-streams.keys, <-streams.keys; first == second {
		t.Errorf("both watches have the metadata %s; want it to differ", first)
	}
}
