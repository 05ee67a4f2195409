package shimsource

import (
	"bytes"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/guard"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/internal/zkserver/conn/conntest"
	"github.com/hquorum/hquorum/shim/znode"
)

// superDigest is that of super:x.
const superDigest = "super:eXJov8znpQ4dl1Mi6FnyKh1mSgw="

// guarded is a server with the guard, that logs to the result's second.
func guarded(t *testing.T, st *memstore.Store, more ...func(*zkserver.Config)) (*zkserver.Server, *journal) {
	t.Helper()
	policy, err := guard.New()
	if err != nil {
		t.Fatal(err)
	}
	log := &journal{}
	cfg := zkserver.Config{Guard: Guard(policy), SuperDigest: superDigest, Log: zerolog.New(log)}
	for _, set := range more {
		set(&cfg)
	}
	server, err := zkserver.New(t.Context(), cfg, st)
	if err != nil {
		t.Fatal(err)
	}
	return server, log
}

// journal keeps what is logged.
type journal struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (j *journal) Write(b []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.text.Write(b)
}

func (j *journal) String() string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.text.String()
}

func masterData(host string, start int64) []byte {
	return payload.Encode("master:16000", payload.Master{Server: payload.ServerName{Host: host, Port: 16000, StartCode: start}})
}

func ephemeral(t *testing.T, c *zk.Conn, path string, data []byte) {
	t.Helper()
	if _, err := c.Create(path, data, zk.FlagEphemeral, zk.WorldACL(zk.PermAll)); err != nil {
		t.Fatalf("create %s: %v", path, err)
	}
}

func expectError(t *testing.T, what string, got, want error) {
	t.Helper()
	if !errors.Is(got, want) || want == nil && got != nil {
		t.Errorf("%s: %v, want %v", what, got, want)
	}
}

var serverData = payload.Encode("regionserver:16020", payload.RegionServerInfo{InfoPort: 16030})

const regionServer = "/hbase/rs/r1,16020,1700000000000"

// regionServerOf is the raw connection of a region server whose session lives on
// when it closes.
func regionServerOf(t *testing.T, server *zkserver.Server) *conntest.Client {
	t.Helper()
	nc, err := server.Dial(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	c := conntest.New(t, nc)
	c.Open(time.Minute)
	c.Must(proto.OpSync, proto.SyncRequest{Path: "/"}.Append, &proto.SyncResponse{})
	request := proto.CreateRequest{Path: regionServer, Data: serverData, ACL: znode.OpenACL, Mode: znode.ModeEphemeral}
	c.Must(proto.OpCreate, request.Append, &proto.CreateResponse{})
	return c
}

func TestGuardOfLiveServers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server, log := guarded(t, memstore.New())
		defer server.Close()
		active, rival, hand := client(t, server), client(t, server), client(t, server)
		defer active.Close()
		defer rival.Close()
		defer hand.Close()
		sourcetest.Create(t, hand, "/hbase", "/hbase/rs", "/hbase/backup-masters", "/hbase/table", "/hbase/table/t")
		ephemeral(t, active, "/hbase/master", masterData("m1", 1))
		ephemeral(t, active, regionServer, serverData)

		expectError(t, "a live master", hand.Delete("/hbase/master", -1), zk.ErrNoAuth)
		expectError(t, "a live region server", hand.Delete(regionServer, -1), zk.ErrNoAuth)
		expectError(t, "a table", hand.Delete("/hbase/table/t", -1), nil)
		if text := log.String(); !strings.Contains(text, "write refused by a guard") || !strings.Contains(text, "the active master of session") ||
			!strings.Contains(text, `"level":"warn"`) || !strings.Contains(text, `"client":"/pipe"`) {
			t.Errorf("the log does not tell: %s", text)
		}
		expectError(t, "its own", active.Delete(regionServer, -1), nil)

		ephemeral(t, rival, "/hbase/backup-masters/m2,16000,2", masterData("m2", 2))
		expectError(t, "a master elsewhere", rival.Delete("/hbase/master", -1), zk.ErrNoAuth)
		ephemeral(t, rival, "/hbase/backup-masters/m1,16000,2", masterData("m1", 2))
		expectError(t, "a master started again", rival.Delete("/hbase/master", -1), nil)
		ephemeral(t, rival, "/hbase/master", masterData("m1", 2))

		if err := hand.AddAuth("digest", []byte("super:x")); err != nil {
			t.Fatal(err)
		}
		expectError(t, "the super user", hand.Delete("/hbase/master", -1), nil)
	})
}

// A server whose connection is gone is taken for crashed before its session ends.
func TestGuardOfDeadServers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server, _ := guarded(t, memstore.New())
		defer server.Close()
		hand := client(t, server)
		defer hand.Close()
		sourcetest.Create(t, hand, "/hbase", "/hbase/rs", "/hbase/backup-masters")
		c := regionServerOf(t, server)
		expectError(t, "a live region server", hand.Delete(regionServer, -1), zk.ErrNoAuth)
		c.Close()
		synctest.Wait()
		expectError(t, "a crashed one", hand.Delete(regionServer, -1), nil)
	})
}

// TestGuardOfServersCrashedElsewhere: HBase's scripts clean up after a crash over
// whichever server they reach, and a server that comes back is safe again.
func TestGuardOfServersCrashedElsewhere(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := memstore.NewServer(memstore.Options{})
		noted := func(cfg *zkserver.Config) {
			cfg.Noted = func(p znode.Path) bool { return znodepaths.IsServerZnode(string(p), nil) }
		}
		here, _ := guarded(t, store.Open("/x/", nil), noted)
		defer here.Close()
		there, _ := guarded(t, store.Open("/x/", nil), noted)
		defer there.Close()
		hand := client(t, here)
		defer hand.Close()
		sourcetest.Create(t, hand, "/hbase", "/hbase/rs", "/hbase/backup-masters")
		c := regionServerOf(t, there)
		time.Sleep(10 * time.Second)
		expectError(t, "a region server elsewhere", hand.Delete(regionServer, -1), zk.ErrNoAuth)
		c.Close()
		time.Sleep(2 * time.Second)
		back := resumed(t, there, c)
		time.Sleep(time.Second)
		expectError(t, "one that came back", hand.Delete(regionServer, -1), zk.ErrNoAuth)
		back.Close()
		time.Sleep(2 * time.Second)
		moved := resumed(t, here, c)
		time.Sleep(time.Second)
		expectError(t, "one that came here", hand.Delete(regionServer, -1), zk.ErrNoAuth)
		moved.Close()
		time.Sleep(2 * time.Second)
		reader := client(t, there)
		defer reader.Close()
		expectError(t, "a crashed one", reader.Delete(regionServer, -1), nil)
	})
}

// resumed is a new connection of a client's session.
func resumed(t *testing.T, server *zkserver.Server, before *conntest.Client) *conntest.Client {
	t.Helper()
	nc, err := server.Dial(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	c := conntest.New(t, nc)
	s := before.Session
	r := proto.ConnectRequest{Timeout: s.Timeout, SessionID: s.SessionID, Password: s.Password}
	if answer, ok := c.Handshake(r); !ok || answer.SessionID != s.SessionID {
		t.Fatalf("not resumed: %+v", answer)
	}
	c.Session = s
	return c
}

// A server that another shim keeps is taken for alive as long as its session is
// there, if that shim cannot say more.
func TestGuardOfServersElsewhere(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := memstore.NewServer(memstore.Options{})
		here, _ := guarded(t, store.Open("/x/", nil))
		defer here.Close()
		there, _ := guarded(t, store.Open("/x/", nil))
		hand := client(t, here)
		defer hand.Close()
		sourcetest.Create(t, hand, "/hbase", "/hbase/rs", "/hbase/backup-masters")
		regionServerOf(t, there)
		if err := there.Close(); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		expectError(t, "a region server elsewhere", hand.Delete(regionServer, -1), zk.ErrNoAuth)
		time.Sleep(3 * time.Minute)
		expectError(t, "after its session", hand.Delete(regionServer, -1), zk.ErrNoNode)
	})
}

func TestGuardOfContent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server, _ := guarded(t, memstore.New())
		defer server.Close()
		c := client(t, server)
		defer c.Close()
		open := zk.WorldACL(zk.PermAll)
		sourcetest.Create(t, c, "/hbase", "/hbase/rs", "/hbase/backup-masters", "/app")
		_, err := c.Create("/hbase/master", []byte("m1:down"), zk.FlagEphemeral, open)
		expectError(t, "a malformed master", err, zk.ErrBadArguments)
		_, err = c.Create("/hbase/master", masterData("m1", 1), 0, open)
		expectError(t, "a master for ever", err, zk.ErrBadArguments)
		_, err = c.CreateContainer("/hbase/master", masterData("m1", 1), zk.FlagContainer, open)
		expectError(t, "a container", err, zk.ErrBadArguments)
		ephemeral(t, c, "/hbase/master", masterData("m1", 1))
		_, err = c.Set("/hbase/master", nil, -1)
		expectError(t, "a null master", err, zk.ErrBadArguments)
		_, err = c.Set("/hbase/master", masterData("m1", 2), -1)
		expectError(t, "a master", err, nil)
		_, err = c.Create("/hbase/meta-region-server", []byte{}, 0, open)
		expectError(t, "empty meta", err, zk.ErrBadArguments)
		_, err = c.Create("/hbase/rs/r1", serverData, zk.FlagEphemeral, open)
		expectError(t, "no server's name", err, zk.ErrBadArguments)
		_, err = c.Create("/hbase/rs/read-", nil, zk.FlagEphemeral|zk.FlagSequence, open)
		expectError(t, "a sequential one", err, zk.ErrBadArguments)
		_, err = c.Create("/app/master", []byte("mine"), 0, open)
		expectError(t, "another's master", err, nil)
	})
}

func TestGuardOfMultis(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server, _ := guarded(t, memstore.New())
		defer server.Close()
		active, hand := client(t, server), client(t, server)
		defer active.Close()
		defer hand.Close()
		sourcetest.Create(t, hand, "/hbase", "/hbase/rs", "/hbase/backup-masters", "/hbase/table")
		ephemeral(t, active, "/hbase/master", masterData("m1", 1))
		create := func(p string) *zk.CreateRequest { return &zk.CreateRequest{Path: p, Acl: zk.WorldACL(zk.PermAll)} }
		results, err := hand.Multi(create("/hbase/table/t"), &zk.DeleteRequest{Path: "/hbase/master", Version: -1}, create("/hbase/table/u"))
		expectError(t, "the multi", err, zk.ErrNoAuth)
		if len(results) != 3 {
			t.Fatalf("%d results", len(results))
		}
		expectError(t, "the op before", results[0].Error, nil)
		expectError(t, "the op", results[1].Error, zk.ErrNoAuth)
		if results[2].Error == nil {
			t.Error("the op behind the refused one has no error")
		}
		if there, _, err := hand.Exists("/hbase/table/t"); there || err != nil {
			t.Errorf("the op before the refused one was done: %v", err)
		}
		_, err = hand.Multi(create("/hbase/table/t"), &zk.SetDataRequest{Path: "/hbase/master", Data: []byte("x"), Version: -1})
		expectError(t, "malformed data in a multi", err, zk.ErrBadArguments)
		_, err = hand.Multi(create("/hbase/table/t"), &zk.CheckVersionRequest{Path: "/hbase/master", Version: 0})
		expectError(t, "what is none of the guard's", err, nil)
	})
}
