package zkserver

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/conn/conntest"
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
			{rollback.Mark{Zxid: 1}, "0 losses, /old true, /new true, another tree"}, // older than the bootstrap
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

// The outcomes of an attempt to resume a session.
const (
	resumed    = "resumed"
	expired    = "expired"
	turnedAway = "turned away"
)

// comeback returns the request with which a client resumes its session after it has seen a zxid.
func comeback(c *conntest.Client, seen znode.Zxid) proto.ConnectRequest {
	s := c.Session
	return proto.ConnectRequest{LastZxidSeen: seen, Timeout: s.Timeout, SessionID: s.SessionID, Password: s.Password}
}

func expectOutcome(t *testing.T, when string, s *Server, r proto.ConnectRequest, want string) {
	t.Helper()
	answer, ok := dial(t, s).Handshake(r)
	got := resumed
	if !ok {
		got = turnedAway
	} else if answer.SessionID == 0 {
		got = expired
	}
	if got != want {
		t.Errorf("%s: the session is %s; want it %s", when, got, want)
	}
}

func TestEmptyTreeTurnsAwayOtherSessions(t *testing.T) {
	for name, c := range map[string]struct {
		config   Config
		leftover bool
	}{
		"the other tree is older":              {},
		"the other tree is newer":              {leftover: true},
		"the other tree is ahead of the clock": {config: Config{Restored: true}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				right, wrong := memstore.NewServer(memstore.Options{}), memstore.NewServer(memstore.Options{})
				if c.leftover {
					open(t, Config{}, wrong.Open("/x/", nil)).Close()
					time.Sleep(time.Hour)
				}
				s := open(t, c.config, right.Open("/x/", nil))
				master := client(t, s)
				request := comeback(master, mustCreate(master, "/master", znode.ModeEphemeral).Czxid)
				s.Close()

				var log bytes.Buffer
				for _, when := range []string{"at first", "after a restart"} {
					time.Sleep(time.Minute)
					s = open(t, Config{Log: zerolog.New(zerolog.SyncWriter(&log))}, wrong.Open("/x/", nil))
					expectOutcome(t, when, s, request, turnedAway)
					mustCreate(client(t, s), "/n", znode.ModePersistentSequential)
					expectOutcome(t, when+", after a write", s, request, turnedAway)
					s.Close()
				}
				if want := "belongs to another quorum"; !strings.Contains(log.String(), want) {
					t.Errorf("got the log %s; want %q", &log, want)
				}
				s = open(t, Config{}, right.Open("/x/", nil))
				defer s.Close()
				expectOutcome(t, "at its own quorum", s, request, resumed)
			})
		})
	}
}

func TestEmptyTreeExpiresItsOwnSessions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		s := open(t, Config{}, server.Open("/x/", nil))
		c := client(t, s)
		request := comeback(c, mustCreate(c, "/master", znode.ModeEphemeral).Czxid)
		c.Close()
		time.Sleep(2 * time.Minute)
		s.Close()
		s = open(t, Config{}, server.Open("/x/", nil))
		defer s.Close()
		mustCreate(client(t, s), "/master", znode.ModeEphemeral)
		expectOutcome(t, "with its password", s, request, expired)
		request.Password = make([]byte, 16)
		expectOutcome(t, "with a password that lacks the tag", s, request, expired)
	})
}

// The store goes back to a backup, and the first server to start knows nothing of that.
func TestSkippedZxidEndsOnlyItsSession(t *testing.T) {
	for name, first := range map[string]Config{"with the clock": {}, "ahead of the clock": {Restored: true}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				original, backup := memstore.NewServer(memstore.Options{}), memstore.NewServer(memstore.Options{})
				s := open(t, first, original.Open("/x/", nil))
				holder, bystander := client(t, s), client(t, s)
				mustCreate(holder, "/holder", znode.ModeEphemeral)
				innocent := comeback(bystander, mustCreate(bystander, "/bystander", znode.ModeEphemeral).Czxid)
				copyTo(t, original, backup)
				late := client(t, s)
				locked := mustCreate(holder, "/lock", znode.ModeEphemeral).Czxid
				outdated, unknown := comeback(holder, locked), comeback(late, locked)
				s.Close()

				for range 2 { // the gap outlasts the server that has made it, and later gaps
					time.Sleep(5 * time.Second)
					s = open(t, Config{}, backup.Open("/x/", nil))
					for range 5 {
						mustCreate(client(t, s), "/n", znode.ModePersistentSequential)
					}
					s.Close()
				}
				s = open(t, Config{}, backup.Open("/x/", nil))
				defer s.Close()
				impostor := outdated
				impostor.SessionID = innocent.SessionID
				expectOutcome(t, "with another session's password", s, impostor, expired)
				expectOutcome(t, "the lock's holder", s, outdated, expired)
				expectOutcome(t, "opened after the backup", s, unknown, expired)
				expectOutcome(t, "the bystander", s, innocent, resumed)
				if gone, kept := node(s, "/holder") == nil, node(s, "/bystander") != nil; !gone || !kept {
					t.Errorf("the holder's znode is gone: %t, the bystander's is kept: %t; want both", gone, kept)
				}
			})
		})
	}
}

func TestTakeoversExpireNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		servers := []*Server{
			open(t, Config{ID: "a"}, server.Open("/x/", nil)), open(t, Config{ID: "b"}, server.Open("/x/", nil)),
		}
		var requests []proto.ConnectRequest
		for i := range 10 { // without a relay, each of these writes takes over
			c := client(t, servers[i%2])
			time.Sleep(time.Second)
			mustCreate(client(t, servers[(i+1)%2]), "/n", znode.ModePersistentSequential)
			time.Sleep(time.Second)
			requests = append(requests, comeback(c, c.Call(proto.OpCreate2, create("/zookeeper", 0)).Zxid)) // it fails
			requests = append(requests, comeback(c, mustCreate(c, "/n", znode.ModePersistentSequential).Czxid))
		}
		if gaps := servers[0].replica.Provenance().Gaps; len(gaps) < 10 {
			t.Errorf("got the gaps %v; want one for each takeover", gaps)
		}
		for _, s := range servers {
			for _, r := range requests {
				expectOutcome(t, "after takeovers", s, r, resumed)
			}
			s.Close()
		}
	})
}
