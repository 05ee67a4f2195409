package conn_test

import (
	"testing"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/internal/zkserver/conn/conntest"
	"github.com/hquorum/hquorum/shim/znode"
)

func expectEvent(t *testing.T, c *conntest.Client, typ znode.EventType, p znode.Path) znode.Zxid {
	t.Helper()
	e, zxid := c.Event()
	if e.Type != typ || e.Path != p {
		t.Errorf("event %d of %s, want %d of %s", e.Type, e.Path, typ, p)
	}
	return zxid
}

// The reply of a client's own write comes behind the events that it causes, and
// another client's event carries the zxid of the write.
func TestEventsBeforeReplies(t *testing.T) {
	run(t, zkserver.Config{}, func(r *rig) {
		a, b := r.client(), r.client()
		for _, c := range []*conntest.Client{a, b} {
			if f := c.Call(proto.OpExists, proto.ExistsRequest{Path: "/w", Watch: true}.Append); f.Err != proto.NoNode {
				t.Fatalf("exists: %v", f.Err)
			}
			c.Must(proto.OpGetChildren, proto.GetChildrenRequest{Path: "/", Watch: true}.Append, &proto.GetChildrenResponse{})
		}
		a.Send(proto.OpCreate, create("/w", "", 0))
		for _, c := range []*conntest.Client{a, b} {
			expectEvent(t, c, znode.EventCreated, "/w")
			expectEvent(t, c, znode.EventChildrenChanged, "/")
		}
		made := a.Recv()
		if made.Xid < 0 {
			t.Fatalf("no reply: %+v", made)
		}
		// All are used up.
		set(a, "/w", "x")
		// getData and getChildren of nothing leave no watch.
		a.Call(proto.OpGetData, get("/n", true))
		a.Call(proto.OpGetChildren, proto.GetChildrenRequest{Path: "/n", Watch: true}.Append)
		mk(a, "/n")

		a.Must(proto.OpGetData, get("/w", true), &proto.GetDataResponse{})
		b.Must(proto.OpGetData, get("/w", true), &proto.GetDataResponse{})
		b.Must(proto.OpGetChildren, proto.GetChildrenRequest{Path: "/w", Watch: true}.Append, &proto.GetChildrenResponse{})
		a.Send(proto.OpSetData, proto.SetDataRequest{Path: "/w", Version: -1}.Append)
		expectEvent(t, a, znode.EventDataChanged, "/w")
		changed := a.Recv()
		if zxid := expectEvent(t, b, znode.EventDataChanged, "/w"); zxid != changed.Zxid {
			t.Errorf("event at %d of a change at %d", zxid, changed.Zxid)
		}
		del(a, "/w")
		expectEvent(t, b, znode.EventDeleted, "/w")
	})
}

func TestPersistentWatches(t *testing.T) {
	run(t, zkserver.Config{}, func(r *rig) {
		c, w := r.client(), r.client()
		add := func(p znode.Path, mode proto.AddWatchMode) {
			var answer proto.ErrorResponse
			w.Must(proto.OpAddWatch, proto.AddWatchRequest{Path: p, Mode: mode}.Append, &answer)
		}
		add("/p", proto.AddPersistent)
		add("/r", proto.AddPersistentRecursive)
		mk(c, "/p")
		expectEvent(t, w, znode.EventCreated, "/p")
		mk(c, "/p/x")
		expectEvent(t, w, znode.EventChildrenChanged, "/p")
		set(c, "/p/x", "")
		set(c, "/p", "")
		expectEvent(t, w, znode.EventDataChanged, "/p")
		mk(c, "/r")
		expectEvent(t, w, znode.EventCreated, "/r")
		mk(c, "/r/s")
		expectEvent(t, w, znode.EventCreated, "/r/s")
		mk(c, "/r/s/t")
		expectEvent(t, w, znode.EventCreated, "/r/s/t")
		for kind, want := range map[proto.WatcherType]proto.Code{
			proto.WatcherPersistentRecursive: proto.OK, proto.WatcherPersistent: proto.NoWatcher,
			proto.WatcherData: proto.NoWatcher, proto.WatcherChildren: proto.NoWatcher, proto.WatcherAny: proto.OK,
		} {
			if f := w.Call(proto.OpCheckWatches, proto.CheckWatchesRequest{Path: "/r", Type: kind}.Append); f.Err != want {
				t.Errorf("checkWatches of type %d: %v, want %v", kind, f.Err, want)
			}
		}
		w.Must(proto.OpRemoveWatches, proto.RemoveWatchesRequest{Path: "/r", Type: proto.WatcherPersistentRecursive}.Append, nil)
		del(c, "/r/s/t")
		del(c, "/p/x")
		expectEvent(t, w, znode.EventChildrenChanged, "/p")
	})
}

// What a client missed comes at once, before the reply and with zxid −1; the
// other watches are armed.
func TestSetWatches(t *testing.T) {
	run(t, zkserver.Config{}, func(r *rig) {
		c := r.client()
		for _, p := range []znode.Path{"/same", "/changed", "/gone", "/parent", "/quiet"} {
			mk(c, p)
		}
		seen := c.Call(proto.OpExists, proto.ExistsRequest{Path: "/"}.Append).Zxid
		set(c, "/changed", "x")
		del(c, "/gone")
		mk(c, "/parent/child")
		mk(c, "/born")

		w := r.client()
		request := proto.SetWatches2{
			SetWatches: proto.SetWatches{
				RelativeZxid: seen,
				Data:         []znode.Path{"/same", "/changed", "/gone"},
				Exist:        []znode.Path{"/born", "/unborn"},
				Child:        []znode.Path{"/parent", "/quiet", "/gone"},
			},
			Persistent:          []znode.Path{"/persistent"},
			PersistentRecursive: []znode.Path{"/recursive"},
		}
		w.Write(conntest.Request(proto.XidSetWatches, proto.OpSetWatches2, request.Append))
		for _, want := range []proto.WatcherEvent{
			{Type: znode.EventDataChanged, Path: "/changed"}, {Type: znode.EventDeleted, Path: "/gone"},
			{Type: znode.EventCreated, Path: "/born"},
			{Type: znode.EventChildrenChanged, Path: "/parent"}, {Type: znode.EventDeleted, Path: "/gone"},
		} {
			if zxid := expectEvent(t, w, want.Type, want.Path); zxid != -1 {
				t.Errorf("zxid %d of a missed event", zxid)
			}
		}
		if f := w.Recv(); f.Xid != proto.XidSetWatches || f.Err != proto.OK || len(f.Body) > 0 {
			t.Fatalf("reply %+v", f)
		}
		set(c, "/same", "")
		mk(c, "/unborn")
		mk(c, "/quiet/x")
		mk(c, "/persistent")
		mk(c, "/recursive")
		mk(c, "/recursive/x")
		expectEvent(t, w, znode.EventDataChanged, "/same")
		expectEvent(t, w, znode.EventCreated, "/unborn")
		expectEvent(t, w, znode.EventChildrenChanged, "/quiet")
		expectEvent(t, w, znode.EventCreated, "/persistent")
		expectEvent(t, w, znode.EventCreated, "/recursive")
		expectEvent(t, w, znode.EventCreated, "/recursive/x")
	})
}

// CVE-2024-23944: watches that stay tell paths of znodes that the watcher may not
// read. Here permission is asked at each event, by the ACL of the moment, of clients
// of any server, and of those that set their watches again.
func TestEventsAskForPermission(t *testing.T) {
	run(t, zkserver.Config{}, func(r *rig) {
		c, near := r.client(), r.client()
		second := r.start(zkserver.Config{})
		defer second.Close()
		meet := func(again proto.ConnectRequest) *conntest.Client {
			nc, err := second.Dial(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			w := conntest.New(r, nc)
			if s, ok := w.Handshake(again); !ok || s.SessionID == 0 {
				t.Fatalf("no session: %+v", s)
			}
			return w
		}
		far := meet(proto.ConnectRequest{Timeout: 60000, Password: make([]byte, 16)})
		for _, w := range []*conntest.Client{near, far} {
			w.Must(proto.OpAddWatch, proto.AddWatchRequest{Path: "/", Mode: proto.AddPersistentRecursive}.Append, &proto.ErrorResponse{})
			w.Must(proto.OpAddWatch, proto.AddWatchRequest{Path: "/secret", Mode: proto.AddPersistent}.Append, &proto.ErrorResponse{})
		}
		c.Must(proto.OpAuth, digest("u:p"), nil)
		owner := znode.ACL{Perms: znode.All, ID: znode.ID{Scheme: "auth"}}
		mine, ours := []znode.ACL{owner}, []znode.ACL{owner, {Perms: znode.Read, ID: znode.Anyone}}
		writable := []znode.ACL{owner, {Perms: znode.All &^ znode.Read, ID: znode.Anyone}}
		hide := func(acl []znode.ACL) {
			c.Must(proto.OpSetACL, proto.SetACLRequest{Path: "/secret", ACL: acl, Version: -1}.Append, &proto.StatResponse{})
		}
		var zxid znode.Zxid
		told := func(typ znode.EventType, p znode.Path) {
			t.Helper()
			for _, w := range []*conntest.Client{near, far} {
				zxid = expectEvent(t, w, typ, p)
			}
		}
		// What is between two events that must come is not told.
		round := func(end znode.Path) {
			t.Helper()
			hide(mine)
			set(c, "/secret", "1")
			c.Must(proto.OpCreate, proto.CreateRequest{Path: "/secret/below", ACL: mine}.Append, &proto.CreateResponse{})
			del(c, "/secret/below")
			hide(writable)
			set(c, "/secret", "2")
			hide(ours)
			set(c, "/secret", "3")
			told(znode.EventDataChanged, "/secret")
			hide(mine)
			del(c, "/secret")
			mk(c, end)
			told(znode.EventCreated, end)
			c.Must(proto.OpCreate, proto.CreateRequest{Path: "/secret", ACL: mine}.Append, &proto.CreateResponse{})
		}
		c.Must(proto.OpCreate, proto.CreateRequest{Path: "/secret", ACL: mine}.Append, &proto.CreateResponse{})
		round("/first")
		// far was away, and says what it watches.
		session := far.Session
		far.Close()
		set(c, "/secret", "while it is away")
		far = meet(proto.ConnectRequest{Timeout: 60000, SessionID: session.SessionID, Password: session.Password, LastZxidSeen: zxid})
		far.Write(conntest.Request(proto.XidSetWatches, proto.OpSetWatches2, proto.SetWatches2{
			SetWatches: proto.SetWatches{RelativeZxid: zxid, Data: []znode.Path{}, Exist: []znode.Path{}, Child: []znode.Path{}},
			Persistent: []znode.Path{"/secret"}, PersistentRecursive: []znode.Path{"/"},
		}.Append))
		if f := far.Recv(); f.Xid != proto.XidSetWatches || f.Err != proto.OK {
			t.Fatalf("setWatches2: %+v", f)
		}
		round("/second")
	})
}
