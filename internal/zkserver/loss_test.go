package zkserver

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/rollback"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// A server that knows nothing may start first on a restored store. Once another one reports the loss, the sessions from
// before it end, and later ones stay.
func TestLossEndsOnlyOlderSessions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		original, restored := memstore.NewServer(memstore.Options{}), memstore.NewServer(memstore.Options{})
		s := open(t, Config{}, original.Open("/x/", nil))
		c := client(t, s)
		mustCreate(c, "/old", znode.ModeEphemeral)
		synctest.Wait()
		kept := rollback.MarkOf(s.replica, time.Now())
		copyTo(t, original, restored)
		mustCreate(c, "/lost", 0)
		s.Close()
		lost := rollback.MarkOf(s.replica, time.Now())

		time.Sleep(time.Minute)
		s = open(t, Config{}, restored.Open("/x/", nil))
		defer s.Close()
		mustCreate(client(t, s), "/new", znode.ModeEphemeral)
		for _, step := range []struct {
			mark rollback.Mark
			want string
		}{
			{kept, "0 losses, /old true, /new true, <nil>"},
			{rollback.Mark{Zxid: 1}, "0 losses, /old true, /new true, another tree"}, // older than the founding
			{rollback.Mark{Tree: "other", Zxid: lost.Zxid}, "0 losses, /old true, /new true, another tree"},
			{lost, "1 losses, /old false, /new true, <nil>"},
			{lost, "1 losses, /old false, /new true, <nil>"},
		} {
			facts, err := rollback.Check(t.Context(), restored.Open("/x/", nil), step.mark)
			if facts.Claim != nil {
				err = facts.Claim.Note(t.Context())
			}
			time.Sleep(2 * time.Second)
			got := fmt.Sprintf("%d losses, /old %t, /new %t, %v",
				len(s.Losses()), node(s, "/old") != nil, node(s, "/new") != nil, errors.Join(err, facts.Gone))
			if !strings.HasPrefix(got, step.want) {
				t.Errorf("after %+v: got %s; want %s", step.mark, got, step.want)
			}
		}
	})
}

// A server that has seen more than the store has may end the old sessions only if nobody else serves them.
func TestClaimNeedsAnUnservedStore(t *testing.T) {
	for served, want := range map[bool]error{true: rollback.ErrDisputed, false: nil} {
		synctest.Test(t, func(t *testing.T) {
			server := memstore.NewServer(memstore.Options{})
			s := open(t, Config{}, server.Open("/x/", nil))
			defer s.Close()
			mustCreate(client(t, s), "/old", znode.ModeEphemeral)
			mark := rollback.MarkOf(s.replica, time.Now())
			mark.Zxid += 1000
			if !served {
				s.Close()
			}
			facts, err := rollback.Check(t.Context(), server.Open("/x/", nil), mark)
			if err == nil {
				err = facts.Claim.Report(t.Context(), s.limits)
			}
			next := open(t, Config{ID: "next"}, server.Open("/x/", nil))
			defer next.Close()
			if noted := len(next.Losses()) > 0; !errors.Is(err, want) || noted == served {
				t.Errorf("served: %t: got %v, and a note: %t; want %v", served, err, noted, want)
			}
		})
	}
}

func TestDeletedKeysAreDamage(t *testing.T) {
	for _, c := range []struct {
		prefix                  string
		unseen, damaged, serves bool
	}{
		{prefix: "", damaged: true}, {prefix: "", unseen: true, damaged: true}, {prefix: record.HeadKey, damaged: true},
		{prefix: record.LogPrefix, damaged: true, serves: true},
		{prefix: record.PagePrefix, damaged: true, serves: true},
		{prefix: record.ServerPrefix, serves: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			server := memstore.NewServer(memstore.Options{})
			s, stranger := open(t, Config{}, server.Open("/x/", nil)), server.Open("/x/", nil)
			defer s.Close()
			mustCreate(client(t, s), "/precious", 0)
			if c.unseen {
				server.BreakStreams()
			}
			synctest.Wait()
			deletePrefix(t, stranger, c.prefix)
			if c.unseen {
				server.Foreign(2)
				server.Compact(server.Revision())
			}
			time.Sleep(time.Minute)
			if c.serves {
				mustCreate(client(t, s), "/later", 0)
			}
			damage, health := s.words.StorageProblem(), s.Health()
			_, stored := CheckStore(t.Context(), stranger)
			if errors.Is(damage, ErrDamaged) != c.damaged || (stored != nil) != c.damaged ||
				(health == nil) != c.serves {
				t.Errorf("got damage %v, a store with %v, and health %v; want %+v", damage, stored, health, c)
			}
			if node(s, "/precious") == nil {
				t.Errorf("%+v: /precious is gone; want it in memory", c)
			}
		})
	}
}

func deletePrefix(t *testing.T, st store.Store, prefix string) {
	t.Helper()
	var txn store.Txn
	_, err := st.Load(t.Context(), func(kv store.KV) error {
		if strings.HasPrefix(string(kv.Key), prefix) {
			txn.Ops = append(txn.Ops, store.Op{Key: kv.Key, Delete: true})
		}
		return nil
	})
	if err == nil {
		_, err = st.Commit(t.Context(), txn)
	}
	if err != nil {
		t.Fatal(err)
	}
}
