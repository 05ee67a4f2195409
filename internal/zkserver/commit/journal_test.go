package commit_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/journal"
	"github.com/hquorum/hquorum/internal/storage/journal/journaltest"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// journaled is a server with a journal that is registered in the store.
type journaled struct {
	*shim
	server *memstore.Server
	disk   journaltest.Disk
	faults faults
}

func withJournal(t *testing.T, test func(t *testing.T, s *journaled)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &journaled{server: memstore.NewServer(memstore.Options{})}
		seed(t, s.server)
		s.shim = start(t, s.server.Open("", s.faults.hook), commit.Options{Journal: journal.New(s.disk.Open, "/x/"), Timeout: 4 * time.Second})
		s.do(create("/hbase"))
		test(t, s)
	})
}

// stored returns how many times the log in the store creates each znode.
func (s *journaled) stored() map[znode.Path]int {
	s.t.Helper()
	created := map[znode.Path]int{}
	_, err := s.server.Open("", nil).Load(s.t.Context(), func(kv store.KV) error {
		if kind, _, _ := record.ParseKey(string(kv.Key)); kind != record.KindRecord {
			return nil
		}
		rec, err := record.DecodeRecord(kv.Value)
		if err != nil {
			return err
		}
		for _, txn := range rec.Txns {
			for _, c := range txn.Changes {
				if c.Kind == record.ZnodeCreated {
					created[c.Path]++
				}
			}
		}
		return nil
	})
	if err != nil {
		s.t.Fatal(err)
	}
	return created
}

// A write is answered even though the store is slow, and reaches the store shortly afterwards.
func TestJournalAnswers(t *testing.T) {
	withJournal(t, func(t *testing.T, s *journaled) {
		s.faults.commit.Store(&memstore.Fault{Before: 500 * time.Millisecond})
		began := time.Now()
		for i := range 5 {
			if out := s.do(create(znode.Path(fmt.Sprint("/", i)))); out.Err != nil || out.Result.Err != nil {
				t.Errorf("%+v", out)
			}
		}
		if out := s.do(create("/1")); !errors.Is(out.Result.Err, tree.ErrNodeExists) {
			t.Errorf("the second one: %+v", out)
		}
		if took := time.Since(began); took != 0 {
			t.Errorf("they took %v", took)
		}
		if stored := s.stored(); stored["/hbase"] != 1 || stored["/4"] != 0 {
			t.Errorf("the store has %v", stored)
		}
		pass(1600 * time.Millisecond)
		if stored := s.stored(); stored["/0"] != 1 || stored["/4"] != 1 {
			t.Errorf("then the store has %v", stored)
		}
	})
}

// Masters written in Go read the active master directly from the store, so its znode must bypass the journal.
func TestActiveMasterWaitsForStore(t *testing.T) {
	withJournal(t, func(t *testing.T, s *journaled) {
		ann := s.open(1)
		s.do(create("/before"))
		s.faults.commit.Store(&memstore.Fault{Before: 300 * time.Millisecond})
		office := create("/hbase/master")
		office.Mode = znode.ModeEphemeral
		r := s.submitFor(ann, "", office)
		pass(time.Millisecond)
		select {
		case <-r.done:
			t.Error("it was answered before the store had it")
		default:
		}
		pass(time.Second)
		if stored := s.stored(); r.times != 1 || r.Result.Err != nil || stored["/before"] != 1 || stored["/hbase/master"] != 1 {
			t.Errorf("%+v; the store has %v", r, stored)
		}
		began := time.Now()
		if s.do(create("/after")); time.Since(began) != 0 {
			t.Errorf("the next write took %v", time.Since(began))
		}
	})
}

// During a bypass the store has every answered write, and a server without a journal can read it.
func TestBypassJournal(t *testing.T) {
	withJournal(t, func(t *testing.T, s *journaled) {
		s.do(create("/a"))
		resume, err := s.BypassJournal(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		s.do(create("/b"))
		if found := paths(t, s.server, "/"); found["/a"] == nil || found["/b"] == nil {
			t.Errorf("the store has %v", found)
		}
		resume()
		s.do(create("/c")) // registers the journal in the store again
		s.do(create("/d"))
		if stored := s.stored(); stored["/c"] != 1 || stored["/d"] != 0 {
			t.Errorf("afterwards the store has %v", stored)
		}
	})
}

// A write that is in flight while a bypass begins or ends must not leave the store wrong about whether the journal is
// in use.
func TestWriteDuringBypass(t *testing.T) {
	for _, path := range []znode.Path{"/hbase", "/new"} { // the first exists, so nothing changes
		for _, early := range []bool{false, true} {
			withJournal(t, func(t *testing.T, s *journaled) {
				s.faults.commit.Store(&memstore.Fault{Before: 100 * time.Millisecond})
				ctx, cancel := context.WithCancel(t.Context())
				ended := make(chan func())
				go func() {
					resume, _ := s.BypassJournal(ctx)
					ended <- resume
				}()
				pass(50 * time.Millisecond)
				s.submit("", create(path))
				if early {
					cancel()
				}
				(<-ended)()
				pass(time.Second)
				s.faults.commit.Store(nil)
				s.do(create("/a"))
				s.do(create("/b"))
				kv, err := s.server.Open("", nil).Get(t.Context(), record.MetaKey)
				_, format := record.FormatOf(kv.Value)
				if noted := errors.Is(format, record.ErrJournal); err != nil || !noted && s.stored()["/b"] == 0 {
					t.Errorf("%s, %v: the store knows of no journal, and lacks a write", path, early)
				}
				cancel()
			})
		}
	}
}

// The store gets each record exactly once, no matter how its reply is lost.
func TestTransfersStoreEachRecordOnce(t *testing.T) {
	for name, fault := range map[string]memstore.Fault{
		"not applied":        {Outcome: memstore.LostRequest},
		"applied":            {Outcome: memstore.LostAnswer},
		"unavailable":        {Outcome: memstore.Unavailable},
		"applied later":      {Outcome: memstore.Late, Delay: 50 * time.Millisecond},
		"applied much later": {Outcome: memstore.Late, Delay: 1500 * time.Millisecond},
		"hanging":            {Before: time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			withJournal(t, func(t *testing.T, s *journaled) {
				s.faults.commit.Store(&fault)
				for i := range 40 {
					if out := s.do(create(znode.Path(fmt.Sprint("/", i)))); out.Err != nil || out.Result.Err != nil {
						t.Fatalf("%+v", out)
					}
					pass(100 * time.Millisecond)
				}
				s.faults.commit.Store(nil)
				pass(3 * time.Second)
				stored := s.stored()
				for i := range 40 {
					if stored[znode.Path(fmt.Sprint("/", i))] != 1 {
						t.Fatalf("the store has %v", stored)
					}
				}
			})
		})
	}
}

// Answered writes reach the store once it has room again. Until then, new writes are rejected.
func TestFullStore(t *testing.T) {
	withJournal(t, func(t *testing.T, s *journaled) {
		s.server.SetFull(true)
		s.do(create("/first"))
		pass(1500 * time.Millisecond) // the store has accepted the transfer and reported that it is full
		if out := s.do(create("/second")); !errors.Is(out.Err, store.ErrNoSpace) {
			t.Errorf("%+v", out)
		}
		s.server.SetFull(false)
		pass(3 * time.Second)
		if out := s.do(create("/last")); out.Err != nil || out.Result.Err != nil {
			t.Errorf("when there is room: %+v", out)
		}
		pass(3 * time.Second)
		if stored := s.stored(); stored["/first"] != 1 || stored["/second"] != 0 || stored["/last"] != 1 {
			t.Errorf("the store has %v", stored)
		}
	})
}

// A write that may be on disk gets no answer, and later writes wait for the store.
func TestBrokenJournal(t *testing.T) {
	withJournal(t, func(t *testing.T, s *journaled) {
		s.disk.Fail = func() error { return errors.New("input/output error") }
		if out := s.do(create("/lost")); !errors.Is(out.Err, store.ErrUnknown) {
			t.Errorf("%+v", out)
		}
		if out := s.do(create("/next")); out.Err != nil || s.stored()["/next"] != 1 || s.stored()["/lost"] != 0 {
			t.Errorf("then: %+v; the store has %v", out, s.stored())
		}
	})
}

// The store has every write before the tree moves back to ZooKeeper.
func TestLeaveWithJournal(t *testing.T) {
	withJournal(t, func(t *testing.T, s *journaled) {
		s.do(create("/a"))
		if err := s.Leave(t.Context()); err != nil {
			t.Fatal(err)
		}
		if found := paths(t, s.server, "/"); found["/a"] == nil {
			t.Errorf("the store has %v", found)
		}
	})
}
