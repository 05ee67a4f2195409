package move

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

var rounds = flag.Int("rounds", 2, "how often TestAgain moves there and back")

// TestAgainAndAgainLosesNoWrite moves to hquorum and back while clients write all the time, and kills a process at each
// step: the ensemble's leader, hquorum while it copies, and hquorum after it has taken over. Every
// other round kills all ZooKeeper servers and hquorum at once, before the move.
func TestAgainAndAgainLosesNoWrite(t *testing.T) {
	suite.In(t, suite.Move)
	z := startEnsemble(t)
	withCounters(t, z, func(clients []*counter) {
		for round := range *rounds {
			roundTrip(t, z, clients, round)
		}
	})
}

// roundTrip moves to hquorum and back once.
func roundTrip(t *testing.T, z *zookeepers, clients []*counter, round int) {
	t.Helper()
	logLine := func(line string) { t.Log(line) }
	late := fmt.Sprintf("/late-%d", round)
	exists, _, event, err := clients[0].conn.ExistsW(late)
	if err != nil || exists {
		t.Fatal(exists, err)
	}
	m := join(t, z)
	killLeader(t, z)
	if err := m.Restart(); err != nil {
		t.Fatalf("hquorum join after kill -9: %v", err)
	}
	poll.Until(t, time.Minute, "the copy to be up to date", func() bool { return readyToMove(t, m) })
	var logs []string
	if round%2 == 1 {
		for _, s := range z.servers {
			if err := s.Kill(); err != nil {
				t.Fatal(err)
			}
			logs = append(logs, "--logs", filepath.Join(s.Dir, "data"))
		}
		if err := m.Restart(); err != nil {
			t.Fatalf("hquorum join without its ZooKeeper: %v", err)
		}
	}
	if err := m.Move(t.Context(), z.servers, logLine, logs...); err != nil {
		t.Fatal(err)
	}
	if err := m.Restart(); err != nil {
		t.Fatalf("hquorum that has moved after kill -9: %v", err)
	}
	if _, err := clients[1].conn.Create(late, nil, 0, zk.WorldACL(zk.PermAll)); err != nil {
		t.Errorf("round %d: %v", round, err)
	}
	select {
	case <-event:
	case <-time.After(timeout * time.Millisecond):
		t.Errorf("round %d: a watch that was set at the ZooKeeper does not fire at hquorum", round)
	}
	if err := m.Leave(t.Context(), z.servers, logLine); err != nil {
		t.Fatal(err)
	}
}

// withCounters calls do while four clients keep incrementing counters. No acknowledged write may be lost or applied
// twice, and no client's session may end.
func withCounters(t *testing.T, z *zookeepers, do func([]*counter)) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var counting sync.WaitGroup
	clients := make([]*counter, 4)
	for i := range clients {
		clients[i] = newCounter(t, z, i)
		counting.Go(func() { clients[i].run(ctx, t) })
	}
	do(clients)
	time.Sleep(time.Second) // let them count a little longer
	cancel()
	counting.Wait()
	for _, c := range clients {
		c.verify(t)
	}
}

// killLeader kills the ensemble's leader and restarts it.
func killLeader(t *testing.T, z *zookeepers) {
	t.Helper()
	conn, err := z.Dial(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	conn.Close()
	for i, s := range z.Voters().Servers {
		if s == z.Leader() {
			if err := z.servers[i].Restart(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// readyToMove reports whether a move could begin.
func readyToMove(t *testing.T, m *peer.Hquorum) bool {
	t.Helper()
	return m.Command(t.Context(), "move", "--data-dir", m.DataDir(), "--dry-run") == nil
}

// counter is a client that increments a number in one znode, and holds an ephemeral znode.
type counter struct {
	conn          *zk.Conn
	path, lock    string
	session       int64
	count         int   // the last acknowledged value
	mzxid         int64 // the zxid of that write
	unknownWrites int   // writes with an unknown outcome
}

func newCounter(t *testing.T, z *zookeepers, i int) *counter {
	t.Helper()
	dial := peer.ReconnectDialer(&z.standaloneRestarts, timeout*time.Millisecond/4)
	conn, _, err := zk.Connect(z.addresses(), timeout*time.Millisecond, zk.WithDialer(dial), peer.Silent)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.Close)
	c := &counter{conn: conn, path: fmt.Sprintf("/count-%d", i), lock: fmt.Sprintf("/lock-%d", i)}
	if _, err := conn.Create(c.path, []byte("0"), 0, zk.WorldACL(zk.PermAll)); err != nil {
		t.Fatal(err)
	}
	if _, err := conn.Create(c.lock, nil, zk.FlagEphemeral, zk.WorldACL(zk.PermAll)); err != nil {
		t.Fatal(err)
	}
	c.session = conn.SessionID()
	return c
}

// run increments the number until ctx ends.
func (c *counter) run(ctx context.Context, t *testing.T) {
	for ctx.Err() == nil {
		stat, err := c.conn.Set(c.path, []byte(strconv.Itoa(c.count+1)), int32(c.count))
		switch {
		case err == nil:
			c.recordWrite(t, c.count+1, stat)
		case errors.Is(err, zk.ErrSessionExpired):
			t.Errorf("%s: the session has ended", c.path)
			return
		default: // the write may have been applied
			c.unknownWrites++
			time.Sleep(10 * time.Millisecond)
			data, stat, err := c.conn.Get(c.path)
			if err != nil {
				continue
			}
			n, err := strconv.Atoi(string(data))
			if err != nil || n != c.count && n != c.count+1 {
				t.Errorf("%s has %q, and %d was acknowledged", c.path, data, c.count)
				return
			}
			if n > c.count {
				c.recordWrite(t, n, stat)
			}
		}
	}
}

// recordWrite checks and records a write that is known to have been applied.
func (c *counter) recordWrite(t *testing.T, n int, stat *zk.Stat) {
	if int(stat.Version) != n || stat.Mzxid <= c.mzxid {
		t.Errorf("%s: version %d and zxid 0x%x for the change %d, after 0x%x",
			c.path, stat.Version, stat.Mzxid, n, c.mzxid)
	}
	c.count, c.mzxid = n, stat.Mzxid
}

// verify checks at the end that the count, the ephemeral znode and the session are intact.
func (c *counter) verify(t *testing.T) {
	t.Helper()
	data, _, err := c.conn.Get(c.path)
	if err != nil || string(data) != strconv.Itoa(c.count) || c.count < 100 {
		t.Errorf("%s has %q, %v, and %d were acknowledged", c.path, data, err, c.count)
	}
	_, stat, err := c.conn.Get(c.lock)
	if err != nil || stat.EphemeralOwner != c.session || c.conn.SessionID() != c.session {
		t.Errorf("%s: %+v, %v; the session was %x, and is %x", c.lock, stat, err, c.session, c.conn.SessionID())
	}
	t.Logf("%s: %d writes, %d of them in doubt", c.path, c.count, c.unknownWrites)
}
