package members

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// A session with more ephemeral znodes than fit into one record ends when the first of them is deleted. The rest must
// follow long before another timeout has passed.
func TestLargeSessionEndsCompletely(t *testing.T) {
	suite.In(t, suite.Faults)
	old, err := peer.ReleasedHquorum(t.Context(), peer.LastRelease, nil)
	peer.Need(t, err)
	setups := map[string]func(*testing.T) []*peer.Hquorum{
		"members": func(t *testing.T) []*peer.Hquorum { return peer.Serve(t, 3, peer.HquorumOptions{}) },
		"own etcd": func(t *testing.T) []*peer.Hquorum {
			etcd, err := peer.StartEtcdCluster(t.Context(), 1, nil)
			peer.Need(t, err)
			peer.Own(t, etcd[0])
			return peer.Serve(t, 3, peer.HquorumOptions{EtcdEndpoints: []string{etcd[0].Endpoint()}})
		},
		"beside two members of the last release": func(t *testing.T) []*peer.Hquorum {
			return peer.Serve(t, 3, peer.HquorumOptions{Each: func(i int, own *peer.HquorumOptions) {
				if i > 0 {
					own.Binary = old
				}
			}})
		},
	}
	for name, start := range setups {
		t.Run(name, func(t *testing.T) {
			servers := start(t)
			t.Run("it returns midway", func(t *testing.T) {
				c := newLargeSession(t, servers[0], servers[1], "/returns", 10*time.Second)
				c.dial.Store(new(string))
				(<-c.sockets).Close()
				<-c.firstGone
				c.dial.Store(new(servers[1].Addr()))
				c.checkEnded(t)
			})
			t.Run("it is closed", func(t *testing.T) {
				c := newLargeSession(t, servers[0], servers[1], "/closed", 3*time.Minute)
				c.owner.Close()
				c.checkEnded(t)
			})
			t.Run("its server is killed midway", func(t *testing.T) {
				c := newLargeSession(t, servers[0], servers[1], "/killed", 3*time.Minute)
				go c.owner.Close()
				<-c.firstGone
				peer.Need(t, servers[0].Kill())
				c.checkEnded(t)
			})
			for _, s := range servers[1:] {
				if s.Said("checksum") {
					t.Errorf("%s objects to a checksum:\n%s", s.Name, s.LogTail(30))
				}
			}
		})
	}
}

// largeSession is a session with 20 MB of ephemeral znodes, and another one that watches them.
type largeSession struct {
	parent       string
	owner, other *zk.Conn
	session      int64
	dial         atomic.Pointer[string] // where the owner connects
	sockets      chan net.Conn
	firstGone    <-chan zk.Event
}

func newLargeSession(t *testing.T, at, other *peer.Hquorum, parent string, timeout time.Duration) *largeSession {
	t.Helper()
	c := &largeSession{
		parent: parent, sockets: make(chan net.Conn, 1), other: peer.Client(t, other.Addr(), time.Minute),
	}
	c.dial.Store(new(at.Addr()))
	c.owner = peer.ClientThrough(t, func(network, _ string, limit time.Duration) (net.Conn, error) {
		poll.Until(t, time.Minute, "an address", func() bool { return *c.dial.Load() != "" })
		socket, err := net.DialTimeout(network, *c.dial.Load(), limit)
		select {
		case c.sockets <- socket:
		default:
		}
		return socket, err
	}, at.Addr(), timeout)
	acl := zk.WorldACL(zk.PermAll)
	_, err := c.owner.Create(parent, nil, 0, acl)
	peer.Need(t, err)
	path := func(i int) string { return fmt.Sprintf("%s/%05d%s", parent, i, strings.Repeat("x", 2000)) }
	var creates []any
	for i := range 10_000 {
		creates = append(creates, &zk.CreateRequest{Path: path(i), Acl: acl, Flags: zk.FlagEphemeral})
	}
	for some := range slices.Chunk(creates, 100) {
		_, err := c.owner.Multi(some...)
		peer.Need(t, err)
	}
	c.session = c.owner.SessionID()
	_, err = c.other.Sync(parent)
	peer.Need(t, err)
	_, _, c.firstGone, err = c.other.GetW(path(0))
	peer.Need(t, err)
	return c
}

func (c *largeSession) checkEnded(t *testing.T) {
	t.Helper()
	poll.UntilNil(t, time.Minute, "the end of the session", func() error {
		_, stat, err := c.other.Exists(c.parent)
		if err == nil && stat.NumChildren > 0 {
			return fmt.Errorf("%d znodes are left", stat.NumChildren)
		}
		return err
	})
	poll.Until(t, time.Minute, "the owner to lose its session", func() bool {
		_, _, err := c.owner.Exists("/")
		return errors.Is(err, zk.ErrConnectionClosed) || c.owner.SessionID() != c.session
	})
}
