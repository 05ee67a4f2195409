package zkserver

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/conn/conntest"
	"github.com/hquorum/hquorum/shim/znode"
)

// outage is a server whose store has gone, and a client's session from before with
// the ephemeral znode /e.
func outage(t *testing.T, test func(t *testing.T, store *memstore.Server, s *Server, session proto.ConnectResponse)) {
	synctest.Test(t, func(t *testing.T) {
		store := memstore.NewServer(memstore.Options{})
		s := open(t, Config{Whitelist: []string{"*"}}, store.Open("/x/", nil))
		defer s.Close()
		c := client(t, s)
		mustCreate(c, "/e", znode.ModeEphemeral)
		store.SetDown(true)
		c.Closed()
		synctest.Wait() // the server has noticed, too
		test(t, store, s, c.Session)
	})
}

// connect asks for a session as a client does that allows read-only.
func connect(t *testing.T, s *Server, r proto.ConnectRequest) (*conntest.Client, proto.ConnectResponse, bool) {
	t.Helper()
	c := dial(t, s)
	r.HasReadOnly, r.ReadOnly, r.Timeout = true, true, 10_000
	if r.Password == nil {
		r.Password = make([]byte, 16)
	}
	got, ok := c.Handshake(r)
	return c, got, ok
}

func word(t *testing.T, s *Server, w string) string {
	t.Helper()
	nc, err := s.Dial(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	return conntest.Text(t, nc, w)
}

func TestReadOnlyServes(t *testing.T) {
	outage(t, func(t *testing.T, _ *memstore.Server, s *Server, _ proto.ConnectResponse) {
		if got := word(t, s, "isro"); got != "ro" {
			t.Errorf("isro: %q", got)
		}
		c, got, ok := connect(t, s, proto.ConnectRequest{})
		if !ok || !got.ReadOnly || got.SessionID>>56 != 0x7f || got.Timeout != 10_000 {
			t.Fatalf("%+v %v", got, ok)
		}
		if !exists(c, "/e") {
			t.Error("/e is not there")
		}
		path := proto.SyncRequest{Path: "/e"}.Append
		for op, body := range map[proto.OpCode]func([]byte) []byte{
			proto.OpSetData: proto.SetDataRequest{Path: "/e", Version: -1}.Append, proto.OpSync: path,
			proto.OpDelete: nil, proto.OpMulti: nil, proto.OpCheck: nil, proto.OpReconfig: nil, proto.OpCreateTTL: nil,
		} {
			if got := c.Call(op, body); got.Err != proto.NotReadOnly || got.Zxid != s.Zxid() {
				t.Errorf("%v: %+v", op, got)
			}
		}
		c.Must(proto.OpCloseSession, nil, nil)
		c.Closed()
	})
}

func TestReadOnlyKeepsItsOwnSession(t *testing.T) {
	outage(t, func(t *testing.T, store *memstore.Server, s *Server, was proto.ConnectResponse) {
		mine := proto.ConnectRequest{SessionID: was.SessionID, Password: was.Password}
		c, got, ok := connect(t, s, mine)
		if !ok || !got.ReadOnly || got.SessionID != was.SessionID {
			t.Fatalf("%+v %v", got, ok)
		}
		if got := c.Call(proto.OpCloseSession, nil); got.Err != proto.NotReadOnly {
			t.Errorf("closeSession: %+v", got)
		}
		if s.Sessions()[0].Connected {
			t.Error("it counts as connected")
		}
		store.SetDown(false)
		c.Closed()
		c, got, ok = connect(t, s, mine)
		if !ok || got.ReadOnly || got.SessionID != was.SessionID || !exists(c, "/e") {
			t.Errorf("%+v %v", got, ok)
		}
	})
}

func TestReadOnlyRefuses(t *testing.T) {
	outage(t, func(t *testing.T, store *memstore.Server, s *Server, was proto.ConnectResponse) {
		for name, r := range map[string]proto.ConnectRequest{
			"a wrong password":    {SessionID: was.SessionID},
			"an unknown session":  {SessionID: 5},
			"one from the future": {LastZxidSeen: s.Zxid() + 1},
		} {
			start := time.Now()
			if _, got, ok := connect(t, s, r); ok || time.Since(start) > 0 {
				t.Errorf("%s: %+v after %v", name, got, time.Since(start))
			}
		}
		c := dial(t, s)
		if got, ok := c.Handshake(proto.ConnectRequest{Timeout: 10_000, HasReadOnly: true, Password: make([]byte, 16)}); ok {
			t.Errorf("one that wants to write: %+v", got)
		}
		_, local, _ := connect(t, s, proto.ConnectRequest{})
		again := proto.ConnectRequest{SessionID: local.SessionID, Password: local.Password}
		for range 2 { // read-only, then whole
			if _, got, ok := connect(t, s, again); !ok || got.SessionID != 0 {
				t.Errorf("a read-only session came back: %+v %v", got, ok)
			}
			store.SetDown(false)
			time.Sleep(time.Second)
		}
	})
}

func TestReadOnlyEnds(t *testing.T) {
	outage(t, func(t *testing.T, store *memstore.Server, s *Server, _ proto.ConnectResponse) {
		silent, _, _ := connect(t, s, proto.ConnectRequest{})
		awake, _, _ := connect(t, s, proto.ConnectRequest{})
		for range 4 {
			time.Sleep(4 * time.Second)
			exists(awake, "/e")
		}
		silent.Closed()
		store.SetDown(false)
		start := time.Now()
		awake.Closed()
		if took := time.Since(start); took > time.Second {
			t.Errorf("closed %v after the store was back", took)
		}
		if got := word(t, s, "isro"); got != "rw" {
			t.Errorf("isro: %q", got)
		}
		store.SetDown(true)
		time.Sleep(11 * time.Second)
		last, _, ok := connect(t, s, proto.ConnectRequest{})
		if !ok {
			t.Fatal("not served")
		}
		if err := s.Drain(context.Background()); err != nil {
			t.Error(err)
		}
		last.Closed()
	})
}

// Clients that are let in again have their whole timeout to come back, whatever was
// left of it.
func TestRefresh(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := memstore.NewServer(memstore.Options{})
		s := open(t, Config{}, store.Open("/x/", nil))
		defer s.Close()
		c := dial(t, s)
		was := c.Open(8 * time.Second)
		c.Close()
		time.Sleep(3 * time.Second)
		store.SetDown(true)
		time.Sleep(time.Minute)
		store.SetDown(false)
		time.Sleep(7 * time.Second) // 5 s were left when the store went
		again := dial(t, s)
		request := proto.ConnectRequest{Timeout: was.Timeout, SessionID: was.SessionID, Password: was.Password}
		if got, ok := again.Handshake(request); !ok || got.SessionID != was.SessionID {
			t.Errorf("expired: %+v", got)
		}
		again.Close()
		time.Sleep(9 * time.Second)
		if n := len(s.Sessions()); n != 0 {
			t.Errorf("%d sessions have not ended", n)
		}
	})
}
