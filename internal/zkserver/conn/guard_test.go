package conn_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/internal/zkserver/conn"
	"github.com/hquorum/hquorum/internal/zkserver/conn/conntest"
	"github.com/hquorum/hquorum/shim/znode"
)

// asked keeps what a guard was asked, and refuses what refuse says.
type asked struct {
	log    []string
	refuse func(g conn.Guarded) error
}

func (a *asked) guard(g conn.Guarded) error {
	line := fmt.Sprintf("%s %s %q", g.Op, g.Path, g.Data)
	if g.Ephemeral {
		line += " ephemeral"
	}
	if g.Node != nil {
		line += fmt.Sprintf(" was %q", g.Node.Data)
	}
	a.log = append(a.log, line)
	if a.refuse != nil {
		return a.refuse(g)
	}
	return nil
}

func TestGuardIsAskedOfWrites(t *testing.T) {
	var a asked
	run(t, zkserver.Config{Guard: a.guard}, func(r *rig) {
		c := r.client()
		mk(c, "/a")
		set(c, "/a", "x")
		c.Must(proto.OpCreate, create("/a/e", "", znode.ModeEphemeral), &proto.CreateResponse{})
		c.Must(proto.OpCreate, create("/a/s-", "", znode.ModeEphemeralSequential), &proto.CreateResponse{})
		c.Must(proto.OpCreateContainer, create("/c", "", znode.ModeContainer), &proto.Create2Response{})
		c.Must(proto.OpSetACL, proto.SetACLRequest{Path: "/a", ACL: znode.OpenACL, Version: -1}.Append, &proto.StatResponse{})
		del(c, "/c")
		del(c, "/a/e")
		c.Must(proto.OpMulti, proto.MultiRequest{Ops: []proto.MultiOp{
			{Type: proto.OpCheck, Request: proto.CheckVersionRequest{Path: "/a", Version: -1}},
			{Type: proto.OpSetData, Request: proto.SetDataRequest{Path: "/a", Data: []byte("y"), Version: -1}},
			{Type: proto.OpCreate, Request: proto.CreateRequest{Path: "/b", ACL: znode.OpenACL}},
		}}.Append, &proto.MultiResponse{})
		want := []string{
			`create /a "/a"`, `set /a "x" was "/a"`, `create /a/e "" ephemeral`, `create /a/s-0000000000 "" ephemeral`,
			`create /c ""`, `delete /c "" was ""`, `delete /a/e "" was ""`, `set /a "y" was "x"`, `create /b ""`,
		}
		if !slices.Equal(a.log, want) {
			t.Errorf("asked %q, want %q", a.log, want)
		}
	})
}

func TestGuardRefuses(t *testing.T) {
	var a asked
	a.refuse = func(g conn.Guarded) error {
		switch g.Path {
		case "/no":
			return errors.New("no")
		case "/bad":
			return fmt.Errorf("bad: %w", conn.ErrMalformed)
		}
		return nil
	}
	run(t, zkserver.Config{Guard: a.guard, SuperDigest: "super:eXJov8znpQ4dl1Mi6FnyKh1mSgw="}, func(r *rig) {
		c := r.client()
		before := mk(c, "/a")
		f := c.Call(proto.OpCreate, create("/no", "", 0))
		if f.Err != proto.NoAuth || f.Zxid < before.Mzxid || len(f.Body) > 0 {
			t.Errorf("%+v", f)
		}
		if f := c.Call(proto.OpSetData, proto.SetDataRequest{Path: "/bad", Version: -1}.Append); f.Err != proto.BadArguments {
			t.Errorf("%+v", f)
		}
		op := func(p znode.Path) proto.MultiOp {
			return proto.MultiOp{Type: proto.OpCreate, Request: proto.CreateRequest{Path: p, ACL: znode.OpenACL}}
		}
		var got proto.MultiResponse
		c.Must(proto.OpMulti, proto.MultiRequest{Ops: []proto.MultiOp{op("/b"), op("/no"), op("/c"), op("/bad")}}.Append, &got)
		want := []proto.Code{proto.OK, proto.NoAuth, proto.RuntimeInconsistency, proto.RuntimeInconsistency}
		for i, r := range got.Results {
			if r.Type != proto.OpError || r.Err != want[i] {
				t.Errorf("element %d: %+v", i, r)
			}
		}
		if len(got.Results) != len(want) {
			t.Errorf("%d elements", len(got.Results))
		}
		if f := c.Call(proto.OpExists, proto.ExistsRequest{Path: "/b"}.Append); f.Err != proto.NoNode {
			t.Errorf("/b: %v", f.Err)
		}
		c.Must(proto.OpAuth, digest("super:x"), nil)
		mk(c, "/no")
	})
}

// A refusal is answered behind the writes before it, and a write that they allow
// is not refused.
func TestGuardSeesTheSessionsWrites(t *testing.T) {
	var a asked
	a.refuse = func(g conn.Guarded) error {
		if g.Path == "/late" && len(g.OwnEphemerals()) == 0 || g.Path == "/never" {
			return errors.New("no")
		}
		return nil
	}
	run(t, zkserver.Config{Guard: a.guard}, func(r *rig) {
		c := r.client()
		first := c.Send(proto.OpCreate, create("/mine", "", znode.ModeEphemeral))
		late := c.Send(proto.OpCreate, create("/late", "", 0))
		never := c.Send(proto.OpCreate, create("/never", "", 0))
		last := c.Send(proto.OpExists, proto.ExistsRequest{Path: "/late"}.Append)
		for _, want := range []struct {
			xid  proto.Xid
			code proto.Code
		}{{first, proto.OK}, {late, proto.OK}, {never, proto.NoAuth}, {last, proto.OK}} {
			if f := c.Recv(); f.Xid != want.xid || f.Err != want.code {
				t.Errorf("reply %+v, want %+v", f, want)
			}
		}
	})
}

func TestGuardKnowsTheOwner(t *testing.T) {
	var seen conn.Guarded
	a := asked{refuse: func(g conn.Guarded) error {
		seen = g
		return nil
	}}
	run(t, zkserver.Config{Guard: a.guard}, func(r *rig) {
		expect := func(lives, connected bool) {
			t.Helper()
			if seen.OwnerLives != lives || seen.OwnerConnected != connected {
				t.Errorf("lives %v, connected %v", seen.OwnerLives, seen.OwnerConnected)
			}
		}
		hand := r.client()
		mk(hand, "/p")
		set(hand, "/p", "")
		expect(false, false)

		owner := r.client()
		owner.Must(proto.OpCreate, create("/e", "", znode.ModeEphemeral), &proto.CreateResponse{})
		set(hand, "/e", "")
		expect(true, true)
		if seen.Session != hand.Session.SessionID || seen.Address != "in-process" {
			t.Errorf("asked by 0x%x from %q", int64(seen.Session), seen.Address)
		}
		owner.Close()
		synctest.Wait()
		set(hand, "/e", "")
		expect(true, false)

		// Another server's session counts as connected.
		other := r.start(zkserver.Config{})
		nc, err := other.Dial(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		c := conntest.New(t, nc)
		c.Open(time.Minute)
		c.Must(proto.OpCreate, create("/f", "", znode.ModeEphemeral), &proto.CreateResponse{})
		c.Close()
		hand.Must(proto.OpSync, proto.SyncRequest{Path: "/"}.Append, &proto.SyncResponse{})
		set(hand, "/f", "")
		expect(true, true)
		if err := other.Close(); err != nil {
			t.Error(err)
		}
	})
}
