package former

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/wire"
)

// outage is how long a Counter waits for a server. On a shared etcd, an upgrade waits until build
// 70f9f03's servers have been silent for 90 s.
const outage = 2 * time.Minute

// Counter is a client that knows all servers. It counts up in one znode, and holds an ephemeral znode next to it.
// Each write names the version that it expects, so it fails if the one before it was lost or applied twice.
type Counter struct {
	Writes, Connections int   // set by Stop
	Failure             error // of the first write that failed; set by Stop

	path    string
	servers []string
	client  *Client
	zxid    int64
	version int32
	pauses  chan time.Duration
	over    chan struct{}
	ended   sync.WaitGroup
	err     error
}

// StartCounter creates both znodes and starts counting.
func StartCounter(path string, servers ...string) (*Counter, error) {
	client, err := Connect(servers[0], Session{Timeout: 30_000}, 0)
	if err != nil {
		return nil, err
	}
	c := &Counter{Connections: 1, path: path, servers: servers, client: client, pauses: make(chan time.Duration), over: make(chan struct{})}
	open := []wire.ACL{{Perms: wire.PermAll, Scheme: "world", ID: "anyone"}}
	for _, op := range []wire.Op{
		{Code: wire.Create, Path: path, Data: []byte("0"), ACL: open},
		{Code: wire.Create, Path: c.ephemeral(), ACL: open, Flags: 1},
	} {
		if _, err := client.Do(op); err != nil {
			client.Close()
			return nil, err
		}
	}
	c.ended.Go(func() {
		defer close(c.pauses)
		c.err = c.count()
		if c.client != nil {
			c.client.Close()
		}
	})
	return c, nil
}

func (c *Counter) ephemeral() string { return c.path + "-alive" }

// Pause waits for the next write, and returns the longest time between two writes since the last call.
func (c *Counter) Pause() time.Duration { return <-c.pauses }

// Stop stops counting. It returns an error if a write or the session was lost.
func (c *Counter) Stop() error {
	close(c.over)
	c.ended.Wait()
	if c.err != nil {
		return fmt.Errorf("%s after %d writes: %w", c.path, c.Writes, c.err)
	}
	return nil
}

func (c *Counter) count() error {
	var longest time.Duration
	last := time.Now()
	for next := 1; ; next++ {
		select {
		case <-c.over:
			z, err := c.client.Do(wire.Op{Code: wire.GetData, Path: c.ephemeral()})
			if err == nil && z.Stat.EphemeralOwner != c.client.Session.ID {
				err = errors.New("the ephemeral znode is another session's")
			}
			return err
		default:
		}
		write := wire.Op{Code: wire.SetData, Path: c.path, Data: fmt.Append(nil, next), Version: c.version}
		done, err := c.client.Do(write)
		if err != nil {
			c.Failure = cmp.Or(c.Failure, err)
			if err := c.resume(next); err != nil {
				return err
			}
			continue
		}
		c.Writes, c.zxid, c.version = next, done.Stat.Mzxid, c.version+1
		longest, last = max(longest, time.Since(last)), time.Now()
		select {
		case c.pauses <- longest:
			longest = 0
		default:
		}
	}
}

// resume tries each server until one accepts the session, and checks that the last acknowledged
// write is there. The write that was in flight may or may not be.
func (c *Counter) resume(attempted int) (err error) {
	session := c.client.Session
	c.client.Close()
	end := time.Now().Add(outage)
	for i := 0; ; i++ {
		c.client, err = Connect(c.servers[i%len(c.servers)], session, c.zxid)
		if err == nil {
			break
		}
		if time.Now().After(end) || !away(err) {
			return err
		}
		time.Sleep(50 * time.Millisecond)
	}
	c.Connections++
	z, err := c.client.Do(wire.Op{Code: wire.GetData, Path: c.path})
	if err != nil {
		return err
	}
	n := 0
	if _, err := fmt.Sscan(string(z.Data), &n); err != nil || n != c.Writes && n != attempted {
		return fmt.Errorf("it reads %q after write %d of %d was acknowledged", z.Data, c.Writes, attempted)
	}
	c.Writes, c.version = n, z.Stat.Version
	return nil
}

// away reports whether err means that no server listens, or that the server is not ready, has just exited, or is slow.
func away(err error) bool {
	return slices.ContainsFunc([]error{io.EOF, syscall.ECONNREFUSED, syscall.ECONNRESET, syscall.EPIPE, os.ErrDeadlineExceeded}, func(e error) bool { return errors.Is(err, e) })
}
