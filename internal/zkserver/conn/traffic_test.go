package conn_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/znode"
)

func TestMisses(t *testing.T) {
	sought := func(p znode.Path) bool { return strings.HasSuffix(string(p), "/hbaseid") }
	run(t, zkserver.Config{CountsAsMissing: sought}, func(r *rig) {
		c := r.client()
		mk(c, "/hbase")
		mk(c, "/hbase/hbaseid")
		c.Must(proto.OpGetData, get("/hbase/hbaseid", false), &proto.GetDataResponse{})
		for _, p := range []znode.Path{"/x/hbaseid", "/x/other", znode.Path("/" + strings.Repeat("x", 2000) + "/hbaseid"), "/y/hbaseid"} {
			if f := c.Call(proto.OpGetData, get(p, false)); f.Err != proto.NoNode {
				t.Fatalf("%s: %v", p, f.Err)
			}
			time.Sleep(time.Second)
		}
		c.Call(proto.OpExists, proto.ExistsRequest{Path: "/y/hbaseid", Watch: true}.Append)
		c.Call(proto.OpGetChildren, proto.GetChildrenRequest{Path: "/y/hbaseid"}.Append)
		c.Call(proto.OpGetChildren2, proto.GetChildrenRequest{Path: "/y/hbaseid"}.Append)
		got := r.server.Traffic().Misses
		if len(got) != 2 {
			t.Fatalf("%+v", got)
		}
		if m := got[0]; m.Path != "/y/hbaseid" || m.Count != 4 || m.Address != "127.0.0.1" || !m.Last.Equal(time.Now()) {
			t.Errorf("%+v", m)
		}
		if m := got[1]; m.Path != "/x/hbaseid" || m.Count != 1 || time.Since(m.Last) != 4*time.Second {
			t.Errorf("%+v", m)
		}
		// The latest are kept.
		for i := range 300 {
			c.Call(proto.OpExists, proto.ExistsRequest{Path: znode.Path(fmt.Sprintf("/c%d/hbaseid", i))}.Append)
			time.Sleep(time.Millisecond)
		}
		got = r.server.Traffic().Misses
		if len(got) != 256 || got[0].Path != "/c299/hbaseid" || got[255].Path != "/c44/hbaseid" {
			t.Errorf("%d misses, from %s to %s", len(got), got[0].Path, got[len(got)-1].Path)
		}
	})
}

func TestRefusedResumes(t *testing.T) {
	run(t, zkserver.Config{}, func(r *rig) {
		c := r.client()
		s := c.Session
		c.Close()
		time.Sleep(2 * time.Minute)
		for range 2 {
			again := r.dial()
			again.Handshake(proto.ConnectRequest{Timeout: s.Timeout, SessionID: s.SessionID, Password: s.Password})
			time.Sleep(time.Second)
		}
		got := r.server.Traffic().Refused
		if len(got) != 1 || got[0].Session != s.SessionID || got[0].Count != 2 || got[0].Address != "in-process" || time.Since(got[0].Last) != time.Second {
			t.Errorf("%+v", got)
		}
	})
}

func TestOpenings(t *testing.T) {
	run(t, zkserver.Config{}, func(r *rig) {
		count := func() int {
			o := r.server.Traffic().Openings
			switch {
			case len(o) == 0:
				return 0
			case len(o) > 1 || o[0].Address != "127.0.0.1":
				t.Errorf("%+v", o)
			}
			return o[0].Count
		}
		for _, step := range []struct {
			after time.Duration
			open  int
			want  int
		}{
			{0, 3, 3}, {30 * time.Second, 2, 5}, {29 * time.Second, 0, 5}, {time.Second, 0, 2}, {time.Second, 1, 3},
			{28 * time.Second, 0, 3}, {time.Second, 0, 1}, {time.Hour, 0, 0}, {0, 1, 1},
		} {
			time.Sleep(step.after)
			for range step.open {
				r.client().Close()
			}
			if got := count(); got != step.want {
				t.Errorf("%v later, with %d more: %d, want %d", step.after, step.open, got, step.want)
			}
		}
	})
}
