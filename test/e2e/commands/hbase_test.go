package commands

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/rogpeppe/go-internal/testscript"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
	"github.com/hquorum/hquorum/internal/testkit/poll"
)

// clients are the processes that a script plays: a session each, by name.
type clients map[string]*zk.Conn

// playing is where a script keeps its clients.
const playing = "clients"

type silent struct{}

func (silent) Printf(string, ...any) {}

// of gives the session of a name with the server at a port, a new one if needed.
func (c clients) of(ts *testscript.TestScript, port, name string) *zk.Conn {
	if conn, ok := c[name]; ok {
		return conn
	}
	conn, events, err := zk.Connect([]string{"127.0.0.1:" + port}, 30*time.Second, zk.WithLogger(silent{}))
	ts.Check(err)
	ts.Defer(conn.Close)
	for e := range events {
		if e.State == zk.StateHasSession {
			break
		}
	}
	c[name] = conn
	return conn
}

// The servers of the cluster that `hbase PORT up` makes.
const (
	master       = "m1.example,16000,1772359200001"
	backup       = "m2.example,16000,1772359200002"
	regionServer = "rs1.example,16020,1772359200003"
	other        = "rs2.example,16020,1772359200004"
)

// hbase PORT up | lookups answer|refused|silent | stop NAME | create [-e] PATH TEXT… | delete PATH plays an HBase:
// up makes the znodes of a small one, held by the sessions m1, m2, rs1 and rs2; stop
// ends one of these as a server that is stopped does. ! before delete says that it is
// refused.
func hbase(ts *testscript.TestScript, neg bool, args []string) {
	port, what, args := args[0], args[1], args[2:]
	all := ts.Value(playing).(clients)
	tool := all.of(ts, port, "tool")
	switch what {
	case "up":
		up(ts, all, port)
	case "stop":
		conn := all.of(ts, port, args[0])
		delete(all, args[0])
		for conn.State() != zk.StateHasSession { // the server may have been restarted
			time.Sleep(10 * time.Millisecond)
		}
		conn.Close()
	case "create":
		flags := int32(0)
		if args[0] == "-e" {
			flags, args = zk.FlagEphemeral, args[1:]
		}
		makeZnode(ts, tool, args[0], []byte(strings.Join(args[1:], " ")), flags)
	case "lookups":
		lookups(ts, all.of(ts, port, "m1"), all.of(ts, port, "rs1"), args[0])
	case "delete":
		if err := tool.Delete(args[0], -1); (err != nil) != neg {
			ts.Fatalf("delete %s: %v", args[0], err)
		}
	default:
		ts.Fatalf("hbase %s?", what)
	}
}

// scripted is a script as fakehbase wants it.
type scripted struct{ *testscript.TestScript }

func (s scripted) Helper()           {}
func (s scripted) Cleanup(f func())  { s.Defer(f) }
func (s scripted) Error(args ...any) { s.Logf("%s", fmt.Sprint(args...)) }
func (s scripted) Fatal(args ...any) { s.Fatalf("%s", fmt.Sprint(args...)) }

// lookups gives the cluster servers that answer look-ups, or are refused, or silent:
// the one with hbase:meta, which is up, and the master.
func lookups(ts *testscript.TestScript, m1, rs1 *zk.Conn, how string) {
	var meta, active payload.ServerName
	switch t := (scripted{ts}); how {
	case "answer":
		h := fakehbase.Start(t)
		one, err := payload.ParseServerName(regionServer)
		ts.Check(err)
		h.Stock(one, payload.ServerName{Host: "rs9.example", Port: 16020, StartCode: 9})
		meta, active = h.Meta, h.Master
	default:
		meta = fakehbase.Listener(t, how == "refused")
		active = meta
	}
	info := payload.RegionServerInfo{Version: &payload.VersionInfo{Version: "2.4.18"}}
	makeZnode(ts, rs1, "/hbase/rs/"+meta.String(), payload.Encode("regionserver:1", info), zk.FlagEphemeral)
	for path, m := range map[string]payload.Encodable{
		"/hbase/meta-region-server": payload.MetaRegionServer{Server: meta, State: payload.RegionOpen},
		"/hbase/master":             payload.Master{Server: active},
	} {
		_, err := m1.Set(path, payload.Encode("master:16000", m), -1)
		ts.Check(err)
	}
}

// mute PORT takes connections and says nothing.
func mute(ts *testscript.TestScript, _ bool, args []string) {
	l, err := net.Listen("tcp", "127.0.0.1:"+args[0])
	ts.Check(err)
	ts.Defer(func() { _ = l.Close() }) // with all that it took
}

func up(ts *testscript.TestScript, all clients, port string) {
	server := func(name string) payload.ServerName {
		s, err := payload.ParseServerName(name)
		ts.Check(err)
		return s
	}
	write := func(who, at string, m payload.Encodable, flags int32) {
		makeZnode(ts, all.of(ts, port, who), "/hbase/"+at, payload.Encode("master:16000", m), flags)
	}
	info := payload.RegionServerInfo{InfoPort: 16030, Version: &payload.VersionInfo{Version: "2.4.18"}}
	write("m1", "hbaseid", payload.ClusterID{ID: "40d1566f-8146-492e-9d35-ae9319a777b0"}, 0)
	write("m1", "running", payload.ClusterUp{StartDate: "Sun Mar 01 11:00:00 UTC 2026"}, 0)
	write("m1", "master", payload.Master{Server: server(master), InfoPort: 16010}, zk.FlagEphemeral)
	write("m2", "backup-masters/"+backup, payload.Master{Server: server(backup), InfoPort: 16010}, zk.FlagEphemeral)
	write("rs1", "rs/"+regionServer, info, zk.FlagEphemeral)
	write("rs2", "rs/"+other, info, zk.FlagEphemeral)
	write("m1", "meta-region-server", payload.MetaRegionServer{Server: server(regionServer),
		State: payload.RegionOpen}, 0)
	write("m1", "table/orders", payload.Table{State: payload.TableEnabled}, 0)
	write("m1", "namespace/default", payload.Namespace{Name: "default"}, 0)
	write("m1", "balancer", znodes.Switch{On: false}, 0)
	write("m1", "replication/peers/1/peer-state", znodes.ReplicationState{State: payload.PeerEnabled}, 0)
	_, err := all["m1"].Set("/hbase/replication/peers/1", []byte("other:2181:/hbase"), -1)
	ts.Check(err)
	makeZnode(ts, all["m1"], "/hbase/replication/rs/"+regionServer+"/gone/"+strings.ReplaceAll(regionServer, ",",
		"%2C")+".1772359300000", nil, 0)
	makeZnode(ts, all["m1"], "/hbase/online-snapshot/acquired", nil, 0)
}

// makeZnode makes a znode, and its parents where they are not there.
func makeZnode(ts *testscript.TestScript, conn *zk.Conn, at string, data []byte, flags int32) {
	if data == nil {
		data = []byte{}
	}
	_, err := conn.Create(at, data, flags, zk.WorldACL(zk.PermAll))
	if errors.Is(err, zk.ErrNoNode) {
		makeZnode(ts, conn, path.Dir(at), nil, 0)
		_, err = conn.Create(at, data, flags, zk.WorldACL(zk.PermAll))
	}
	if errors.Is(err, zk.ErrNodeExists) && flags == 0 {
		return
	}
	if err != nil {
		ts.Fatalf("create %s: %v", at, err)
	}
}

// until TEXT COMMAND… runs a command until its output has the text.
func until(ts *testscript.TestScript, _ bool, args []string) {
	what := fmt.Sprintf("%q to say %q", args[1:], args[0])
	ts.Check(poll.For(context.Background(), 30*time.Second, what, func(context.Context) error {
		err := ts.Exec(args[1], args[2:]...)
		if strings.Contains(ts.ReadFile("stdout"), args[0]) {
			return nil
		}
		return cmp.Or(err, poll.ErrNotYet)
	}))
}

// json PATH WANT checks a value in the JSON of the last stdout: names and indices with
// dots between them, len for the length of a list.
func inJSON(ts *testscript.TestScript, neg bool, args []string) {
	var v any
	if err := json.Unmarshal([]byte(ts.ReadFile("stdout")), &v); err != nil {
		ts.Fatalf("stdout is no JSON: %v", err)
	}
	for _, step := range strings.Split(args[0], ".") {
		switch at := v.(type) {
		case map[string]any:
			v = at[step]
		case []any:
			n, err := strconv.Atoi(step)
			switch {
			case step == "len":
				v = len(at)
			case err != nil || n >= len(at):
				ts.Fatalf("%s: no %s in a list of %d", args[0], step, len(at))
			default:
				v = at[n]
			}
		default:
			ts.Fatalf("%s: no %s in %v", args[0], step, v)
		}
	}
	if got := fmt.Sprint(v); (got == args[1]) == neg {
		ts.Fatalf("%s is %q (want %q: %v)", args[0], got, args[1], !neg)
	}
}

// get URL TEXT checks that an answer has the text.
func get(ts *testscript.TestScript, neg bool, args []string) {
	answer, err := http.Get(args[0])
	ts.Check(err)
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	ts.Check(err)
	if strings.Contains(string(body), args[1]) == neg {
		ts.Fatalf("%s answered %s %q (with %q: %v)", args[0], answer.Status, body, args[1], !neg)
	}
}
