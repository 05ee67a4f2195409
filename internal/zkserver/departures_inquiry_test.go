package zkserver

import (
	"encoding/json"
	"fmt"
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

// inquire returns the answer to a proto.DeparturesPath. It asks for a watch, which must not be set.
func inquire(t *testing.T, c *conntest.Client, cursor uint64, root znode.Path) (a proto.Departures[departureRow]) {
	t.Helper()
	var r proto.GetDataResponse
	c.Must(proto.OpGetData, proto.GetDataRequest{Path: proto.DeparturesPath(cursor, root), Watch: true}.Append, &r)
	if err := json.Unmarshal(r.Data, &a); err != nil {
		t.Fatalf("got %q, want JSON: %v", r.Data, err)
	}
	return a
}

func comeAndGo(c *conntest.Client, p znode.Path) {
	mustCreate(c, p, znode.ModeEphemeral)
	remove(c, p)
}

// withDeparture returns a server from which /hbase/rs/x has left, and a client.
func withDeparture(t *testing.T, cfg Config) (*Server, *conntest.Client) {
	s := open(t, cfg, memstore.New())
	t.Cleanup(func() { _ = s.Close() })
	c := client(t, s)
	mustCreate(c, "/hbase", 0)
	mustCreate(c, "/hbase/rs", 0)
	comeAndGo(c, "/hbase/rs/x")
	synctest.Wait() // the reply leaves before Zxid shows the write
	return s, c
}

func TestOnlyGetDataShowsDepartures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, c := withDeparture(t, Config{Noted: underRS})
		p, zxid := proto.DeparturesPath(0, "/hbase"), s.Zxid()
		if got := inquire(t, c, 0, "/hbase").Rows; len(got) != 1 || got[0].Cause != CauseWithdrawn {
			t.Errorf("got %+v, want the withdrawal of x", got)
		}
		if got := s.Watches().Total; got != 0 || s.Zxid() != zxid {
			t.Errorf("got %d watches and the zxid %#x, want none and %#x", got, s.Zxid(), zxid)
		}
		var children proto.GetChildrenResponse
		c.Must(proto.OpGetChildren, proto.GetChildrenRequest{Path: znode.ZooKeeper}.Append, &children)
		if want := []string{"config", "quota"}; !slices.Equal(children.Children, want) {
			t.Errorf("got the children %q, want %q", children.Children, want)
		}
		missing := func(op proto.OpCode, p znode.Path) {
			t.Helper()
			if got := c.Call(op, proto.GetDataRequest{Path: p}.Append).Err; got != proto.NoNode {
				t.Errorf("%v of %s = %v, want NoNode", op, p, got)
			}
		}
		for _, op := range []proto.OpCode{
			proto.OpExists, proto.OpGetChildren, proto.OpGetChildren2, proto.OpGetACL, proto.OpGetAllChildrenNumber,
		} {
			missing(op, p)
		}
		for _, rest := range []znode.Path{"", "0", "0/", "0/hbase", "x//hbase", "-1//hbase", "0//none", "0//hbase/"} {
			missing(proto.OpGetData, proto.DeparturesPrefix+rest)
		}

		mustCreate(c, "/zookeeper/departures", 0)
		mustCreate(c, "/zookeeper/departures/0", 0)
		mustCreate(c, "/zookeeper/departures/0/hbase", 0)
		for op, body := range map[proto.OpCode]func([]byte) []byte{
			proto.OpCreate:  create(p, 0),
			proto.OpSetData: proto.SetDataRequest{Path: p, Version: -1}.Append,
			proto.OpDelete:  proto.DeleteRequest{Path: p, Version: -1}.Append,
		} {
			if got := c.Call(op, body).Err; got == proto.OK {
				t.Errorf("%v of %s = %v, want an error", op, p, got)
			}
		}
		if got := inquire(t, c, 0, "/hbase").Rows; len(got) != 1 {
			t.Errorf("after the writes got %+v, want the one departure", got)
		}
	})
}

func TestNoDeparturesAreKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, c := withDeparture(t, Config{})
		request := proto.GetDataRequest{Path: proto.DeparturesPath(0, "/hbase")}
		if got := c.Call(proto.OpGetData, request.Append).Err; got != proto.NoNode {
			t.Errorf("got %v, want NoNode", got)
		}
	})
}

func TestInquiryKeepsItsPlaceInABurst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, c := withDeparture(t, Config{Noted: underRS})
		var burst []byte
		paths := []znode.Path{"/hbase", proto.DeparturesPath(0, "/hbase"), proto.DeparturesPath(0, "/"), "/hbase"}
		for i, p := range paths {
			request := conntest.Request(proto.Xid(100+i), proto.OpGetData, proto.GetDataRequest{Path: p}.Append)
			burst = append(burst, request...)
		}
		c.Write(burst)
		for i := range paths {
			if got := c.Recv(); got.Xid != proto.Xid(100+i) || got.Err != proto.OK {
				t.Errorf("got the reply %d with %v, want %d and no error", got.Xid, got.Err, 100+i)
			}
		}
	})
}

// A cursor gives each departure once, and again after a correction, until it is forgotten.
func TestInquiryCursor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, c := withDeparture(t, Config{Noted: underRS, KeepDepartures: time.Minute, MaxSessionTimeout: time.Hour})
		mustCreate(c, "/hbase2", 0)
		first := inquire(t, c, 0, "/hbase")
		for cursor, root := range map[uint64]znode.Path{first.Cursor: "/hbase", 1<<64 - 1: "/hbase", 0: "/hbase2"} {
			if got := inquire(t, c, cursor, root); len(got.Rows) > 0 || got.More {
				t.Errorf("below %s after %d got %+v, want nothing", root, cursor, got)
			}
		}
		d := known(s)[0]
		d.Exit = "stopped"
		if err := s.RecordExits(t.Context(), []Departure{d}); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		for _, cursor := range []uint64{0, first.Cursor} {
			if got := inquire(t, c, cursor, "/hbase").Rows; len(got) != 1 || got[0].Exit != d.Exit {
				t.Errorf("after %d got %+v, want the corrected departure once", cursor, got)
			}
		}
		time.Sleep(4 * time.Minute)
		if got := inquire(t, client(t, s), 0, "/hbase").Rows; len(got) > 0 || len(s.feed.entries) > 0 {
			t.Errorf("got %+v and the feed %v, want that both have forgotten", got, s.feed.entries)
		}
	})
}

func TestInquiryAfterAMistake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := openTrio(t, nil)
		wronged, c := q.start(q.a, 2), client(t, q.b)
		wronged.kill()
		q.wantListed(wronged, time.Second, false)
		first := inquire(t, c, 0, "/hbase")
		if d := first.Rows; len(d) != 1 || !d[0].Crashed {
			t.Errorf("got %+v, want a crash", d)
		}
		wronged.comeBack(q.c, wronged.client.Session.Password)
		if d := inquire(t, c, first.Cursor, "/hbase").Rows; len(d) != 1 || d[0].Crashed || d[0].Returned.IsZero() {
			t.Errorf("got %+v, want a server that has returned and not crashed", d)
		}
	})
}

// BenchmarkInquiry asks a server that remembers as many departures as it can.
func BenchmarkInquiry(b *testing.B) {
	s, err := New(b.Context(), Config{Noted: underRS}, memstore.New())
	if err != nil {
		b.Fatal(err)
	}
	defer s.Close()
	nc, err := s.Dial(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	c := conntest.New(b, nc)
	c.Open(time.Minute)
	mustCreate(c, "/hbase", 0)
	mustCreate(c, "/hbase/rs", 0)
	for i := range maxDepartures {
		comeAndGo(c, znode.Path(fmt.Sprintf("/hbase/rs/rs%d.example,16020,1767225600000", i)))
	}
	for name, cursor := range map[string]uint64{"nothing": maxDepartures, "one": maxDepartures - 1, "page": 0} {
		q := conn.Inquiry{Cursor: cursor, Root: "/hbase", MayRead: func([]znode.ACL) bool { return true }}
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				s.answerInquiry(q)
			}
		})
		b.Run(name+" under the lock", func(b *testing.B) {
			for b.Loop() {
				s.findDepartures(q)
			}
		})
	}
}

func TestOriginsAreThoseOfReadableServers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, visitor := withDeparture(t, Config{Noted: underRS})
		want := func(n int) {
			t.Helper()
			var r proto.GetDataResponse
			var got proto.Origins
			visitor.Must(proto.OpGetData, proto.GetDataRequest{Path: proto.OriginsPath}.Append, &r)
			if err := json.Unmarshal(r.Data, &got); err != nil || len(got) != n {
				t.Errorf("got %s, %v; want %d addresses", r.Data, err, n)
			}
			for id, address := range got {
				if address != s.Origins()[id] {
					t.Errorf("got %q for %s; want %q", address, id.Hex(), s.Origins()[id])
				}
			}
		}
		mustCreate(client(t, s), "/no-server", znode.ModeEphemeral)
		want(0)
		mustCreate(client(t, s), "/hbase/rs/a", znode.ModeEphemeral)
		want(1)
		closed := []znode.ACL{{Perms: znode.Admin, ID: znode.Anyone}}
		visitor.Must(proto.OpSetACL, proto.SetACLRequest{Path: "/hbase/rs/a", ACL: closed, Version: -1}.Append,
			&proto.StatResponse{})
		want(0)

		mustCreate(visitor, "/zookeeper/origins", 0)
		if got := visitor.Call(proto.OpCreate, create(proto.OriginsPath, 0)).Err; got == proto.OK {
			t.Errorf("a create of %s = %v; want an error", proto.OriginsPath, got)
		}
	})
}

// An exit reaches all servers, outlives them, and is deleted with its departure.
func TestRecordExits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		backend := memstore.NewServer(memstore.Options{})
		start := func(id string) *Server {
			return open(t, Config{ID: id, Noted: underRS, KeepDepartures: 5 * time.Minute}, backend.Open("/x/", nil))
		}
		servers := []*Server{start("a"), start("b"), start("c")}
		c := client(t, servers[0])
		mustCreate(c, "/hbase", 0)
		mustCreate(c, "/hbase/rs", 0)
		mustCreate(c, "/hbase/rs/x", znode.ModeEphemeral)
		remove(c, "/hbase/rs/x")
		var told []*diary
		for _, s := range servers {
			told = append(told, follow(t, s, hbase))
		}
		want := told[1].last(t)
		want.Exit, want.AbortReason = "aborted", "IOE in log roller"
		if err := servers[1].RecordExits(t.Context(), []Departure{want}); err != nil {
			t.Fatal(err)
		}
		for i, s := range servers {
			if got := told[i].last(t); got != want {
				t.Errorf("server %d reported %+v; want %+v", i, got, want)
			}
			s.Close()
		}

		restarted := start("d")
		defer restarted.Close()
		mustCreate(client(t, restarted), "/writer", 0)
		time.Sleep(3 * time.Minute)
		if got := follow(t, restarted, hbase).last(t); got != want {
			t.Errorf("after a restart, got %+v; want %+v", got, want)
		}
		time.Sleep(4 * time.Minute)
		if got := exits.Names(restarted.notes); len(got) > 0 {
			t.Errorf("got the notes %v after their departure was forgotten; want none", got)
		}
	})
}
