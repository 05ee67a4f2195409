package backend

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/etcd/files"
	"github.com/hquorum/hquorum/internal/member/peers"
	"github.com/hquorum/hquorum/internal/testkit/certstest"
)

// giveSecrets gives a member a new secret file.
func giveSecrets(t *testing.T, c *EmbeddedConfig, secrets ...[]byte) {
	t.Helper()
	var file []byte
	for _, s := range secrets {
		file = append(file, s...)
	}
	c.Member.SecretFile = certstest.Write(t, t.TempDir(), "secret", file)
}

func (c *trio) change(name string, change func(*EmbeddedConfig)) {
	config := c.configs[name]
	change(&config)
	c.configs[name] = config
}

// waits starts the named members, checks that the first one waits for the given reason, and stops them.
func (c *trio) waits(reason string, names ...string) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), together)
	defer cancel()
	var starting sync.WaitGroup
	for i, name := range names {
		config := c.configs[name]
		config.Waiting = func(text string) {
			if i == 0 && strings.Contains(text, reason) {
				cancel()
			}
		}
		starting.Go(func() {
			b, err := Embedded(ctx, config)
			if err == nil {
				err = errors.Join(errors.New("it serves"), b.Close())
			}
			if !errors.Is(err, context.Canceled) {
				c.t.Errorf("%s: %v; want %s to wait because %q", name, err, names[0], reason)
			}
		})
	}
	starting.Wait()
}

func (c *trio) whole(through string) {
	c.t.Helper()
	c.await(through, "three voters", voting("n1", "n2", "n3"))
}

// TestQuorumRecoversFromLostAndDamagedDisks bootstraps a quorum, and then loses one disk, damages one, and loses two.
func TestQuorumRecoversFromLostAndDamagedDisks(t *testing.T) {
	c := newTrio(t, nil)
	c.waits("refuses connections", "n1", "n2")
	c.start("n1", "n2", "n3")
	c.write("n2", "first")
	c.whole("n1")

	c.stop("n1")
	c.change("n1", func(config *EmbeddedConfig) { config.Dir = t.TempDir() })
	c.start("n1")
	c.see("n1", "first")
	c.whole("n2")

	c.stop("n2")
	c.stop("n3")
	if err := os.Truncate(files.DatabaseFile(filepath.Join(c.configs["n2"].Dir, "etcd")), 5000); err != nil {
		t.Fatal(err)
	}
	c.waits("as soon as the other members are a healthy majority", "n2")
	if aside := datadir.DamagedDirs(c.configs["n2"].Dir); len(aside) != 0 {
		t.Errorf("without a majority n2 has set aside %v, want nothing", aside)
	}
	c.start("n2", "n3")
	c.see("n2", "first")
	if aside := datadir.DamagedDirs(c.configs["n2"].Dir); len(aside) != 1 {
		t.Errorf("n2 has set aside %v, want one directory", aside)
	}
	c.whole("n3")

	for _, name := range []string{"n1", "n2", "n3"} {
		c.stop(name)
	}
	for _, name := range []string{"n1", "n2"} {
		c.change(name, func(config *EmbeddedConfig) { config.Dir = t.TempDir() })
	}
	c.waits("`hquorum member survive` on n3", "n1", "n2", "n3")
	if err := Survive(t.Context(), c.configs["n3"]); err != nil {
		t.Fatal(err)
	}
	c.start("n1", "n2", "n3")
	c.see("n1", "first")
	c.whole("n1")
}

// TestSingleServerGrowsIntoAQuorum gives a list to three servers that have run alone.
func TestSingleServerGrowsIntoAQuorum(t *testing.T) {
	c := newTrio(t, nil)
	for _, name := range []string{"n1", "n2", "n3"} {
		member := c.configs[name].Member
		c.change(name, func(config *EmbeddedConfig) { config.Member = peers.Options{} })
		if c.start(name); name != "n1" {
			c.write(name, "of "+name)
		}
		c.stop(name)
		c.change(name, func(config *EmbeddedConfig) { config.Member = member })
	}
	c.start("n2")
	c.waits("separate quorums", "n3")
	c.change("n3", func(config *EmbeddedConfig) { config.Dir = t.TempDir() })
	c.start("n1", "n3") // nobody has written to n1
	c.whole("n1")
	c.see("n1", "of n2")
	c.see("n3", "of n2")
}

func TestWrongSecretOrListIsExplained(t *testing.T) {
	c := newTrio(t, nil)
	right := c.configs["n3"]
	c.change("n3", func(config *EmbeddedConfig) { giveSecrets(t, config, peers.NewSecret()) })
	c.waits("has another secret", "n1", "n2", "n3")
	c.configs["n3"] = right
	c.change("n3", func(config *EmbeddedConfig) { config.Member.List = config.Member.List[1:] })
	c.waits("use the same list on all", "n1", "n2", "n3")
	c.change("n3", func(config *EmbeddedConfig) {
		config.Member.List = strings.Split(strings.ReplaceAll(strings.Join(right.Member.List, ","), "127.0.0.1",
			"localhost"), ",")
	})
	c.waits(`calls itself "localhost", so the lists differ`, "n1", "n2", "n3")
}

// TestSwitchToSecret opens the data of an unencrypted quorum with a secret, and then changes that secret, one member
// at a time.
func TestSwitchToSecret(t *testing.T) {
	c, names := newTrio(t, nil), []string{"n1", "n2", "n3"}
	stops := map[*embedded.Server]func() error{}
	for _, name := range names {
		e, stop := c.startPlain(name, false, names...)
		stops[e] = stop
	}
	for e := range stops {
		if err := e.AwaitReady(t.Context()); err != nil {
			t.Fatal(err)
		}
		if _, err := e.KV().Put(t.Context(), &pb.PutRequest{Key: []byte("plain")}); err != nil {
			t.Fatal(err)
		}
	}
	for _, stop := range stops {
		if err := stop(); err != nil {
			t.Fatal(err)
		}
	}
	old, next := peers.NewSecret(), peers.NewSecret()
	for _, name := range names {
		c.change(name, func(config *EmbeddedConfig) { giveSecrets(t, config, old) })
	}
	c.start(names...)
	c.await("n1", "encrypted", func(c Cluster) bool {
		return !slices.ContainsFunc(c.Members, func(m MemberInfo) bool { return bootstrap.IsPlain(m.PeerURLs[0]) })
	})
	for _, secrets := range [][][]byte{{next, old}, {next}} {
		for _, name := range names {
			c.stop(name)
			c.change(name, func(config *EmbeddedConfig) { giveSecrets(t, config, secrets...) })
			c.start(name)
			c.write(name, "k")
			c.see(name, "plain")
			c.whole(name)
		}
	}
	plain := c.plainURLs("n1")["n1"].String()
	stranger, err := peerClient(peers.TLS{})
	if err != nil {
		t.Fatal(err)
	}
	if r := stranger.Probe(t.Context(), plain); !strings.Contains(r.Failure, "requires TLS") {
		t.Errorf("a greeting without TLS gets %+v, %q; want a refusal", r.Handshake, r.Failure)
	}
}

// TestFormerMemberDoesNotBootstrapAQuorum starts a member that has lost its disk with a list that names only itself.
func TestFormerMemberDoesNotBootstrapAQuorum(t *testing.T) {
	c := newTrio(t, nil)
	c.start("n1", "n2", "n3")
	c.stop("n1")
	c.write("n2", "k")
	c.change("n1", func(config *EmbeddedConfig) {
		config.Dir, config.Member.List = t.TempDir(),
			config.Member.List[:1]
	})
	c.start("n1")
	c.see("n1", "k")
}

func TestPeerPortNeedsAList(t *testing.T) {
	c := EmbeddedConfig{Dir: t.TempDir(), Member: peers.Options{Listen: "http://127.0.0.1:1"}}
	if _, err := Embedded(t.Context(), c); !errors.Is(err, ErrCluster) {
		t.Errorf("Embedded = %v; want ErrCluster", err)
	}
}

func TestRemovalKeepsAMajority(t *testing.T) {
	c := newTrio(t, nil)
	c.start("n1", "n2", "n3")
	c.stop("n3")
	if _, err := Manage(c.configs["n1"].Dir).Remove(t.Context(), "n2"); !errors.Is(err, ErrQuorum) {
		t.Errorf("Remove(n2) while n3 is down = %v, want ErrQuorum", err)
	}
}

func TestManageInLongDirectory(t *testing.T) {
	dir := filepath.Join(t.TempDir(), strings.Repeat("long", 50))
	b := mustEmbed(t, EmbeddedConfig{Dir: dir, UnsafeNoSync: true, Log: zerolog.Nop()})
	defer b.Close()
	if cluster, err := Manage(dir).Cluster(t.Context()); err != nil || len(cluster.Members) != 1 {
		t.Errorf("Cluster() = %+v, %v; want one member", cluster, err)
	}
}
