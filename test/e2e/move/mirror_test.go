package move

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/migrate/mirror"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/internal/zkclient/ensemble"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
	"github.com/hquorum/hquorum/test/harness/peer"
	"github.com/hquorum/hquorum/test/release/former"
)

// TestMirrorKeepsZnodesAndSessions copies an ensemble that is in use, restarts the copy, and lets it replace the
// ensemble. All znodes must be there, and a client must keep its session.
func TestMirrorKeepsZnodesAndSessions(t *testing.T) {
	suite.In(t, suite.Move)
	e := startEnsemble(t)
	user := connect(t, e.servers[0].Addr(), former.Session{Timeout: timeout}, 0)
	createSampleZnodes(t, user, "/first")
	churned := make(chan struct{})
	go func() {
		defer close(churned)
		churn(t, e.servers[1].Addr(), 1)
		churn(t, e.servers[2].Addr(), 2)
	}()
	st := memstore.New()
	t.Cleanup(func() { st.Close() })
	turn, err := mirror.Begin(t.Context(), st, nil, mirror.Copying{Join: mirror.Observe(e.Dial, e.Update), Servers: func() string { return "test" }})
	if err != nil {
		t.Fatal(err)
	}
	c := follow(t, st, e, turn)
	<-churned
	_, last := readTree(t, e.servers[0].Addr())
	c.awaitZxid(t, last)
	c.stop(t)
	churn(t, e.servers[1].Addr(), 3) // while the copy is stopped
	c = follow(t, st, e, turn)
	if _, err := user.Do(wire.Op{Code: wire.SetData, Path: "/first/rs/a,16020,1", Data: []byte("late"), Version: -1}); err != nil {
		t.Fatal(err)
	}
	before, last := readTree(t, e.servers[0].Addr())
	c.awaitZxid(t, last)
	if err := c.server.Health(); err == nil {
		t.Error("a copy is served")
	}
	for _, z := range e.servers {
		if err := z.Kill(); err != nil {
			t.Fatal(err)
		}
	}
	c.stopMirror(t)
	l, err := net.Listen("tcp", e.servers[0].Addr())
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = c.server.Serve(l) }()
	if err := c.mirror.Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	released := time.Now()
	poll.UntilNil(t, 10*time.Second, "the server to be healthy", c.server.Health)
	t.Logf("it serves %v after it was released", time.Since(released))
	got, _ := readTree(t, l.Addr().String())
	delete(before, string(znode.Config)) // it names the ensemble
	delete(got, string(znode.Config))
	expectSameTree(t, got, before)
	user = connect(t, l.Addr().String(), user.Session, last)
	if _, err := user.Do(wire.Op{Code: wire.CloseSession}); err != nil {
		t.Error(err)
	}
	if now, _ := readTree(t, l.Addr().String()); now["/first/rs/a,16020,1"].Path != "" {
		t.Error("an ephemeral znode outlives its session, which has moved")
	}
}

var version = flag.String("zookeeper", "", "the version of ZooKeeper to move; the default is the latest")

// zookeepers is an ensemble of three servers.
type zookeepers struct {
	servers []*peer.ZooKeeper
	*ensemble.Ensemble
	standaloneRestarts atomic.Bool // see peer.ReconnectDialer
}

func startEnsemble(t *testing.T) *zookeepers { return startEnsembleWith(t, peer.ZooKeeperOptions{}) }

func startEnsembleWith(t *testing.T, o peer.ZooKeeperOptions) *zookeepers {
	t.Helper()
	o.Version = cmp.Or(o.Version, *version)
	o.SuperDigest, o.Progress = former.SuperDigest, func(line string) { t.Log(line) }
	servers, err := peer.StartZooKeeperEnsemble(t.Context(), 3, o)
	if err != nil {
		t.Fatal(err)
	}
	for _, z := range servers {
		peer.Own(t, z)
	}
	voters, err := ensemble.AskVoters(t.Context(), zkclient.Options{
		Servers: []string{servers[0].Addr(), servers[1].Addr(), servers[2].Addr()},
		Timeout: 10 * time.Second, CallTimeout: 10 * time.Second,
	})
	if err != nil || len(voters.Servers) != 3 {
		t.Fatalf("%+v, %v", voters, err)
	}
	return &zookeepers{servers: servers, Ensemble: ensemble.New(voters, &net.Dialer{})}
}

// addresses returns the servers' client addresses.
func (z *zookeepers) addresses() []string {
	var all []string
	for _, s := range z.servers {
		all = append(all, s.Addr())
	}
	return all
}

// mirrored is a server that holds a copy, and the mirror that keeps it up to date.
type mirrored struct {
	server *zkserver.Server
	mirror *mirror.Mirror
	cancel context.CancelFunc
	done   chan error
}

func follow(t *testing.T, st store.Store, e *zookeepers, turn *mirror.Turn) *mirrored {
	t.Helper()
	server, err := zkserver.New(t.Context(), zkserver.Config{
		Log: zerolog.New(zerolog.NewTestWriter(t)), SuperDigest: former.SuperDigest,
	}, st)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	c := &mirrored{server: server, cancel: cancel, done: make(chan error, 1)}
	t.Cleanup(func() { server.Close() })
	if c.mirror, err = mirror.New(ctx, server, mirror.Observe(e.Dial, e.Update), turn); err != nil {
		t.Fatal(err)
	}
	go func() { c.done <- c.mirror.Run(ctx) }()
	return c
}

// awaitZxid waits until the copy has all changes up to zxid.
func (c *mirrored) awaitZxid(t *testing.T, zxid int64) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); int64(c.server.Zxid()) < zxid; time.Sleep(time.Millisecond) {
		select {
		case err := <-c.done:
			t.Fatal(err)
		default:
		}
		if time.Now().After(deadline) {
			t.Fatalf("it is at %+v, and should come to 0x%x", c.mirror.Status(), zxid)
		}
	}
	if s := c.mirror.Status(); s.Compared == 0 {
		t.Errorf("no digest was compared: %+v", s)
	}
}

// stopMirror stops the mirror.
func (c *mirrored) stopMirror(t *testing.T) {
	t.Helper()
	c.cancel()
	if err := <-c.done; !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

// stop stops the mirror and the server.
func (c *mirrored) stop(t *testing.T) {
	t.Helper()
	c.stopMirror(t)
	if err := c.server.Close(); err != nil {
		t.Error(err)
	}
}
