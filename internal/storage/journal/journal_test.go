package journal_test

import (
	"errors"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/storage/journal"
	"github.com/hquorum/hquorum/internal/storage/journal/journaltest"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica/replicatest"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// rig has a store with a tree, a journal that the store names, and a server that writes to the journal.
type rig struct {
	t      *testing.T
	store  *memstore.Store
	disk   journaltest.Disk
	server *journal.Journal
	last   record.Head
	made   int
}

func newRig(t *testing.T) *rig {
	r := &rig{t: t, store: memstore.New()}
	replicatest.Create(t, r.store)
	r.begin()
	return r
}

// begin simulates a new run of the server.
func (r *rig) begin() {
	r.t.Helper()
	r.server = journal.New(r.disk.Open, "/hquorum/")
	id, err := r.server.Start()
	if err != nil {
		r.t.Fatal(err)
	}
	if _, err := r.store.Commit(r.t.Context(), store.Txn{Ops: []store.Op{{Key: record.MetaKey, Value: record.JournalMeta(id)}}}); err != nil {
		r.t.Fatal(err)
	}
	head, err := r.store.Get(r.t.Context(), record.HeadKey)
	if err == nil {
		r.last, err = record.DecodeHead(head.Value)
	}
	if err != nil {
		r.t.Fatal(err)
	}
}

// append appends a record that creates the given number of znodes.
func (r *rig) append(znodes int) {
	r.t.Helper()
	rec := record.Record{Before: r.last.Zxid, Head: record.Head{Zxid: r.last.Zxid + znode.Zxid(znodes), Term: r.last.Term, Number: r.last.Number + 1, Writer: r.last.Writer}}
	for range znodes {
		r.made++
		path := znode.Path("/" + string(rune('a'+r.made%26)) + string(rune('a'+r.made/26)))
		rec.Txns = append(rec.Txns, record.Txn{Time: 1, Changes: []record.Change{{Kind: record.ZnodeCreated, Path: path, ACL: znode.OpenACL}}})
	}
	if err := r.server.Append(rec.Append(nil)); err != nil {
		r.t.Fatal(err)
	}
	r.last = rec.Head
}

// recover recovers the journal as a start does, and returns how many of the server's znodes exist afterwards.
func (r *rig) recover() (znodes int, err error) {
	r.t.Helper()
	files, err := r.disk.Open()
	if err != nil {
		r.t.Fatal(err)
	}
	if prefix, err := journal.PrefixOf(files); prefix != "/hquorum/" || err != nil {
		r.t.Errorf("the journal is of %q, %v", prefix, err)
	}
	_, err = journal.Recover(r.t.Context(), files, r.store)
	return r.stored(), err
}

// stored returns how many of the server's znodes are in the store.
func (r *rig) stored() (znodes int) {
	r.t.Helper()
	_, err := r.store.Load(r.t.Context(), func(kv store.KV) error {
		if kind, _, _ := record.ParseKey(string(kv.Key)); kind == record.KindRecord {
			rec, err := record.DecodeRecord(kv.Value)
			if err != nil {
				return err
			}
			for i := range rec.Txns {
				znodes += len(rec.Txns[i].Changes)
			}
		}
		return nil
	})
	if err != nil {
		r.t.Fatal(err)
	}
	return znodes
}

// Appended records survive a power loss, even if the next start is interrupted.
func TestRecordsSurviveAPowerLoss(t *testing.T) {
	r := newRig(t)
	for _, znodes := range []int{1, 3, 100, 2} {
		r.append(znodes)
	}
	r.disk.LosePower(rand.New(rand.NewPCG(1, 1)))
	for range 2 {
		if n, err := r.recover(); n != 106 || err != nil {
			t.Errorf("%d znodes, %v", n, err)
		}
	}
	replicatest.Stored(t, r.store) // the store can be loaded
	r.begin()
	if n, err := r.recover(); n != 106 || err != nil {
		t.Errorf("with a new journal: %d znodes, %v", n, err)
	}
}

// The records of one file go to the store while new records go to the other file.
func TestTurnSwitchesFilesWithoutLoss(t *testing.T) {
	r := newRig(t)
	r.append(5)
	r.server.Turn()
	r.append(2)
	if n, err := r.recover(); n != 7 || err != nil {
		t.Errorf("%d znodes, %v", n, err)
	}
	r.begin()
	r.append(1)
	r.server.Turn()
	r.append(1)
	if n, err := r.recover(); n != 9 || err != nil {
		t.Errorf("%d znodes after another turn, %v", n, err)
	}
}

// An unacknowledged record is recovered completely or not at all, no matter which of its sectors were written.
func TestTornRecordIsRecoveredWholeOrNotAtAll(t *testing.T) {
	seen := map[int]bool{}
	for seed := range uint64(30) {
		r := newRig(t)
		r.append(1)
		cut := false
		r.disk.Latency = func() time.Duration {
			if !cut {
				cut = true
				r.disk.LosePower(rand.New(rand.NewPCG(seed, 1)))
			}
			return 0
		}
		rec := record.Record{Before: r.last.Zxid, Head: r.last, Txns: []record.Txn{{Changes: []record.Change{{Kind: record.ZnodeCreated, Path: "/big", Data: make([]byte, 700), ACL: znode.OpenACL}}}}}
		rec.Zxid++
		if err := r.server.Append(rec.Append(nil)); !errors.Is(err, journaltest.ErrGone) {
			t.Fatal(err)
		}
		n, err := r.recover()
		if seen[n] = true; err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
	if len(seen) != 2 || !seen[1] || !seen[2] {
		t.Errorf("numbers of znodes: %v", seen)
	}
}

// The loss of acknowledged records is reported, and the records before them are still recovered.
func TestLostRecordsAreReported(t *testing.T) {
	for _, block := range []int64{1, 2, 3} { // one block per record
		r := newRig(t)
		for range 4 {
			r.append(1)
		}
		r.disk.Damage(0, 4096*block)
		if n, err := r.recover(); !errors.Is(err, journal.ErrDamaged) || n != int(block)-1 {
			t.Errorf("without block %d: %d znodes, %v", block, n, err)
		}
		if _, err := record.FormatOf(meta(t, r.store)); !errors.Is(err, record.ErrJournal) {
			t.Errorf("without block %d the store says %v", block, err)
		}
	}
}

// The journal of another server is rejected.
func TestForeignJournal(t *testing.T) {
	r, other := newRig(t), newRig(t)
	r.append(2)
	other.append(1)
	files, _ := other.disk.Open()
	if n, err := journal.Recover(t.Context(), files, r.store); n != 0 || !errors.Is(err, record.ErrJournal) {
		t.Errorf("%d writes, %v", n, err)
	}
	if n, err := r.recover(); n != 2 || err != nil {
		t.Errorf("with its own: %d znodes, %v", n, err)
	}
}

// Nothing is appended after a record that may or may not be on disk.
func TestNothingIsAppendedAfterAFailure(t *testing.T) {
	r := newRig(t)
	full := errors.New("no space left on device")
	r.disk.Fail = func() error { return full }
	if err := r.server.Append([]byte("x")); !errors.Is(err, full) {
		t.Error(err)
	}
	r.disk.Fail = nil
	if err := r.server.Append([]byte("x")); !errors.Is(err, full) {
		t.Errorf("then: %v", err)
	}
}

// A file does not grow, except for a single oversized record.
func TestFilesGrowOnlyForAnOversizedRecord(t *testing.T) {
	r := newRig(t)
	if !r.server.Fits(2 * journal.Size) {
		t.Error("a large record does not fit into an empty file")
	}
	r.append(1)
	if r.server.Fits(journal.Size) || !r.server.Fits(journal.Size/2) {
		t.Error("what fits after a small record")
	}
}

func meta(t *testing.T, st *memstore.Store) []byte {
	t.Helper()
	kv, err := st.Get(t.Context(), record.MetaKey)
	if err != nil {
		t.Fatal(err)
	}
	return kv.Value
}
