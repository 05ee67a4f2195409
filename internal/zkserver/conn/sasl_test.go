package conn_test

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/internal/zkserver/conn/conntest"
	"github.com/hquorum/hquorum/sasl"
	"github.com/hquorum/hquorum/shim/znode"
)

// askedTwice is an exchange of two steps: anything, then the name.
type askedTwice struct{ steps int }

func (e *askedTwice) Step(token []byte) (sasl.Progress, error) {
	e.steps++
	switch {
	case string(token) == "wrong":
		return sasl.Progress{}, errors.New("wrong")
	case e.steps == 1:
		return sasl.Progress{Answer: []byte("who?")}, nil
	}
	return sasl.Progress{Done: true, ID: string(token)}, nil
}

func token(s string) func([]byte) []byte { return proto.GetSASLRequest{Token: []byte(s)}.Append }

// offered makes a Config with the exchange above.
func offered(c zkserver.Config) zkserver.Config {
	c.SASL, c.SASLSupers = func() sasl.Exchange { return &askedTwice{} }, []string{"root"}
	return c
}

func prove(t *testing.T, c *conntest.Client, name string) {
	t.Helper()
	var answer proto.SetSASLResponse
	c.Must(proto.OpSASL, token(""), &answer)
	if string(answer.Token) != "who?" {
		t.Fatalf("the answer is %q", answer.Token)
	}
	if f := c.Call(proto.OpSASL, token(name)); f.Err != proto.OK || f.Zxid != 0 || string(f.Body) != "\xff\xff\xff\xff" {
		t.Fatalf("the end: %+v", f)
	}
}

func TestSASL(t *testing.T) {
	run(t, offered(zkserver.Config{}), func(r *rig) {
		ann, bob, root := r.client(), r.client(), r.client()
		prove(r.T, ann, "ann")
		prove(r.T, root, "root")
		var made proto.CreateResponse
		ann.Must(proto.OpCreate, proto.CreateRequest{Path: "/s", ACL: []znode.ACL{{Perms: znode.All, ID: znode.ID{Scheme: "auth"}}}}.Append, &made)
		for c, want := range map[*conntest.Client]proto.Code{ann: proto.OK, bob: proto.NoAuth, root: proto.OK} {
			if f := c.Call(proto.OpGetData, get("/s", false)); f.Err != want {
				t.Errorf("%v, want %v", f.Err, want)
			}
		}
		var who proto.WhoAmIResponse
		ann.Must(proto.OpWhoAmI, nil, &who)
		if !slices.Contains(who.Clients, znode.ID{Scheme: "sasl", ID: "ann"}) {
			t.Errorf("whoami %v", who.Clients)
		}
		// What fails ends the connection; null is malformed.
		if f := bob.Call(proto.OpSASL, token("wrong")); f.Err != proto.AuthFailed || f.Zxid != 0 || string(f.Body) != "\xff\xff\xff\xff" {
			t.Errorf("%+v", f)
		}
		bob.Closed()
		eve := r.client()
		eve.Send(proto.OpSASL, proto.GetSASLRequest{}.Append)
		eve.Closed()
	})
}

func TestSASLWhereThereIsNone(t *testing.T) {
	run(t, zkserver.Config{}, func(r *rig) {
		c := r.client()
		for range 2 {
			if f := c.Call(proto.OpSASL, token("x")); f.Err != proto.OK || string(f.Body) != "\xff\xff\xff\xff" {
				t.Errorf("%+v", f)
			}
		}
		mk(c, "/a")
	})
}

// TestEndlessSASL: a client that goes on sending tokens where there is no SASL, as kazoo
// does, ends with its session, and is logged once.
func TestEndlessSASL(t *testing.T) {
	var log bytes.Buffer
	run(t, zkserver.Config{Log: zerolog.New(&log).Level(zerolog.WarnLevel)}, func(r *rig) {
		c := r.dial()
		c.Open(10 * time.Second)
		for range 9 {
			c.Call(proto.OpSASL, token(""))
			time.Sleep(time.Second)
		}
		c.Call(proto.OpExists, proto.ExistsRequest{Path: "/"}.Append)
		for range 9 {
			c.Call(proto.OpSASL, token(""))
			time.Sleep(time.Second)
		}
		c.Call(proto.OpSASL, token(""))
		time.Sleep(time.Second)
		c.Closed()
		if n := strings.Count(log.String(), "which is not configured"); n != 1 {
			t.Errorf("it is logged %d times: %s", n, log.String())
		}
	})
}

func TestFailedSASL(t *testing.T) {
	for name, test := range map[string]struct {
		cfg  zkserver.Config
		code proto.Code
		end  bool
	}{
		"refused": {zkserver.Config{}, proto.AuthFailed, true},
		"allowed": {zkserver.Config{AllowFailedSASL: true}, proto.OK, false},
		"allowed, but wanted": {
			zkserver.Config{AllowFailedSASL: true, RequireAuth: []string{"sasl"}},
			proto.SessionClosedRequireSASLAuth, true,
		},
		"another one is wanted": {zkserver.Config{RequireAuth: []string{"ip", "digest"}}, proto.AuthFailed, true},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, offered(test.cfg), func(r *rig) {
				c := r.client()
				if f := c.Call(proto.OpSASL, token("wrong")); f.Err != test.code || string(f.Body) != "\xff\xff\xff\xff" {
					t.Errorf("%+v", f)
				}
				if test.end {
					c.Closed()
				} else {
					mk(c, "/a")
				}
			})
		})
	}
}

// TestRequiredSchemes: who has no identity of them may ask for nothing; a client in
// this process may.
func TestRequiredSchemes(t *testing.T) {
	addr := listen(t, offered(zkserver.Config{RequireAuth: []string{"digest", "sasl"}}))
	join := func() *conntest.Client {
		c := conntest.New(t, connect(t, addr))
		c.Open(time.Minute)
		return c
	}
	for name, admit := range map[string]func(c *conntest.Client){
		"sasl":   func(c *conntest.Client) { prove(t, c, "ann") },
		"digest": func(c *conntest.Client) { c.Must(proto.OpAuth, digest("u:p"), nil) },
	} {
		c := join()
		admit(c)
		mk(c, znode.Path("/"+name))
		c.Must(proto.OpGetData, get(znode.Path("/"+name), false), &proto.GetDataResponse{})
		c.Close()
	}
	for op, body := range map[proto.OpCode]func([]byte) []byte{
		proto.OpGetData: get("/digest", false), proto.OpCreate: create("/x", "", 0), proto.OpSync: proto.SyncRequest{Path: "/"}.Append,
		proto.OpCloseSession: nil, proto.OpWhoAmI: nil, proto.OpMulti: proto.MultiRequest{}.Append, 99: nil,
	} {
		c := join()
		if f := c.Call(op, body); f.Err != proto.SessionClosedRequireSASLAuth || f.Zxid != 0 || len(f.Body) > 0 {
			t.Errorf("%v: %+v", op, f)
		}
		c.Closed()
	}
}
