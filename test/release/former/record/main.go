// Command record writes the test data that package former keeps for a build: every kind of znode and session, and a
// Go cluster. The single server also has the znodes of a real HBase, and the traces of a restore.
//
// Build it from the release's commit, with this checkout's test/release/former. Run it once for each setup, in
// namespaces that keep the machine's name and addresses out of the data:
//
//	go -C test build -o /tmp/record ./release/former/record
//	unshare --net --uts sh -c 'hostname localhost; ip link set lo up; cd test/release/former
//		/tmp/record -commit COMMIT -out testdata/release-VERSION
//		/tmp/record -commit COMMIT -out testdata/release-VERSION-members -setup members'
//	gzip -n test/release/former/testdata/*/expected.json
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/hquorum/hquorum"
	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/schema"
	"github.com/hquorum/hquorum/test/harness/peer"
	"github.com/hquorum/hquorum/test/release/former"
)

const (
	year = 365 * 24 * time.Hour
	// longTimeout is the timeout of the sessions that tests resume from the recorded data.
	longTimeout = 10 * time.Minute
)

func main() {
	commit := flag.String("commit", "", "of the build that is recorded")
	out := flag.String("out", "", "directory to make")
	setup := flag.String("setup", "", "members or etcd for three servers; empty for one")
	flag.Parse()
	if err := run(context.Background(), *commit, *setup, *out); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context, commit, setup, out string) (err error) {
	dir, err := os.MkdirTemp("", "hquorum-record-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if err := os.MkdirAll(out, 0o755); err != nil {
		return err
	}
	want := former.Expected{Commit: commit}
	if setup == "" {
		err = recordOne(ctx, dir, out, &want)
	} else {
		err = recordThree(ctx, setup, dir, out, &want)
	}
	if err != nil {
		return err
	}
	text, err := json.MarshalIndent(want, "", " ")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(out, "expected.json"), append(text, '\n'), 0o644)
}

var (
	serverArgs = []string{"--super-digest", former.SuperDigest, "--max-session-timeout", "1h"}
	memberArgs = append([]string{"--etcd-quota", "67108864"}, serverArgs...) // for an embedded etcd
)

// recordOne records a single server.
func recordOne(ctx context.Context, dir, out string, want *former.Expected) (err error) {
	if want.Tables, err = goCluster(ctx, hquorum.Options{Dir: filepath.Join(dir, "data")}, dispute); err != nil {
		return err
	}
	if want.Lost, err = loseWrite(ctx, dir); err != nil {
		return err
	}
	server, err := peer.StartHquorum(ctx, peer.HquorumOptions{Dir: dir, Progress: progress, Args: memberArgs})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, server.Kill()) }()
	cluster, err := useHBase(ctx, server.Addr(), filepath.Join(dir, "hbase"))
	if cluster != nil {
		defer func() { err = errors.Join(err, cluster.KillAll()) }()
	}
	if err != nil {
		return err
	}
	if err := fill(ctx, server, out, want); err != nil {
		return err
	}
	if err := server.Kill(); err != nil {
		return err
	}
	return pack(ctx, out, server.DataDir(), ".")
}

// fill adds znodes and sessions of every kind, records the whole tree in want, and saves the snapshot.
func fill(ctx context.Context, server *peer.Hquorum, out string, want *former.Expected) error {
	sessions, err := useClients(server.Addr())
	if err != nil {
		return err
	}
	want.Sessions = append(want.Sessions, sessions...)
	if want.Znodes, err = former.Read(server.Addr()); err != nil {
		return err
	}
	save := []string{"snapshot", "save", filepath.Join(out, "quorum.snap"), "--data-dir", server.DataDir()}
	if endpoints := server.Option("--etcd-endpoints"); endpoints != "" {
		save = append(save[:3], "--etcd-endpoints", endpoints)
	}
	if err := command(ctx, server.Binary(), save...); err != nil {
		return err
	}
	for range 2 { // the first write after a snapshot waits for etcd
		late, err := former.Connect(server.Addr(), former.Session{Timeout: int32(longTimeout.Milliseconds())}, 0)
		if err != nil {
			return err
		}
		want.Late = append(want.Late, late.Session)
	}
	return nil
}

// pack writes data.tar.gz with these folders of dir. It stores the zeros of preallocated files as holes.
func pack(ctx context.Context, out, dir string, folders ...string) error {
	err := command(ctx, "find", dir, "-type", "f", "-size", "+1M", "-exec", "fallocate", "-d", "{}", ";")
	if err != nil {
		return err
	}
	return command(ctx, "tar", append([]string{
		"--sparse", "--owner=0", "--group=0", "--exclude=*.sock", "-C", dir, "-czf", filepath.Join(out, "data.tar.gz"),
	}, folders...)...)
}

func command(ctx context.Context, program string, args ...string) error {
	if out, err := exec.CommandContext(ctx, program, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %q: %w: %s", program, args, err, out)
	}
	return nil
}

func progress(line string) { fmt.Fprintln(os.Stderr, line) }

// goCluster creates the schema of a cluster whose master is a Go program, and then takes further steps.
func goCluster(
	ctx context.Context, options hquorum.Options, steps ...func(context.Context, *hquorum.Quorum) error,
) (tables []string, err error) {
	options.Parent = former.GoParent
	q, err := hquorum.Open(ctx, options)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, q.Close()) }()
	session, err := q.Session(ctx)
	if err != nil {
		return nil, err
	}
	candidate, err := q.Election(session, election.Options{Server: payload.ServerName{Host: "m1.example", Port: 16000, StartCode: 1772359200001}})
	if err != nil {
		return nil, err
	}
	term, err := candidate.Campaign(ctx)
	if err != nil {
		return nil, err
	}
	if _, err := q.Schema().CreateNamespace(ctx, term, hbaserpc.Namespace{Name: "shop"}); err != nil {
		return nil, err
	}
	for _, name := range []payload.TableName{{Namespace: "default", Qualifier: "orders"}, {Namespace: "shop", Qualifier: "items"}} {
		t, err := q.Schema().Create(ctx, term, schema.Table{Schema: hbaserpc.TableSchema{
			Table: name, Families: []hbaserpc.FamilySchema{{Name: "f", Attributes: []hbaserpc.Pair{{Name: "VERSIONS", Value: "3"}}}},
		}})
		if err != nil {
			return nil, err
		}
		if t, err = q.Schema().SetState(ctx, term, t.Name(), t.Version, payload.TableDisabled); err != nil {
			return nil, err
		}
		tables = append(tables, fmt.Sprintf("%s %s", t.Name(), t.State))
	}
	err = term.Resign(ctx)
	for _, step := range steps {
		err = errors.Join(err, step(ctx, q))
	}
	return tables, err
}

// useHBase starts a real HBase, which writes its znodes. Its servers keep running.
func useHBase(ctx context.Context, quorum, dir string) (*peer.HBase, error) {
	cluster, err := peer.StartHBase(ctx, peer.HBaseOptions{
		Version: peer.HBase26, Quorum: quorum, Masters: 2, RegionServers: 2, SessionTimeout: longTimeout,
		Dir: dir, Progress: progress,
	})
	if err != nil {
		return nil, err
	}
	client, err := cluster.Driver(ctx)
	if err != nil {
		return cluster, err
	}
	for _, table := range []string{"orders", "archive"} {
		if err := client.Create(ctx, table, "cf"); err != nil {
			return cluster, err
		}
	}
	if err := client.Disable(ctx, "archive"); err != nil {
		return cluster, err
	}
	return cluster, client.AddPeer(ctx, "dr", quorum+":/hbase-dr")
}

// useClients creates what HBase does not: znodes of every kind, sessions that end in each way, and
// two sessions that stay open.
func useClients(quorum string) (alive []former.Session, err error) {
	open := []wire.ACL{{Perms: wire.PermAll, Scheme: "world", ID: "anyone"}}
	own := []wire.ACL{{Perms: wire.PermAll, Scheme: "auth"}}
	lock, err := former.Connect(quorum, former.Session{Timeout: int32(longTimeout.Milliseconds())}, 0)
	if err != nil {
		return nil, err
	}
	ephemeral := wire.Op{Code: wire.Create, Data: []byte("held"), ACL: open, Flags: 1}
	for _, op := range []wire.Op{
		{Code: wire.Auth, Scheme: "digest", Data: []byte("app:word")},
		{Code: wire.Create, Path: "/kinds", ACL: open},
		{Code: wire.Create, Path: "/kinds/null", Data: nil, ACL: open},
		{Code: wire.Create, Path: "/kinds/empty", Data: []byte{}, ACL: open},
		{Code: wire.Create, Path: "/kinds/Zürich", Data: []byte("grüezi"), ACL: open},
		{Code: wire.Create, Path: "/kinds/large", Data: make([]byte, 300_000), ACL: open},
		{Code: wire.Create, Path: "/kinds/changed", Data: []byte("1"), ACL: open},
		{Code: wire.SetData, Path: "/kinds/changed", Data: []byte("2"), Version: 0},
		{Code: wire.SetData, Path: "/kinds/changed", Data: []byte("3"), Version: -1},
		{Code: wire.Create, Path: "/kinds/private", Data: []byte("mine"), ACL: own},
		{Code: wire.Create, Path: "/kinds/local", ACL: []wire.ACL{{Perms: wire.PermRead, Scheme: "ip", ID: "127.0.0.1/8"}, open[0]}},
		{Code: wire.SetACL, Path: "/kinds/changed", ACL: own, Version: -1},
		{Code: wire.Create, Path: "/kinds/queue", ACL: open},
		{Code: wire.Create, Path: "/kinds/queue/n-", ACL: open, Flags: 2},
		{Code: wire.Create, Path: "/kinds/queue/n-", ACL: open, Flags: 2},
		{Code: wire.Delete, Path: "/kinds/queue/n-0000000000", Version: -1},
		{Code: wire.CreateContainer, Path: "/kinds/container", ACL: open, Flags: 4},
		{Code: wire.Create, Path: "/kinds/container/child", ACL: open},
		{Code: wire.CreateTTL, Path: "/kinds/ttl", ACL: open, Flags: 5, TTL: (30 * year).Milliseconds()},
		{Code: wire.Create, Path: "/zookeeper/quota/kinds", ACL: open},
		{Code: wire.Create, Path: "/zookeeper/quota/kinds/zookeeper_limits", Data: []byte("count=1000,bytes=10000000"), ACL: open},
		{Code: wire.Create, Path: "/zookeeper/quota/kinds/zookeeper_stats", Data: []byte("count=0,bytes=0"), ACL: open},
		{Code: wire.Multi, Ops: []wire.Op{
			{Code: wire.Create, Path: "/kinds/multi", ACL: open},
			{Code: wire.Create, Path: "/kinds/multi/a", ACL: open},
			{Code: wire.SetData, Path: "/kinds/multi", Data: []byte("both"), Version: -1},
		}},
	} {
		if _, err := lock.Do(op); err != nil {
			return nil, err
		}
	}
	for _, p := range []string{"/kinds/lock", "/kinds/queue/e-"} {
		ephemeral.Path, ephemeral.Flags = p, 1
		if p == "/kinds/queue/e-" {
			ephemeral.Flags = 3
		}
		made, err := lock.Do(ephemeral)
		if err != nil {
			return nil, err
		}
		lock.Session.Ephemerals = append(lock.Session.Ephemerals, made.Path)
	}
	idle, err := former.Connect(quorum, former.Session{Timeout: int32(longTimeout.Milliseconds())}, 0)
	if err != nil {
		return nil, err
	}
	for _, name := range []string{"closed,16020,1", "expired,16020,2"} {
		gone, err := former.Connect(quorum, former.Session{Timeout: 4000}, 0)
		if err != nil {
			return nil, err
		}
		if _, err := lock.Do(wire.Op{Code: wire.Create, Path: "/other-" + name, ACL: open}); err != nil {
			return nil, err
		}
		if _, err := lock.Do(wire.Op{Code: wire.Create, Path: "/other-" + name + "/rs", ACL: open}); err != nil {
			return nil, err
		}
		ephemeral.Path, ephemeral.Flags = "/other-"+name+"/rs/"+name, 1
		if _, err := gone.Do(ephemeral); err != nil {
			return nil, err
		}
		if name[0] == 'c' {
			if _, err := gone.Do(wire.Op{Code: wire.CloseSession}); err != nil {
				return nil, err
			}
			continue
		}
		if err := awaitEnd(lock, ephemeral.Path); err != nil {
			return nil, err
		}
	}
	return []former.Session{lock.Session, idle.Session}, nil
}

// awaitEnd waits until an ephemeral znode has been deleted with its session.
func awaitEnd(c *former.Client, path string) error {
	for deadline := time.Now().Add(20 * time.Second); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
		all, err := c.Do(wire.Op{Code: wire.GetChildren, Path: filepath.Dir(path)})
		if err != nil || len(all.Children) == 0 {
			return err
		}
	}
	return fmt.Errorf("%s outlives its session", path)
}
