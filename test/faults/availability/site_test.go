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
	t              *testing.T
	dir, secret    string
	lab            *lab.Lab
	nameServers    []*lab.NameServer
	resolver       []string
	args, etcdArgs []string     // extra arguments for hquorum and for etcd
	diskSize       int          // in MiB; 0 if the servers share the real disk
	servers        []*server    // where clients connect
	voters         []*server    // the same servers, or their external etcds
	proxied        bool         // connections go through proxies: see links
	noRelay        bool         // on a proxied site, no server forwards its writes to another
	outside        *lab.Machine // where clients and commands run
	leader         *server      // the voter that led at the last call of findLeader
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
		q.nameServers = append(q.nameServers, names)
	}
	var err error
	q.resolver, err = lab.Resolver(filepath.Join(q.dir, "resolv.conf"), q.nameServers...)
	check(t, err)
	q.outside = q.machine()
	for i := range servers {
		s := q.newServer("n", i)
		s.disk, err = lab.NewDisk(filepath.Join(s.dir, "disk"), servers == 1)
		peer.Need(t, err)
		peer.EndWith(t, s.disk.Close)
		q.servers = append(q.servers, s)
	}
	q.voters = q.servers
	return q
}

func (q *site) newServer(kind string, index int) *server {
	s := &server{Machine: q.machine(), index: index, name: fmt.Sprint(kind, index)}
	s.dir = filepath.Join(q.dir, s.name)
	check(q.t, os.MkdirAll(filepath.Join(s.dir, "data"), 0o700))
	q.t.Cleanup(func() {
		if s.space != nil {
			// Copying the data back would delay the fsyncs of other sites. The mount point cannot be removed.
			_ = os.RemoveAll(filepath.Join(s.dir, "data"))
			check(q.t, s.space.Close())
		}
	})
	return s
}

// external reports whether the servers run on external etcds.
func (q *site) external() bool { return q.voters[0] != q.servers[0] }

// all returns the servers and their etcds.
func (q *site) all() []*server {
	if q.external() {
		return slices.Concat(q.voters, q.servers)
	}
	return q.servers
}

// machine adds a machine that uses the site's name servers.
func (q *site) machine() *lab.Machine {
	m, err := q.lab.Add()
	check(q.t, err)
	m.Enter = slices.Concat(m.Enter, q.resolver)
	return m
}

// The sizes of disks, in MiB. A small one fills quickly, but status warns about it even while it is empty.
const smallDisk, roomyDisk, largeDisk = 400, 1280, 4096

// mountDisk moves the data of a stopped server into memory.
func (s *server) mountDisk(size int) (err error) {
	s.space, err = peer.NewSmallDisk(filepath.Join(s.dir, "data"), size)
	return err
}

// shrinkDisks restarts some servers on disks that can be filled.
func shrinkDisks(servers []*server, size int) error {
	return each(servers, func(s *server) error {
		if s.space != nil {
			return nil
		}
		return errors.Join(s.restart(func(p *peer.Process) error {
			return errors.Join(p.Kill(), s.mountDisk(size))
		}), s.ready())
	})
}

// joinServers joins some servers with commas. The format takes a server's name and its host name.
func joinServers(servers []*server, format string) string {
	var items []string
	for _, s := range servers {
		items = append(items, fmt.Sprintf(format, s.name, lab.Name(s.IP)))
	}
	return strings.Join(items, ",")
}

// run starts some servers, and keeps them running.
func (q *site) run(servers []*server, start func(*server) error) {
	q.t.Helper()
	if q.diskSize > 0 {
		peer.Need(q.t, each(servers, func(s *server) error { return s.mountDisk(q.diskSize) }))
	}
	check(q.t, each(servers, func(s *server) error {
		err := start(s)
		if err != nil {
			return err
		}
		var supervisor errgroup.Group
		supervisor.Go(func() error { return s.supervise(q.t.Context()) })
		peer.EndWith(q.t, func() error { return errors.Join(supervisor.Wait(), s.process.Load().Kill()) })
		return s.ready()
	}))
}

// currentLeader returns the leader, and its term. A single server leads in term 0.
func (q *site) currentLeader() (leader *server, term int, err error) {
	if len(q.voters) == 1 {
		return q.voters[0], 0, nil
	}
	err = poll.For(q.t.Context(), waitLimit, "a leader", func(ctx context.Context) error {
		for _, s := range q.voters {
			leads, its := s.leads(ctx)
			if leads {
				leader, term = s, its
				return nil
			}
		}
		return errors.New("no server leads")
	})
	return leader, term, err
}

// findLeader sets q.leader, and returns its term.
func (q *site) findLeader() (term int, err error) {
	q.leader, term, err = q.currentLeader()
	return term, err
}
