package drill

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/test/release/former"
)

// clients write to whichever server listens on each machine. They forget their last zxid, and replace an expired
// session, so that only hquorum and its advice protect them from a second quorum.
type clients struct {
	*site
	gate  sync.RWMutex // locked while nobody may write
	acked sync.Map     // the names of the acknowledged znodes
	count [3]atomic.Int64
}

const (
	sessionMs     = 8000
	writeInterval = 700 * time.Millisecond
)

func connect(host string, seen int64) (*former.Client, error) {
	return former.Connect(host+":2181", former.Session{Timeout: sessionMs}, seen)
}

func startClients(s *site) *clients {
	c := &clients{site: s}
	var writing sync.WaitGroup
	s.Cleanup(writing.Wait)
	for i := range s.hosts {
		writing.Go(func() {
			var session former.Session
			for ; s.Context().Err() == nil; time.Sleep(writeInterval) {
				c.write(i, &session)
			}
		})
	}
	return c
}

// write connects, and writes until the first error.
func (c *clients) write(i int, session *former.Session) {
	session.Timeout = sessionMs
	conn, err := former.Connect(c.hosts[i]+":2181", *session, 0)
	if err != nil {
		if strings.Contains(err.Error(), "has expired") {
			*session = former.Session{}
		}
		return
	}
	*session = conn.Session
	defer conn.Close()
	everybody := []wire.ACL{{Perms: 31, Scheme: "world", ID: "anyone"}}
	for ; err == nil && c.Context().Err() == nil; time.Sleep(writeInterval) {
		name := fmt.Sprint(i+1, "-", time.Now().Format("15:04:05.000"))
		c.gate.RLock()
		if _, err = conn.Do(wire.Op{Code: wire.Create, Path: "/" + name, ACL: everybody}); err == nil {
			c.acked.Store(name, true)
			c.count[i].Add(1)
		}
		c.gate.RUnlock()
	}
}

// check waits until each machine acknowledges a new write, and verifies that it has all earlier ones. It returns the
// zxid of a recent write.
func (c *clients) check() (zxid int64) {
	c.Helper()
	before := []int64{c.count[0].Load(), c.count[1].Load(), c.count[2].Load()}
	for i, host := range c.hosts {
		poll.Until(c, limit, "a write at "+host, func() bool { return c.count[i].Load() > before[i] })
		missing := map[string]bool{}
		for name := range c.acked.Range {
			missing[name.(string)] = true
		}
		var root wire.Reply
		poll.UntilNil(c, limit, "the tree at "+host, func() (err error) { root, err = readRoot(host); return err })
		for _, name := range root.Children {
			delete(missing, name)
		}
		if len(missing) > 0 {
			c.Fatalf("%s has lost %d acknowledged writes, such as %s; want none",
				host, len(missing), slices.Min(slices.Collect(maps.Keys(missing))))
		}
		zxid = root.Stat.Pzxid
	}
	return zxid
}

// readRoot lists the root. Its new session is a write, so the server has caught up.
func readRoot(host string) (wire.Reply, error) {
	conn, err := connect(host, 0)
	if err != nil {
		return wire.Reply{}, err
	}
	defer conn.Close()
	root, err := conn.Do(wire.Op{Code: wire.GetChildren2, Path: "/"})
	_, _ = conn.Do(wire.Op{Code: wire.CloseSession}) // otherwise it expires
	return root, err
}
