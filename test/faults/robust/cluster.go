package robust

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/internal/base/pause"
	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/link"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// size is the number of etcds, and of hquorums.
const size = 3

// member is one etcd.
type member struct {
	name  string
	front *link.Link // before its peer port
	peer  string     // that port, host:port
	disk  *lab.Disk  // nil if this machine has no slow disks

	mu     sync.Mutex // of start, kill and stop
	etcd   *peer.Etcd
	id     uint64
	client *clientv3.Client // of this member alone, past all links
}

// server is one hquorum.
type server struct {
	name  string
	front *link.Link       // before it
	back  [size]*link.Link // to each member
	side  *link.Link       // before where it takes the writes of other servers

	lives atomic.Int64

	mu   sync.Mutex // of start and kill
	proc *peer.Hquorum
}

// life names the process that runs, or ran last.
func (s *server) life() string { return fmt.Sprintf("%s.%d", s.name, s.lives.Load()) }

// cluster is all processes and links.
type cluster struct {
	dir     string
	names   names
	members [size]*member
	servers [size]*server
	running sync.WaitGroup // restarts
}

// freeAddr is a free port's.
func freeAddr() (string, error) {
	port, err := peer.FreePort()
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)), err
}

// startCluster starts everything; with turns no server writes for others. watch is called for each etcd before the first hquorum is started. What it returns must
// be stopped, also with an error.
func startCluster(ctx context.Context, dir string, turns bool, watch func(*member)) (*cluster, error) {
	c := &cluster{dir: dir, names: startNames(dir)}
	for i := range c.members {
		m := &member{name: "m" + strconv.Itoa(i+1)}
		c.members[i] = m
		var err error
		m.disk, err = lab.NewDisk(filepath.Join(dir, m.name+".disk"), false)
		if err != nil && !errors.Is(err, errors.ErrUnsupported) {
			return c, err
		}
		if m.peer, err = freeAddr(); err != nil {
			return c, err
		}
		if m.front, err = link.New(m.peer, link.Options{Source: link.EtcdMember}); err != nil {
			return c, err
		}
	}
	if err := each(size, func(i int) error { return c.startMember(ctx, i, "new") }); err != nil {
		return c, err
	}
	for _, m := range c.members {
		watch(m)
	}
	for i := range c.servers {
		s := &server{name: "s" + strconv.Itoa(i+1)}
		c.servers[i] = s
		for k, m := range c.members {
			var err error
			if s.back[k], err = link.New(m.etcd.Endpoint(), link.Options{}); err != nil {
				return c, err
			}
		}
	}
	return c, each(size, func(i int) error { return c.servers[i].start(ctx, dir, turns, c.names) })
}

// each does something for 0 to n - 1 at once.
func each(n int, do func(i int) error) error {
	errs := make([]error, n)
	var all sync.WaitGroup
	for i := range n {
		all.Go(func() { errs[i] = do(i) })
	}
	all.Wait()
	return errors.Join(errs...)
}

// initial is etcd's --initial-cluster.
func (c *cluster) initial() string {
	var list []string
	for _, m := range c.members {
		list = append(list, m.name+"=http://"+m.front.Addr())
	}
	return strings.Join(list, ",")
}

// startMember starts member i without data; state is etcd's --initial-cluster-state.
func (c *cluster) startMember(ctx context.Context, i int, state string) error {
	m := c.members[i]
	dir, err := os.MkdirTemp(c.dir, m.name+"-")
	if err != nil {
		return err
	}
	var enter []string
	if m.disk != nil {
		enter = m.disk.Enter
	}
	etcd, err := peer.StartEtcd(ctx, peer.EtcdOptions{Dir: dir, Enter: enter, Args: []string{
		"--name", m.name, "--listen-peer-urls", "http://" + m.peer, "--initial-advertise-peer-urls", "http://" + m.front.Addr(),
		"--initial-cluster", c.initial(), "--initial-cluster-state", state, "--snapshot-count", "100",
		"--quota-backend-bytes", strconv.Itoa(64 << 20), "--log-level", "warn",
	}})
	if err != nil {
		return err
	}
	client, err := dial(etcd.Endpoint())
	if err != nil {
		return errors.Join(err, etcd.Stop())
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	status, err := client.Status(ctx, etcd.Endpoint())
	m.mu.Lock()
	defer m.mu.Unlock()
	m.etcd, m.client = etcd, client
	if err == nil {
		m.id = status.Header.MemberId
	}
	return err
}

// hex is how etcd writes the member's id between members.
func (m *member) hex() string { return strconv.FormatUint(m.id, 16) }

// leader returns the member that leads, nil if none says so.
func (c *cluster) leader(ctx context.Context) *member {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	for _, m := range c.members {
		status, err := m.client.Status(ctx, m.etcd.Endpoint())
		if err != nil {
			continue
		}
		for _, l := range c.members {
			if l.id == status.Leader {
				return l
			}
		}
	}
	return nil
}

// start starts the server for the first time.
func (s *server) start(ctx context.Context, dir string, turns bool, names names) error {
	var endpoints []string
	for _, l := range s.back {
		endpoints = append(endpoints, names.of(l))
	}
	relay, err := freeAddr()
	if err != nil {
		return err
	}
	if s.side, err = link.New(relay, link.Options{}); err != nil {
		return err
	}
	if turns {
		relay = "off"
	}
	proc, err := peer.StartHquorum(ctx, peer.HquorumOptions{
		Dir: filepath.Join(dir, s.name), EtcdEndpoints: endpoints, Admin: true, Env: []string{"GOMAXPROCS=1", "NO_COLOR=1"},
		Enter: names.enter,
		Args: []string{
			"--tick-time", "1000", "--min-session-timeout", "2000", "--max-client-cnxns", "0",
			"--container-check-interval", "1000", "--relay-listen", relay, "--relay-advertise", names.of(s.side),
		},
	})
	if err != nil {
		return err
	}
	s.proc = proc
	s.lives.Store(1)
	s.front, err = link.New(proc.Addr(), link.Options{})
	return err
}

// kill is kill -9.
func (s *server) kill() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.proc.Kill()
}

// restart starts the server again, when what it needs is there.
func (s *server) restart(ctx context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lives.Add(1)
	var err error
	for ctx.Err() == nil {
		if err = s.proc.Restart(); err == nil {
			return nil
		}
		_ = pause.For(ctx, 100*time.Millisecond)
	}
	return err
}

// replace stops the server in order, and starts it again as another build.
func (s *server) replace(ctx context.Context, binary string) error {
	s.mu.Lock()
	err := s.proc.Terminate(20 * time.Second)
	s.proc.Replace(binary)
	s.mu.Unlock()
	return errors.Join(err, s.restart(ctx))
}

// stop ends everything. The error is that of what did not end as it should.
func (c *cluster) stop() error {
	c.running.Wait()
	var errs []error
	if c.names.server != nil {
		errs = append(errs, c.names.server.Close())
	}
	for _, s := range c.servers {
		if s == nil {
			continue
		}
		if s.proc != nil {
			errs = append(errs, s.proc.Kill())
		}
		for _, l := range append(s.back[:], s.front, s.side) {
			if l != nil {
				errs = append(errs, l.Close())
			}
		}
	}
	for _, m := range c.members {
		if m == nil {
			continue
		}
		if m.etcd != nil {
			errs = append(errs, m.etcd.Kill())
		}
		if m.disk != nil {
			errs = append(errs, m.disk.Close())
		}
		if m.front != nil {
			errs = append(errs, m.front.Close())
		}
	}
	return errors.Join(errs...)
}
