package zkserver

import (
	"fmt"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/conn"
	"github.com/hquorum/hquorum/internal/zkserver/conn/conntest"
	"github.com/hquorum/hquorum/shim/znode"
)

func watchOf(c *conntest.Client, p znode.Path) {
	c.Call(proto.OpExists, proto.ExistsRequest{Path: p, Watch: true}.Append)
}

func TestSessions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		s := open(t, Config{ID: "here"}, server.Open("/x/", nil))
		defer s.Close()
		other := open(t, Config{ID: "there"}, server.Open("/x/", nil))
		defer other.Close()
		c := client(t, s)
		began := time.Now()
		mustCreate(c, "/b", znode.ModeEphemeral)
		mustCreate(c, "/a", znode.ModeEphemeral)
		watchOf(c, "/a")
		watchOf(c, "/none")
		away := client(t, other)
		mustCreate(away, "/away", znode.ModeEphemeral)
		gone := client(t, s)
		gone.Close()
		time.Sleep(10 * time.Second)

		all := s.Sessions()
		if len(all) != 3 || !slices.IsSortedFunc(all, func(a, b Session) int { return int(a.ID>>1) - int(b.ID>>1) }) {
			t.Fatalf("%+v", all)
		}
		at := func(moment time.Time) bool { return moment.Sub(began).Abs() < 100*time.Millisecond } // two servers write by turns
		find := func(c *conntest.Client) Session {
			i := slices.IndexFunc(all, func(x Session) bool { return x.ID == c.Session.SessionID })
			if i < 0 {
				t.Fatalf("0x%x is missing", int64(c.Session.SessionID))
			}
			return all[i]
		}
		mine := find(c)
		if mine.Timeout != time.Minute || mine.Shim != "here" || !slices.Equal(mine.Ephemerals, []znode.Path{"/a", "/b"}) ||
			!mine.Connected || mine.Address != "in-process" || !at(mine.Established) || !at(mine.Heard) ||
			mine.Requests != 5 || mine.Queued != 0 || mine.Watches != 2 { // the handshake counts
			t.Errorf("%+v", mine)
		}
		if x := find(gone); x.Connected || x.Address != "" || !x.Established.IsZero() || !at(x.Heard) || x.Shim != "here" {
			t.Errorf("%+v", x)
		}
		if x := find(away); x.Connected || !x.Heard.IsZero() || x.Shim != "there" || x.Timeout != time.Minute || len(x.Ephemerals) != 1 {
			t.Errorf("%+v", x)
		}
	})
}

func TestReadAndWatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := open(t, Config{}, memstore.New())
		defer s.Close()
		c, d := client(t, s), client(t, s)
		mustCreate(c, "/p", 0)
		mustCreate(c, "/p/b", 0)
		mustCreate(c, "/p/a", 0)
		n, children, ok := s.Read("/p")
		if !ok || !slices.Equal(children, []string{"a", "b"}) || n.Stat().NumChildren != 2 {
			t.Errorf("%+v %q %v", n, children, ok)
		}
		if n, children, ok := s.Read("/q"); ok || n != nil || children != nil {
			t.Errorf("%+v %q %v", n, children, ok)
		}
		watchOf(c, "/q")
		watchOf(c, "/p")
		watchOf(d, "/p")
		d.Must(proto.OpGetChildren, proto.GetChildrenRequest{Path: "/p", Watch: true}.Append, &proto.GetChildrenResponse{})
		w := s.Watches()
		if w.Total != 4 || w.BySession[c.Session.SessionID] != 2 || w.BySession[d.Session.SessionID] != 2 ||
			!slices.Equal(w.ByPath, []PathWatches{{Path: "/p", Count: 3}, {Path: "/q", Count: 1}}) {
			t.Errorf("%+v", w)
		}
	})
}

func TestAbout(t *testing.T) {
	s := open(t, Config{
		ID: "one", Version: "1.2", MaxClientCnxns: -1, MaxBuffer: 2000,
		Noted: func(znode.Path) bool { return false },
	}, memstore.New())
	defer s.Close()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s.listeners.add(l, conn.Plain)
	defer l.Close()
	got := s.About()
	if got.ID != "one" || got.Version != "1.2" || got.MaxClientCnxns != 0 || got.MaxBuffer != 2000 || !got.KeepsDepartures ||
		!slices.Equal(got.Listen, []string{l.Addr().String()}) {
		t.Errorf("%+v", got)
	}
}

func BenchmarkSessions(b *testing.B) {
	const sessions = 3000
	s, err := New(b.Context(), Config{}, memstore.New())
	if err != nil {
		b.Fatal(err)
	}
	defer s.Close()
	for i := range sessions {
		nc, err := s.Dial(b.Context())
		if err != nil {
			b.Fatal(err)
		}
		c := conntest.New(b, nc)
		c.Open(time.Minute)
		mustCreate(c, znode.Path(fmt.Sprintf("/e%d", i)), znode.ModeEphemeral)
		watchOf(c, "/w")
	}
	b.ReportAllocs()
	for b.Loop() {
		if n := len(s.Sessions()); n != sessions {
			b.Fatalf("%d sessions", n)
		}
	}
}
