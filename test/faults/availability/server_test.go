//go:build linux

package availability

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-zookeeper/zk"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// server is an hquorum, an etcd or a ZooKeeper, with its machine.
type server struct {
	*lab.Machine
	index           int
	name, dir, addr string
	disk            *lab.Disk
	space           *peer.SmallDisk  // nil unless the disk is small
	hquorum         *peer.Hquorum    // nil for the other programs
	etcd            *clientv3.Client // a client of only this etcd; nil for the other programs
	links                            // only on a proxied site
	restarts        atomic.Int64
	exits           atomic.Int64 // how often it has exited by itself

	mu      sync.Mutex // held while the server is meant to be down
	process atomic.Pointer[peer.Process]
}

// supervise starts the server again within a second after it has ended, as systemd would.
func (s *server) supervise(ctx context.Context) (err error) {
	for ; err == nil && ctx.Err() == nil; time.Sleep(time.Second) {
		s.mu.Lock()
		if !s.process.Load().Alive() {
			s.exits.Add(1)
			err = s.launch()
		}
		s.mu.Unlock()
	}
	return err
}

// launch starts the server again, unless it runs.
func (s *server) launch() error {
	s.restarts.Add(1)
	if s.process.Load().Alive() {
		return nil
	}
	next, err := s.process.Load().Again()
	if err == nil {
		s.process.Store(next)
	}
	return err
}

// restart calls end, which must end or replace the process, and then starts the server again.
func (s *server) restart(end func(*peer.Process) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return errors.Join(end(s.process.Load()), s.launch())
}

// terminate sends SIGTERM, and waits as long as the systemd unit does.
func terminate(p *peer.Process) error { return p.Terminate(40 * time.Second) }

// write creates a znode in a new session.
func (s *server) write(data []byte) error {
	output, err := peer.FourLetters(s.addr, "srvr")
	if !strings.Contains(output, "Mode: ") {
		return errors.Join(fmt.Errorf("%s does not serve: %q", s.dir, output), err)
	}
	session, _, err := zk.Connect([]string{s.addr}, 40*time.Second, peer.Silent)
	if err != nil {
		return err
	}
	defer session.Close()
	_, err = session.Create("/probe-", data, zk.FlagSequence, zk.WorldACL(zk.PermAll))
	return err
}

// ready waits until the server accepts a write. On a proxied site, where the checks must know every write, it only
// waits until the server serves.
func (s *server) ready() error {
	return poll.For(context.Background(), waitLimit, s.name, func(ctx context.Context) error {
		switch {
		case s.etcd != nil:
			ctx, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			_, err := s.etcd.Get(ctx, "/")
			return err
		case s.front == nil:
			return s.write(nil)
		case !s.hquorum.Serves():
			return poll.ErrNotYet
		}
		return nil
	})
}

// incarnation returns a name for the server's current or most recent process.
func (s *server) incarnation() string { return fmt.Sprintf("%s.%d", s.name, s.restarts.Load()+1) }

// admin returns the address of an hquorum's admin port.
func (s *server) admin() string { return s.IP + ":8080" }

// runCommand runs an hquorum command against the server's admin port, and returns its output.
func (s *server) runCommand(command string) string {
	output, _ := s.Command(s.hquorum.Binary(), command, "--admin", s.admin()).Output() // findings set the exit code
	return string(output)
}

// status returns the status of an etcd, or nil.
func (s *server) status(ctx context.Context) *pb.StatusResponse {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	status, _ := s.etcd.Status(ctx, s.addr)
	return (*pb.StatusResponse)(status)
}

// id returns the member ID of an etcd, or 0.
func (s *server) id(ctx context.Context) uint64 { return s.status(ctx).GetHeader().GetMemberId() }

// leads reports whether the server is the leader, and its raft term or ZooKeeper epoch.
func (s *server) leads(ctx context.Context) (leads bool, term int) {
	if s.etcd != nil {
		status := s.status(ctx)
		return status != nil && status.Leader == status.Header.MemberId, int(status.GetRaftTerm())
	}
	if s.hquorum == nil {
		output, _ := peer.FourLetters(s.addr, "srvr") // a silent server does not lead
		_, rest, _ := strings.Cut(output, "Zxid: ")
		var zxid int64
		_, err := fmt.Sscanf(rest, "0x%x\nMode: leader", &zxid)
		return err == nil, int(zxid >> 32)
	}
	cluster, _ := s.hquorum.Members(ctx) // no members after an error
	for _, m := range cluster.Members {
		leads = leads || m.Self && m.Leader
	}
	return leads, int(cluster.Term)
}
