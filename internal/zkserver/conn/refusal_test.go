package conn_test

import (
	"bytes"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/internal/zkserver/conn/conntest"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// warnings is a log of warnings that is safe for concurrent use.
type warnings struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (w *warnings) Write(b []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.text.Write(b)
}

func (w *warnings) String() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.text.String()
}

// A server that cannot catch up, as in an election, does not know that the client is from another history.
func TestNoAdviceToRestoreInAnElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log, electing := &warnings{}, atomic.Bool{}
		st := memstore.NewServer(memstore.Options{}).Open("/hquorum/", func(c memstore.Call) memstore.Fault {
			if c.Method == memstore.Sync && electing.Load() {
				return memstore.Fault{Outcome: memstore.Unavailable}
			}
			return memstore.Fault{}
		})
		server, err := zkserver.New(t.Context(), zkserver.Config{Log: zerolog.New(log).Level(zerolog.WarnLevel)}, st)
		if err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		electing.Store(true)
		ahead := proto.ConnectRequest{Timeout: 10000, Password: make([]byte, 16), LastZxidSeen: server.Zxid() + 1}
		_, served := (&rig{T: t, server: server}).dial().Handshake(ahead)
		time.Sleep(5 * time.Second)
		if served || strings.Contains(log.String(), "--restored") {
			t.Errorf("got a session: %t, and the log %s; want neither a session nor that advice", served, log)
		}
	})
}

// TestRefusalsAreLoggedWithARemedy checks that the log names the problem, the limit and the remedy for each refusal.
func TestRefusalsAreLoggedWithARemedy(t *testing.T) {
	multi := func(n int) func([]byte) []byte {
		var r proto.MultiRequest
		for range n {
			r.Ops = append(r.Ops, proto.MultiOp{Type: proto.OpCreate, Request: proto.CreateRequest{
				Path: "/n-", Data: make([]byte, 1000), ACL: znode.OpenACL, Mode: znode.ModePersistentSequential,
			}})
		}
		return r.Append
	}
	future := proto.ConnectRequest{Timeout: 10000, Password: make([]byte, 16), LastZxidSeen: 0x500000000000abc}
	for name, test := range map[string]struct {
		ask  func(r *rig)
		want []string
	}{
		"a long request": {func(r *rig) { r.client().Write(conntest.Length(1234567)) }, []string{"1234567 bytes", "at most 1048575", "--jute-maxbuffer"}},
		"a later zxid":   {func(r *rig) { r.dial().Handshake(future) }, []string{"0x500000000000abc", "this server is at 0x", "--restored"}},
		"a browser":      {func(r *rig) { r.dial().Write([]byte("GET / HTTP/1.1\r\n\r\n")) }, []string{`GET / HT`, "not ZooKeeper's protocol"}},
		"nonsense":       {func(r *rig) { r.dial().Write(conntest.Length(0xfffffff0)) }, []string{"not ZooKeeper's protocol"}},
		"a large transaction": {func(r *rig) {
			if f := r.client().Call(proto.OpMulti, multi(50)); f.Err != proto.BadArguments {
				r.Errorf("%v", f.Err)
			}
		}, []string{"more than etcd accepts at once", "max-request-bytes"}},
		"an unknown request": {func(r *rig) { r.client().Call(999, nil) }, []string{"no request of this type: 999"}},
		"reconfig":           {func(r *rig) { r.client().Call(proto.OpReconfig, nil) }, []string{"hquorum member"}},
		"an unknown scheme": {func(r *rig) {
			r.client().Call(proto.OpAuth, proto.AuthPacket{Scheme: "x", Auth: []byte("y")}.Append)
		}, []string{"unknown scheme", "--jaas-conf"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				log := &warnings{}
				limits := store.Limits{Ops: 40, Compares: 40, Bytes: 40_000}
				r := &rig{T: t, store: memstore.NewServer(memstore.Options{Limits: limits})}
				r.server = r.start(zkserver.Config{Log: zerolog.New(log).Level(zerolog.WarnLevel)})
				defer r.server.Close()
				test.ask(r)
				time.Sleep(5 * time.Second)
				for _, want := range append(test.want, `"hint":`) {
					if !strings.Contains(log.String(), want) {
						t.Errorf("the log lacks %q: %s", want, log.String())
					}
				}
			})
		})
	}
}
