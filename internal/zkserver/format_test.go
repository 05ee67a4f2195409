package zkserver

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/store"
)

// laterMeta is the start of the meta record of a later format.
var laterMeta = append([]byte{9, 5}, "2.3.4, and whatever else"...)

// If a later version converts the store, or a restore begins, the server disconnects its clients permanently,
// stops writing, and reports why.
func TestLaterFormat(t *testing.T) {
	for name, c := range map[string]struct {
		meta []byte
		want string
	}{
		"converted": {laterMeta, "hquorum 2.3.4 or later is needed"},
		"restored":  {record.Restoring{}.Append(nil), "hquorum snapshot restore"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var log bytes.Buffer
				server := memstore.NewServer(memstore.Options{})
				s := open(t, Config{Log: zerolog.New(zerolog.SyncWriter(&log)).Level(zerolog.InfoLevel)}, server.Open("/x/", nil))
				defer s.Close()
				synctest.Wait()
				other := server.Open("/x/", nil)
				rev, err := other.Commit(t.Context(), store.Txn{Ops: []store.Op{{Key: record.MetaKey, Value: c.meta}}})
				if err != nil {
					t.Fatal(err)
				}
				synctest.Wait()
				if err := s.Health(); err == nil || !strings.Contains(err.Error(), c.want) {
					t.Errorf("it says: %v", err)
				}
				if _, _, ok := connect(t, s, proto.ConnectRequest{}); ok || word(t, s, "isro") == "ro" {
					t.Error("clients are let in to read what is no longer so")
				}
				time.Sleep(time.Hour)
				synctest.Wait()
				if err := s.Health(); err == nil {
					t.Error("clients are served again")
				}
				rev++ // the store removes the server's key
				if now, err := other.Sync(t.Context()); err != nil || now != rev {
					t.Errorf("it has written on: revision %d after %d, %v", now, rev, err)
				}
				if n := bytes.Count(log.Bytes(), []byte(c.want)); n != 1 {
					t.Errorf("the log has it %d times: %s", n, &log)
				}
			})
		})
	}
}

// A server refuses to start on a later format, and names the version that is needed.
func TestStartOnLaterFormat(t *testing.T) {
	server := memstore.NewServer(memstore.Options{})
	st := server.Open("/x/", nil)
	if _, err := st.Commit(t.Context(), store.Txn{Ops: []store.Op{{Key: record.MetaKey, Value: laterMeta}}}); err != nil {
		t.Fatal(err)
	}
	_, err := New(t.Context(), Config{Log: zerolog.Nop()}, st)
	if !errors.Is(err, record.ErrVersion) || !strings.Contains(err.Error(), "hquorum 2.3.4 or later is needed") {
		t.Errorf("%v", err)
	}
}

// On a full store clients may read, and the server reports why they cannot write.
func TestStartOnFullStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		st := server.Open("/x/", nil)
		if err := open(t, Config{}, st).Close(); err != nil {
			t.Fatal(err)
		}
		server.SetFull(true)
		s := open(t, Config{}, st)
		defer s.Close()
		if err := s.Health(); !errors.Is(err, store.ErrNoSpace) {
			t.Errorf("%v", err)
		}
		time.Sleep(time.Minute)
		if _, got, ok := connect(t, s, proto.ConnectRequest{}); !ok || !got.ReadOnly || !errors.Is(s.Health(), store.ErrNoSpace) {
			t.Errorf("%+v %v %v", got, ok, s.Health())
		}
		server.SetFull(false)
		time.Sleep(time.Second)
		mustCreate(client(t, s), "/a", 0)
	})
}

// With RequireData, an empty store is refused and stays empty. A store with a tree is accepted.
func TestRequireData(t *testing.T) {
	server := memstore.NewServer(memstore.Options{})
	st := server.Open("/x/", nil)
	if _, err := New(t.Context(), Config{Log: zerolog.Nop(), RequireData: true}, st); !errors.Is(err, ErrNoData) {
		t.Errorf("%v", err)
	}
	if rev, err := st.Sync(context.Background()); err != nil || rev != 1 {
		t.Errorf("revision %d, %v", rev, err)
	}
	for _, required := range []bool{false, true} {
		s, err := New(t.Context(), Config{Log: zerolog.Nop(), RequireData: required}, st)
		if err != nil {
			t.Fatal(err)
		}
		if s.Founded() == required {
			t.Errorf("required: %v, founded: %v", required, s.Founded())
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}
}
