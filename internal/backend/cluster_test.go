package backend

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/client/pkg/v3/types"

	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/member/peers"
	"github.com/hquorum/hquorum/internal/testkit/certstest"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/porttest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// trio is an embedded cluster in the making.
type trio struct {
	t       *testing.T
	configs map[string]EmbeddedConfig
	running map[string]*Backend
}

const (
	mib = 1 << 20
	// These are the limits of an embedded etcd.
	clusterEntries, embeddedQuota, embeddedBytes, embeddedTxnOps = 1000, 8 << 30, 10 * mib, 16384
)

const together = time.Minute // everything here happens within

// newTrio makes t one of the tests that go on side by side: a cluster mostly waits, for
// its elections and for the end of its connections.
func newTrio(t *testing.T, change func(*EmbeddedConfig)) *trio {
	t.Helper()
	suite.In(t, suite.Sample, suite.LongRace)
	t.Parallel()
	c := &trio{t, map[string]EmbeddedConfig{}, map[string]*Backend{}}
	shared := certstest.Write(t, t.TempDir(), "secret", peers.NewSecret())
	var list []string
	for _, name := range []string{"n1", "n2", "n3"} {
		list = append(list, name+"="+porttest.Address(t))
	}
	for _, name := range []string{"n1", "n2", "n3"} {
		config := c.config(peers.Options{Name: name, List: list, SecretFile: shared})
		if change != nil {
			change(&config)
		}
		c.configs[name] = config
	}
	t.Cleanup(func() {
		for _, b := range c.running {
			if err := b.Close(); err != nil {
				t.Error(err)
			}
		}
	})
	return c
}

func (c *trio) config(m peers.Options) EmbeddedConfig {
	return EmbeddedConfig{Dir: c.t.TempDir(), UnsafeNoSync: true, Member: m, Log: zerolog.New(zerolog.NewTestWriter(c.t)).Level(zerolog.ErrorLevel)}
}

// start starts members at once and waits for them.
func (c *trio) start(names ...string) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), together)
	defer cancel()
	started := make([]*Backend, len(names))
	failed := make([]error, len(names))
	var all sync.WaitGroup
	for i, name := range names {
		all.Go(func() { started[i], failed[i] = Open(ctx, Options{Embedded: c.configs[name]}) })
	}
	all.Wait()
	for i, name := range names {
		if started[i] != nil {
			c.running[name] = started[i]
		}
	}
	if err := errors.Join(failed...); err != nil {
		c.t.Fatal(err)
	}
}

func (c *trio) stop(name string) {
	c.t.Helper()
	b := c.running[name]
	delete(c.running, name)
	if err := b.Close(); err != nil {
		c.t.Fatal(err)
	}
	// A process that another test is starting holds a copy of the peer port until it runs its program.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
}

// through asks a member about the cluster.
func (c *trio) through(name string) Cluster {
	c.t.Helper()
	cluster, err := Manage(c.configs[name].Dir).Cluster(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	return cluster
}

// await waits until a member says what is wanted.
func (c *trio) await(name, what string, is func(Cluster) bool) {
	c.t.Helper()
	poll.UntilNil(c.t, together, name, func() error {
		got := c.through(name)
		if !is(got) {
			return fmt.Errorf("got %+v, want it to be %s", got, what)
		}
		return nil
	})
}

// write puts a key through a member, as soon as there is a leader.
func (c *trio) write(name, key string) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), together)
	defer cancel()
	for put(ctx, c.running[name], key, name) != nil {
		if ctx.Err() != nil {
			c.t.Fatalf("%s takes no writes", name)
		}
	}
}

// see checks that a member shows a key.
func (c *trio) see(name, key string) {
	c.t.Helper()
	if n := count(c.t, c.running[name], key); n != 1 {
		c.t.Errorf("%s has %d of %s", name, n, key)
	}
}

func voters(c Cluster) (names []string) {
	for _, m := range c.Members {
		if !m.Learner && m.Answers {
			names = append(names, m.Name)
		}
	}
	slices.Sort(names)
	return names
}

func voting(names ...string) func(Cluster) bool {
	return func(c Cluster) bool { return slices.Equal(voters(c), names) && len(c.Members) == len(names) }
}

// TestCluster is the life of a cluster: it forms, loses a member for a while, and removes one.
func TestCluster(t *testing.T) {
	c := newTrio(t, nil)
	c.start("n1", "n2", "n3")
	if b := c.running["n1"]; b.Kind != KindMember || b.ClusterID != c.running["n2"].ClusterID || b.ClusterID == 0 {
		t.Errorf("n1 is %s of %x, n2 of %x", b.Kind, b.ClusterID, c.running["n2"].ClusterID)
	}
	c.write("n1", "formed")
	c.see("n2", "formed")
	c.await("n3", "complete", voting("n1", "n2", "n3"))
	if _, err := c.running["n1"].Client.Status(t.Context(), ""); err != nil {
		t.Error(err)
	}

	// Away and back.
	c.stop("n2")
	for n := range 3 * clusterEntries { // so that it is sent the whole database
		if err := put(t.Context(), c.running["n3"], "without n2", fmt.Sprint(n)); err != nil {
			t.Fatal(err)
		}
	}
	c.await("n1", "without n2", func(c Cluster) bool { return slices.Equal(voters(c), []string{"n1", "n3"}) })
	c.start("n2")
	c.see("n2", "without n2")

	// Thrown out, it stops and says so, then and later.
	manager := Manage(c.configs["n1"].Dir)
	if _, err := manager.Remove(t.Context(), "nobody"); !errors.Is(err, ErrMember) || !strings.Contains(err.Error(), "n1") {
		t.Errorf("removed nobody: %v", err)
	}
	c.await("n1", "whole for a while", voting("n1", "n2", "n3"))
	if _, err := manager.Remove(t.Context(), "n2"); err != nil {
		t.Fatal(err)
	}
	select {
	case <-c.running["n2"].Done():
	case <-time.After(together):
		t.Fatal("n2 lives on")
	}
	if err := c.running["n2"].Err(); !errors.Is(err, ErrRemoved) {
		t.Errorf("n2 ended with: %v", err)
	}
	c.stop("n2")
	ctx, cancel := context.WithTimeout(t.Context(), together)
	defer cancel()
	if _, err := Open(ctx, Options{Embedded: c.configs["n2"]}); !errors.Is(err, ErrRemoved) {
		t.Errorf("n2 again: %v", err)
	}
	c.write("n3", "without n2 for good")
	c.await("n3", "two", voting("n1", "n3"))
}

// TestClusterWaits: one of three waits for the others until it is told not to, and lets
// go of what it holds.
func TestClusterWaits(t *testing.T) {
	c := newTrio(t, func(config *EmbeddedConfig) { config.Log = zerolog.Nop() })
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
	defer cancel()
	if _, err := Open(ctx, Options{Embedded: c.configs["n1"]}); !errors.Is(err, context.DeadlineExceeded) || strings.Contains(err.Error(), "\n") {
		t.Errorf("one of three: %v", err)
	}
	c.start("n1", "n2", "n3")
	c.write("n2", "k")
	c.stop("n3")
	taken := c.configs["n3"]
	taken.Member.Listen = c.through("n1").Members[0].PeerURLs[0]
	if _, err := Open(t.Context(), Options{Embedded: taken}); err == nil || !strings.Contains(err.Error(), "is in use; stop what listens there") {
		t.Errorf("a port that is taken: %v", err)
	}
}

// TestClusterRemovedWhileDown: a member that was removed while it was down finds
// out when it starts.
func TestClusterRemovedWhileDown(t *testing.T) {
	c := newTrio(t, nil)
	c.start("n1", "n2", "n3")
	c.stop("n3")
	c.write("n1", "k")
	if _, err := Manage(c.configs["n1"].Dir).Remove(t.Context(), "n3"); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), together)
	defer cancel()
	b, err := Open(ctx, Options{Embedded: c.configs["n3"]})
	if err == nil { // it was ready before it heard
		<-b.Done()
		err = errors.Join(b.Err(), b.Close())
	}
	if !errors.Is(err, ErrRemoved) || !strings.Contains(err.Error(), "aside, and start again") {
		t.Errorf("got %v; want ErrRemoved, with advice", err)
	}
}

// TestClusterGrows: one that was alone becomes three, and keeps its data.
func TestClusterGrows(t *testing.T) {
	c := newTrio(t, nil)
	first := c.configs["n1"]
	member := first.Member
	first.Member = peers.Options{}
	c.configs["n1"] = first
	c.start("n1")
	c.write("n1", "alone")
	if _, err := Manage(first.Dir).Remove(t.Context(), "hquorum"); !errors.Is(err, ErrMember) {
		t.Errorf("removed the only one: %v", err)
	}
	c.stop("n1")
	first.Member = member
	c.configs["n1"] = first
	c.start("n1")
	for _, name := range []string{"n2", "n3"} {
		c.start(name)
		c.see(name, "alone")
	}
	c.await("n1", "three", voting("n1", "n2", "n3"))

	// A member's directory is not to be opened as if it were alone.
	c.stop("n3")
	alone := c.configs["n3"]
	alone.Member = peers.Options{}
	_, err := Open(t.Context(), Options{Embedded: alone})
	if !errors.Is(err, ErrCluster) || !strings.Contains(err.Error(), "set --members") {
		t.Errorf("a member alone: %v", err)
	}
}

// TestClusterCompacts: history goes everywhere, whoever leads.
func TestClusterCompacts(t *testing.T) {
	c := newTrio(t, func(config *EmbeddedConfig) { config.Quota, config.Log = 128*mib, zerolog.Nop() })
	c.start("n1", "n2", "n3")
	c.write("n1", "k")
	first := c.through("n1").Revision
	for name, b := range c.running {
		compacted := func(Cluster) bool {
			if err := put(t.Context(), c.running["n2"], "k", strings.Repeat("x", mib/2)); err != nil {
				t.Fatal(err)
			}
			_, err := b.KV.Range(t.Context(), &pb.RangeRequest{Key: []byte("k"), Revision: first, Serializable: true})
			return errors.Is(rpctypes.Error(err), rpctypes.ErrCompacted)
		}
		c.await(name, "rid of its history", compacted)
		c.see(name, "k")
	}
}

// TestClusterFull: a cluster that reached its quota by its history works again, by
// itself.
func TestClusterFull(t *testing.T) {
	c := newTrio(t, func(config *EmbeddedConfig) {
		config.Quota, config.defragTurn = 16*mib, 3*time.Second
		config.Log = zerolog.Nop()
	})
	c.start("n1", "n2", "n3")
	ctx, cancel := context.WithTimeout(t.Context(), together)
	defer cancel()
	fill := func(name string) (err error) {
		for n := 0; err == nil && n < 256; n++ {
			_, err = c.running[name].KV.Put(ctx, &pb.PutRequest{Key: []byte("k"), Value: make([]byte, mib)})
		}
		return err
	}
	if err := fill("n1"); !errors.Is(rpctypes.Error(err), rpctypes.ErrNoSpace) {
		t.Fatalf("%v, want no space", err)
	}
	c.await("n2", "in trouble", func(c Cluster) bool { return strings.Contains(c.Trouble, "quota of 16 MiB") })
	if err := c.running["n2"].Trouble(); err == nil || errors.Is(err, ErrFull) {
		t.Errorf("n2's trouble: %v", err)
	}
	for _, name := range []string{"n1", "n2", "n3"} {
		c.await(name, "out of it", func(c Cluster) bool { return c.Trouble == "" && c.Database.Size < 12*mib })
		c.write(name, "after "+name)
	}
}

// TestFullForGood: a database that is full of what is no history says what to do.
func TestFullForGood(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	config := EmbeddedConfig{Dir: t.TempDir(), Quota: 16 * mib, UnsafeNoSync: true, Log: zerolog.Nop()}
	b := mustEmbed(t, config)
	n := 0
	poll.UntilNil(t, together, "a full database", func() error {
		trouble := b.Trouble()
		if errors.Is(trouble, ErrFull) {
			return nil
		}
		n++
		_ = put(t.Context(), b, fmt.Sprint(n), strings.Repeat("x", mib/2)) // what fits, fits
		return fmt.Errorf("got the trouble %s, want ErrFull", fmt.Sprint(trouble))
	})
	if err := b.Close(); err != nil {
		t.Error(err)
	}
	if _, err := Embedded(t.Context(), config); !errors.Is(err, ErrFull) || !strings.Contains(err.Error(), "--etcd-quota") {
		t.Errorf("again: %v", err)
	}
	config.Quota = 64 * mib
	b = mustEmbed(t, config)
	defer b.Close()
	if err := put(t.Context(), b, "more", strings.Repeat("x", mib)); err != nil || b.Trouble() != nil {
		t.Errorf("with a larger quota: %v, trouble %v", err, b.Trouble())
	}
}

// TestManageNobody: the socket answers while a server runs, and belongs to its user.
func TestManageNobody(t *testing.T) {
	dir := t.TempDir()
	if _, err := Manage(dir).Cluster(t.Context()); !errors.Is(err, ErrNotRunning) || !strings.Contains(err.Error(), "--data-dir") {
		t.Errorf("nobody there: %v", err)
	}
	config := EmbeddedConfig{Dir: dir, UnsafeNoSync: true, Log: zerolog.Nop()}
	b := mustEmbed(t, config)
	info, err := os.Stat(filepath.Join(dir, "MEMBERS"))
	if err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("socket: %v, %v", info, err)
	}
	cluster, err := Manage(dir).Cluster(t.Context())
	if err != nil || len(cluster.Members) != 1 || !cluster.Members[0].Leader || !cluster.Members[0].Self || cluster.Database.Quota != embeddedQuota {
		t.Errorf("%+v, %v", cluster, err)
	}
	if err := b.Close(); err != nil {
		t.Error(err)
	}
	if _, err := Manage(dir).Cluster(t.Context()); !errors.Is(err, ErrNotRunning) {
		t.Errorf("afterwards: %v", err)
	}
}

// TestSurvive: two of three are lost for good, and the third goes on without them, with
// the options that it had.
func TestSurvive(t *testing.T) {
	c := newTrio(t, nil)
	c.start("n1", "n2", "n3")
	c.write("n1", "kept")
	if err := Survive(t.Context(), c.configs["n1"]); !errors.Is(err, ErrInUse) {
		t.Errorf("while it runs: %v", err)
	}
	for _, name := range []string{"n3", "n2", "n1"} {
		c.stop(name)
	}
	if err := Survive(t.Context(), c.configs["n1"]); err != nil {
		t.Fatal(err)
	}
	c.start("n1")
	c.see("n1", "kept")
	c.write("n1", "alone")
	c.await("n1", "alone", voting("n1"))
	if err := Survive(t.Context(), c.config(peers.Options{})); !errors.Is(err, ErrDir) {
		t.Errorf("of an empty directory: %v", err)
	}
}

// TestSurviveLearner: a member that was still learning has not all data, and is refused.
func TestSurviveLearner(t *testing.T) {
	c := newTrio(t, nil)
	first, closeFirst := c.startPlain("n1", false, "n1")
	if err := first.AwaitReady(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := first.AddLearner(t.Context(), "2", c.plainURLs("n2")["n2"].String()); err != nil {
		t.Fatal(err)
	}
	learner, closeLearner := c.startPlain("n2", true, "n1", "n2")
	if err := errors.Join(learner.AwaitReady(t.Context()), closeLearner(), closeFirst()); err != nil {
		t.Fatal(err)
	}
	if err := Survive(t.Context(), c.configs["n2"]); !errors.Is(err, ErrCluster) {
		t.Errorf("Survive = %v; want ErrCluster", err)
	}
}

// TestSurviveRemoved: nor does a member go on alone that its cluster goes on without. etcd
// would end the process.
func TestSurviveRemoved(t *testing.T) {
	c := newTrio(t, nil)
	c.start("n1", "n2", "n3")
	if _, err := Manage(c.configs["n1"].Dir).Remove(t.Context(), "n1"); err != nil {
		t.Fatal(err)
	}
	<-c.running["n1"].Done()
	c.stop("n1")
	if err := Survive(t.Context(), c.configs["n1"]); !errors.Is(err, ErrCluster) || !strings.Contains(err.Error(), "was removed from its cluster") {
		t.Errorf("%v", err)
	}
}

// plainURLs returns the peer URLs that the named members would have without TLS.
func (c *trio) plainURLs(names ...string) types.URLsMap {
	urls := types.URLsMap{}
	for _, entry := range c.configs["n1"].Member.List {
		if name, address, _ := strings.Cut(entry, "="); slices.Contains(names, name) {
			urls[name] = types.URLs{{Scheme: "http", Host: address}}
		}
	}
	return urls
}

// startPlain starts a bare etcd without TLS in a member's directory. Nobody promotes it.
func (c *trio) startPlain(name string, join bool, cluster ...string) (_ *embedded.Server, stop func() error) {
	c.t.Helper()
	config, members := c.configs[name], c.plainURLs(cluster...)
	port, err := net.Listen("tcp", members[name][0].Host)
	if err != nil {
		c.t.Fatal(err)
	}
	e, err := embedded.Start(embedded.Config{
		Dir: filepath.Join(config.Dir, "etcd"), UnsafeNoSync: true, Log: config.Log,
		Cluster: &embedded.Cluster{Name: name, URLs: members[name], Members: members, Join: join},
	})
	if err != nil {
		c.t.Fatal(err)
	}
	server := &http.Server{Handler: e.PeerHandler(), ReadHeaderTimeout: together}
	go func() { _ = server.Serve(port) }() // until Close
	return e, func() error { return errors.Join(e.Close(), server.Close()) }
}
