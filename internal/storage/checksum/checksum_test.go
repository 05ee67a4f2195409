package checksum_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/hquorum/hquorum/internal/storage/checksum"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// writer extends a log as a server does: each transaction compares the head, and puts the next one.
type writer struct {
	t    *testing.T
	head store.Revision
	n    int
}

func (w *writer) write(st store.Store, ops ...store.Op) {
	w.t.Helper()
	w.n++
	txn := store.Txn{
		Compares: []store.Compare{{Key: record.HeadKey, ModRevision: w.head}},
		Ops:      append([]store.Op{put(record.HeadKey, fmt.Sprint("head ", w.n))}, ops...),
	}
	var err error
	if w.head, err = st.Commit(w.t.Context(), txn); err != nil {
		w.t.Fatalf("Commit(%v) = %v; want nil", ops, err)
	}
}

func put(key, value string) store.Op { return store.Op{Key: store.Key(key), Value: []byte(value)} }
func del(key string) store.Op        { return store.Op{Key: store.Key(key), Delete: true} }

// keys is the content of a store at one moment.
type keys []store.KV

func (k keys) Load(_ context.Context, each func(store.KV) error) (store.Revision, error) {
	for _, kv := range k {
		if err := each(kv); err != nil {
			return 0, err
		}
	}
	return 1, nil
}

func keysOf(t *testing.T, st store.Store) (all keys) {
	t.Helper()
	if _, err := st.Load(t.Context(), func(kv store.KV) error { all = append(all, kv); return nil }); err != nil {
		t.Fatal(err)
	}
	return all
}

// sample returns a store with every kind of covered key.
func sample(t *testing.T) (*memstore.Store, *checksum.Store, *writer) {
	t.Helper()
	raw, w := memstore.New(), &writer{t: t}
	st := checksum.New(raw)
	w.write(st, put(record.MetaKey, "meta"), put(record.PageKey(1), "page"), put(record.LogKey(1), "old record"))
	w.write(st, put(record.LogKey(2), "record"), put(record.RegistrationKey("/hbase/master", 2), "office"),
		del(record.LogKey(1)))
	return raw, st, w
}

func flipped(b []byte, bit int) []byte {
	b = bytes.Clone(b)
	b[bit/8] ^= 1 << (bit % 8)
	return b
}

func TestEveryFlipIsFound(t *testing.T) {
	raw, _, _ := sample(t)
	whole := keysOf(t, raw)
	if report, err := checksum.Verify(t.Context(), whole, nil); err != nil || !report.Sealed {
		t.Fatalf("Verify of intact keys = %+v, %v; want sealed, nil", report, err)
	}
	damaged := func(what string, all keys) {
		t.Helper()
		// A reader's own error must not hide the damage that caused it.
		stumbles := func(store.KV) error { return errors.New("cannot decode") }
		if _, err := checksum.Verify(t.Context(), all, stumbles); !errors.Is(err, record.ErrDamaged) {
			t.Errorf("Verify with %s = %v; want ErrDamaged", what, err)
		}
	}
	for i, kv := range whole {
		for bit := range 8 * len(kv.Value) {
			all := slices.Clone(whole)
			all[i].Value = flipped(kv.Value, bit)
			damaged(fmt.Sprintf("bit %d of the value of %s flipped", bit, kv.Key), all)
		}
		if kv.Key == record.SumKey { // the data is still correct without the seal
			continue
		}
		for bit := range 8 * len(kv.Key) {
			all := slices.Clone(whole)
			all[i].Key = store.Key(flipped([]byte(kv.Key), bit))
			damaged(fmt.Sprintf("bit %d of the key %s flipped", bit, kv.Key), all)
		}
		damaged(string(kv.Key)+" lost", slices.Delete(slices.Clone(whole), i, i+1))
	}
	back := store.KV{Key: store.Key(record.LogKey(1)), Value: []byte("old record"), ModRevision: 1}
	damaged("a deleted key back", append(whole, back))
}

// Writers with and without seals take turns, as during an upgrade. No damage is ever reported.
func TestMixedWriters(t *testing.T) {
	for seed := range uint64(20) {
		rng, raw, w := rand.New(rand.NewPCG(seed, 1)), memstore.New(), &writer{t: t}
		writers := []store.Store{raw, checksum.New(raw), checksum.New(raw)}
		for range 50 {
			op := put(record.LogKey(znode.Zxid(rng.IntN(8))), fmt.Sprint(rng.Int()))
			if rng.IntN(3) == 0 {
				op = del(string(op.Key))
			}
			by := rng.IntN(len(writers))
			if rng.IntN(5) == 0 { // a put without the head, as during a move from ZooKeeper
				office := store.Txn{Ops: []store.Op{put(record.RegistrationKey("/rs/a", znode.Zxid(rng.Int())), "")}}
				if _, err := writers[by].Commit(t.Context(), office); err != nil {
					t.Fatal(err)
				}
			}
			w.write(writers[by], op)
			if report, err := checksum.Verify(t.Context(), raw, nil); err != nil || report.Sealed != (by > 0) {
				t.Fatalf("seed %d: Verify after writer %d = %+v, %v; want sealed %t, nil", seed, by, report, err, by > 0)
			}
		}
	}
}

// replayed is a store whose Watch delivers the changes that it is given.
type replayed struct {
	store.Store
	changes []store.Change
}

func (r replayed) Watch(_ context.Context, _ store.Revision, emit func(store.Change) error) error {
	for _, c := range r.changes {
		if err := emit(store.Change{Revision: c.Revision, Events: slices.Clone(c.Events)}); err != nil {
			return err
		}
	}
	return nil
}

func TestWatchDeliversNoDamage(t *testing.T) {
	raw, st, w := sample(t)
	before := keysOf(t, raw)
	st.Digest = func() record.Digest { return record.Digest{Zxid: 2, Sum: 42} }
	w.write(st, put(record.LogKey(3), "record"), del(record.LogKey(2)))
	var sent store.Change
	stop := errors.New("stop")
	if err := raw.Watch(t.Context(), w.head, func(c store.Change) error { sent = c; return stop }); !errors.Is(err, stop) {
		t.Fatal(err)
	}
	watch := func(events []store.Event) (delivered int, digest record.Digest, err error) {
		reader := checksum.New(replayed{frozen{raw, before}, []store.Change{{Revision: sent.Revision, Events: events}}})
		reader.Compare = func(d record.Digest) { digest = d }
		if _, err := reader.Load(t.Context(), nil); err != nil {
			t.Fatal(err)
		}
		err = reader.Watch(t.Context(), 2, func(c store.Change) error { delivered += len(c.Events); return nil })
		return delivered, digest, err
	}
	if n, digest, err := watch(sent.Events); n != 3 || digest != st.Digest() || err != nil {
		t.Errorf("Watch = %d events, %v, %v; want 3, %v, nil", n, digest, err, st.Digest())
	}
	for i, e := range sent.Events {
		events := slices.Clone(sent.Events)
		if e.Delete {
			events = slices.Delete(events, i, i+1)
		} else {
			events[i].Value = flipped(e.Value, 9)
		}
		if n, _, err := watch(events); n != 0 || !errors.Is(err, record.ErrDamaged) {
			t.Errorf("Watch with damage to %s = %d events, %v; want none, ErrDamaged", e.Key, n, err)
		}
	}
}

// frozen is a store whose Load returns fixed keys.
type frozen struct {
	store.Store
	keys keys
}

func (f frozen) Load(ctx context.Context, each func(store.KV) error) (store.Revision, error) {
	return f.keys.Load(ctx, each)
}

func TestDamageIsNotSealed(t *testing.T) {
	raw, _, w := sample(t)
	damaged := keysOf(t, raw)
	damaged[0].Value = flipped(damaged[0].Value, 0)
	txn := store.Txn{
		Compares: []store.Compare{{Key: record.HeadKey, ModRevision: w.head}},
		Ops:      []store.Op{put(record.HeadKey, "next")},
	}
	if _, err := checksum.New(frozen{raw, damaged}).Commit(t.Context(), txn); !errors.Is(err, record.ErrDamaged) {
		t.Errorf("Commit on damaged data = %v; want ErrDamaged", err)
	}
}

// A writer that has read the seal under a damaged key must still compute the right total.
func TestDamagedSealKeyIsNotCounted(t *testing.T) {
	for bit := range 8 * len(record.SumKey) {
		raw, _, w := sample(t)
		read := keysOf(t, raw)
		at := slices.IndexFunc(read, func(kv store.KV) bool { return kv.Key == record.SumKey })
		read[at].Key = store.Key(flipped([]byte(record.SumKey), bit))
		w.write(checksum.New(frozen{raw, read}))
		if _, err := checksum.Verify(t.Context(), raw, nil); err != nil {
			t.Errorf("Verify after a writer has read %q = %v; want nil", read[at].Key, err)
		}
	}
}

func TestVerifyHead(t *testing.T) {
	raw, st, w := sample(t)
	reload := func(ctx context.Context, _ store.Revision) error { _, err := st.Load(ctx, nil); return err }
	if err := st.VerifyHead(t.Context(), reload); err != nil {
		t.Errorf("VerifyHead = %v; want nil", err)
	}
	w.write(raw)
	if err := st.VerifyHead(t.Context(), reload); err != nil {
		t.Errorf("VerifyHead after another server's write = %v; want nil", err)
	}
	w.write(raw) // Watch does not deliver this write
	silence := func(context.Context, store.Revision) error { return nil }
	if err := st.VerifyHead(t.Context(), silence); !errors.Is(err, record.ErrDamaged) {
		t.Errorf("VerifyHead after a silent change = %v; want ErrDamaged", err)
	}
}

func TestDamagedTablesAreDetected(t *testing.T) {
	signed := checksum.Sign([]byte("\x0a\x05table"))
	for bit := 8; bit < 8*len(signed); bit++ { // a flip in the tag makes it a message without a checksum
		all := keys{{Key: "t/hbase//default:a", Value: flipped(signed, bit)}}
		if _, err := checksum.Verify(t.Context(), all, nil); !errors.Is(err, record.ErrDamaged) {
			t.Errorf("Verify with bit %d flipped = %v; want ErrDamaged", bit, err)
		}
	}
	all := keys{{Key: "t/hbase//default:a", Value: signed}, {Key: "t/hbase//default:b", Value: []byte("\x0a\x03old")}}
	if _, err := checksum.Verify(t.Context(), all, nil); err != nil {
		t.Errorf("Verify of intact tables = %v; want nil", err)
	}
}

// The writer's ledger is wrong, because it has missed a write. It must not produce a wrong seal a second time.
func TestWriterRecountsAfterWithdrawal(t *testing.T) {
	raw, st, w := sample(t)
	if _, err := raw.Commit(t.Context(), store.Txn{Ops: []store.Op{put(record.PageKey(7), "unseen")}}); err != nil {
		t.Fatal(err)
	}
	w.write(st)
	if _, err := checksum.Verify(t.Context(), raw, nil); !errors.Is(err, checksum.ErrSeal) {
		t.Fatalf("Verify after the wrong seal = %v; want ErrSeal", err)
	}
	rev, err := raw.Commit(t.Context(), store.Txn{Ops: []store.Op{del(record.SumKey)}})
	if err != nil {
		t.Fatal(err)
	}
	stop := errors.New("stop")
	if err := st.Watch(t.Context(), rev, func(store.Change) error { return stop }); !errors.Is(err, stop) {
		t.Fatalf("Watch = %v; want the withdrawal to be delivered", err)
	}
	w.write(st)
	if report, err := checksum.Verify(t.Context(), raw, nil); err != nil || !report.Sealed {
		t.Errorf("Verify after the next write = %+v, %v; want sealed, nil", report, err)
	}
}
