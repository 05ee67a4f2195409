package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/hquorum/hquorum"
	"github.com/hquorum/hquorum/backend"
	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/test/harness/peer"
	"github.com/hquorum/hquorum/test/release/former"
)

// recordThree records three servers, and their etcd if it is external.
func recordThree(ctx context.Context, setup, dir, out string, want *former.Expected) (err error) {
	options, folders := peer.HquorumOptions{Progress: progress}, []string{"n0/data", "n1/data", "n2/data"}
	options.Each = func(i int, own *peer.HquorumOptions) {
		name := fmt.Sprint("n", i)
		own.Dir, own.Args = filepath.Join(dir, name), append(own.Args, "--name", name)
	}
	for _, home := range []string{"n0", "n1", "n2", "etcd"} {
		if err := os.Mkdir(filepath.Join(dir, home), 0o700); err != nil {
			return err
		}
	}
	var running []interface{ Kill() error }
	kill := func() (err error) {
		for _, p := range running {
			err = errors.Join(err, p.Kill())
		}
		return err
	}
	defer func() { err = errors.Join(err, kill()) }()
	switch setup {
	case "members":
		options.Args = append([]string{"--members", former.Members}, memberArgs...)
		options.Secret = []byte(former.Secret)
	case "etcd":
		etcd, err := peer.StartEtcd(ctx, peer.EtcdOptions{Dir: filepath.Join(dir, "etcd"), Addr: former.Etcd})
		if err != nil {
			return err
		}
		running, folders = append(running, etcd), append(folders, "etcd/data")
		options.Args, options.EtcdEndpoints = serverArgs, []string{former.Etcd}
	default:
		return fmt.Errorf("unknown setup %q: use members or etcd", setup)
	}
	servers, err := peer.StartHquorums(ctx, 3, options)
	if err != nil {
		return err
	}
	for _, s := range servers {
		running = append(running, s)
	}
	if err := useThree(ctx, servers, out, want); err != nil {
		return err
	}
	if err := kill(); err != nil {
		return err
	}
	return pack(ctx, out, dir, folders...)
}

// useThree fills the quorum. For a while, a Go program takes the place of its last server.
func useThree(ctx context.Context, servers []*peer.Hquorum, out string, want *former.Expected) (err error) {
	last := servers[2]
	if last.Option("--etcd-endpoints") == "" {
		if _, _, err := peer.Leader(ctx, servers); err != nil {
			return err
		}
	}
	if err := last.Terminate(time.Minute); err != nil {
		return err
	}
	if want.Tables, err = goCluster(ctx, inPlaceOf(last)); err != nil {
		return err
	}
	if err := last.Restart(); err != nil {
		return err
	}
	for i, s := range servers {
		session, err := writeThrough(s.Addr(), fmt.Sprint("/through-n", i))
		if err != nil {
			return err
		}
		want.Sessions = append(want.Sessions, session)
	}
	return fill(ctx, servers[0], out, want)
}

// inPlaceOf returns the options with which a Go program takes the place of a stopped server.
func inPlaceOf(s *peer.Hquorum) (options hquorum.Options) {
	if endpoint := s.Option("--etcd-endpoints"); endpoint != "" {
		return hquorum.Options{Endpoints: []string{endpoint}}
	}
	options.Backend.Embedded = backend.EmbeddedConfig{Dir: s.DataDir(), Member: backend.Member{
		Name: s.Option("--name"), SecretFile: s.Option("--secret-file"),
		List: strings.FieldsFunc(s.Option("--members"), func(r rune) bool { return r == ',' }),
	}}
	return options
}

// writeThrough opens a session at one server, and creates parent with ten ephemeral children.
func writeThrough(server, parent string) (former.Session, error) {
	c, err := former.Connect(server, former.Session{Timeout: int32(longTimeout.Milliseconds())}, 0)
	if err != nil {
		return former.Session{}, err
	}
	open := []wire.ACL{{Perms: wire.PermAll, Scheme: "world", ID: "anyone"}}
	ops := []wire.Op{{Code: wire.Create, Path: parent, ACL: open}}
	for i := range 10 {
		path := fmt.Sprint(parent, "/", i)
		ops = append(ops, wire.Op{Code: wire.Create, Path: path, Data: []byte(path), ACL: open, Flags: 1})
		c.Session.Ephemerals = append(c.Session.Ephemerals, path)
	}
	_, err = c.DoAll(ops)
	return c.Session, err
}
