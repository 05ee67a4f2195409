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

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// server is an hquorum or a ZooKeeper, with its machine.
type server struct {
	*lab.Machine
	index     int
	dir, addr string
	disk      *lab.Disk
	space     *peer.SmallDisk // nil unless the disk is small
	hquorum   *peer.Hquorum   // as first started; nil for a ZooKeeper
	exits     atomic.Int64    // how often it has ended by itself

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

func (s *server) launch() error {
	next, err := s.process.Load().Again()
	if err == nil {
		s.process.Store(next)
	}
	return err
}

// restart calls end, which must end the process, and then starts the server again.
func (s *server) restart(end func(*peer.Process) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return errors.Join(end(s.process.Load()), s.launch())
}

// terminate sends SIGTERM, and waits as long as the systemd unit does.
func terminate(p *peer.Process) error { return p.Terminate(40 * time.Second) }

// write creates a znode in a new session.
func (s *server) write(data []byte) error {
	said, err := peer.FourLetters(s.addr, "srvr")
	if !strings.Contains(said, "Mode: ") {
		return errors.Join(fmt.Errorf("%s does not serve: %q", s.dir, said), err)
	}
	session, _, err := zk.Connect([]string{s.addr}, 40*time.Second, peer.Silent)
	if err != nil {
		return err
	}
	defer session.Close()
	_, err = session.Create("/probe-", data, zk.FlagSequence, zk.WorldACL(zk.PermAll))
	return err
}

// ready waits until the server takes a write.
func (s *server) ready() error {
	return poll.For(context.Background(), patience, "a write", func(context.Context) error { return s.write(nil) })
}

// leads reports whether the server is the leader, and its raft term or ZooKeeper epoch.
func (s *server) leads(ctx context.Context) (leads bool, term int) {
	if s.hquorum == nil {
		said, _ := peer.FourLetters(s.addr, "srvr") // a silent server does not lead
		_, rest, _ := strings.Cut(said, "Zxid: ")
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
