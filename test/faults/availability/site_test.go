//go:build linux

package availability

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// site is a quorum on a network of its own.
type site struct {
	t           *testing.T
	dir, secret string
	lab         *lab.Lab
	names       []*lab.NameServer
	resolver    []string
	servers     []*server
	outside     *lab.Machine // where clients and commands run
	leader      *server      // when findLeader last looked
}

// newSite prepares the machines for some servers.
func newSite(t *testing.T, servers int) *site {
	t.Helper()
	network := lab.For(t)
	check(t, peer.EnsureProgram(t.Context(), nil, "nft", "nftables"))
	q := &site{t: t, dir: peer.Folder(t), secret: rand.Text() + rand.Text(), lab: network}
	for range 2 {
		names, err := q.machine().ServeNames()
		check(t, err)
		peer.EndWith(t, names.Close)
		q.names = append(q.names, names)
	}
	var err error
	q.resolver, err = lab.Resolver(filepath.Join(q.dir, "resolv.conf"), q.names...)
	check(t, err)
	q.outside = q.machine()
	for i := range servers {
		s := &server{Machine: q.machine(), index: i, dir: filepath.Join(q.dir, fmt.Sprint("n", i))}
		check(t, os.MkdirAll(filepath.Join(s.dir, "data"), 0o700))
		s.disk, err = lab.NewDisk(filepath.Join(s.dir, "disk"), servers == 1)
		peer.Need(t, err)
		peer.EndWith(t, s.disk.Close)
		q.servers = append(q.servers, s)
	}
	return q
}

// machine adds a machine that uses the site's name servers.
func (q *site) machine() *lab.Machine {
	m, err := q.lab.Add()
	check(q.t, err)
	m.Enter = slices.Concat(m.Enter, q.resolver)
	return m
}

// shrinkDisks gives the servers disks that can be filled. Call it before start.
func (q *site) shrinkDisks() {
	for _, s := range q.servers {
		var err error
		s.space, err = peer.NewSmallDisk(filepath.Join(s.dir, "data"), 400)
		peer.Need(q.t, err)
		peer.EndWith(q.t, s.space.Close)
	}
}

// list joins the servers with commas. The format takes a server's index and its host name.
func (q *site) list(format string) string {
	var list []string
	for _, s := range q.servers {
		list = append(list, fmt.Sprintf(format, s.index, lab.Name(s.IP)))
	}
	return strings.Join(list, ",")
}

// program starts one server of a site.
type program func(*site, *server) error

// start starts all servers, and keeps them running.
func (q *site) start(run program) *site {
	q.t.Helper()
	check(q.t, each(q.servers, func(s *server) error {
		err := run(q, s)
		if err != nil {
			return err
		}
		var supervisor errgroup.Group
		supervisor.Go(func() error { return s.supervise(q.t.Context()) })
		peer.EndWith(q.t, func() error { return errors.Join(supervisor.Wait(), s.process.Load().Kill()) })
		return s.ready()
	}))
	return q
}

func zooKeeper(q *site, s *server) error {
	config := map[string]string{"initLimit": "10", "syncLimit": "5", "clientPortAddress": s.IP}
	for _, other := range q.servers {
		config[fmt.Sprint("server.", other.index+1)] = lab.Name(other.IP) + ":2888:3888"
	}
	z, err := peer.StartZooKeeper(q.t.Context(), peer.ZooKeeperOptions{
		Dir: s.dir, ID: s.index + 1, Fsync: true, Config: config, Enter: slices.Concat(s.Enter, s.disk.Enter),
	})
	if err == nil {
		s.addr = z.Addr()
		s.process.Store(z.Process)
	}
	return err
}

func (q *site) hquorum(s *server, o peer.HquorumOptions) (err error) {
	s.addr = s.IP + ":2181"
	o.Dir, o.Addr, o.Enter = s.dir, s.addr, slices.Concat(s.Enter, s.disk.Enter)
	o.Args = []string{"--admin-listen", "127.0.0.1:8080"}
	if len(q.servers) > 1 && o.EtcdEndpoints == nil {
		o.Secret = []byte(q.secret)
		o.Args = append(o.Args, "--name", fmt.Sprint("n", s.index), "--members", q.list("n%d=%s:2380"))
	}
	s.hquorum, err = peer.StartHquorum(q.t.Context(), o)
	if err == nil {
		s.process.Store(s.hquorum.Process)
	}
	return err
}

func embedded(q *site, s *server) error { return q.hquorum(s, peer.HquorumOptions{}) }

// external runs an etcd process beside each server, on the same disk.
func external(q *site, s *server) error {
	etcd, err := peer.StartEtcd(q.t.Context(), peer.EtcdOptions{
		Dir: filepath.Join(s.dir, "etcd"), Addr: s.IP + ":2379", Enter: slices.Concat(s.Enter, s.disk.Enter),
		Args: []string{
			"--name", fmt.Sprint("n", s.index), "--initial-cluster", q.list("n%d=http://%s:2380"),
			"--listen-peer-urls", "http://" + s.IP + ":2380",
			"--initial-advertise-peer-urls", "http://" + lab.Name(s.IP) + ":2380",
		},
	})
	if err != nil {
		return err
	}
	peer.EndWith(q.t, etcd.Kill)
	return q.hquorum(s, peer.HquorumOptions{EtcdEndpoints: strings.Split(q.list("%[2]s:2379"), ",")})
}

// findLeader sets q.leader, and returns its term. Without embedded members, the first server leads in term 0.
func (q *site) findLeader() (term int, err error) {
	q.leader = q.servers[0]
	if q.leader.hquorum != nil && q.leader.hquorum.Option("--members") == "" {
		return 0, nil
	}
	err = poll.For(q.t.Context(), patience, "a leader", func(context.Context) error {
		for _, s := range q.servers {
			leads, its := s.leads(q.t.Context())
			if leads {
				q.leader, term = s, its
				return nil
			}
		}
		return errors.New("no server leads")
	})
	return term, err
}
