//go:build linux

package availability

import (
	"cmp"
	"errors"
	"sync"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestDeposedLeaderOnSlowDisksDropsItsClientsInTime makes all disks slow, so that the leader renews its lease without a
// read, and the servers use longer timeouts. Then the followers lose the leader and their disks recover, so that they
// expire its sessions as early as they can. The old leader must disconnect its clients as quickly as on fast disks, and
// a session must last for its full timeout after each request that succeeded.
func TestDeposedLeaderOnSlowDisksDropsItsClientsInTime(t *testing.T) {
	suite.In(t, suite.BadMember)
	t.Parallel()
	for _, name := range []string{"cut-off", "stalled", "log-stalled"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			depose(t, troubles[name])
		})
	}
}

func depose(t *testing.T, cause trouble) {
	// The server's limit on silence starts with the next probe. The rest of sentAwayWithin is slack for a busy machine.
	// Slow disks would add 10 s.
	const short, long, sentAwayWithin = 4 * time.Second, 40 * time.Second, 13 * time.Second
	q := newSite(t, members.size)
	q.diskSize = largeDisk
	members.start(q)
	_, err := q.findLeader()
	check(t, err)
	old, other := q.leader, q.followers()[0]
	watcher := peer.Client(t, other.addr, 2*long)
	staying, moving := openRaw(t, old, wire.ConnectResponse{}, short), openRaw(t, old, wire.ConnectResponse{}, long)
	check(t, staying.call(wire.Op{Code: wire.Create, Path: "/staying", ACL: openACL, Flags: 1}))
	check(t, moving.call(wire.Op{Code: wire.Create, Path: "/moving", ACL: openACL, Flags: 1}))
	write := wire.Op{Code: wire.SetData, Path: "/moving", Version: -1}
	stopStaying, stopMoving := staying.repeat(t, wire.Op{Code: wire.Ping}), moving.repeat(t, write)

	for _, s := range q.servers {
		s.disk.Slow(1000*ms, 3000*ms)
		defer s.disk.Heal()
	}
	time.Sleep(10 * time.Second)
	if leads, err := old.leads(t.Context()); !leads {
		t.Fatalf("got no lead at %s (%v); want slow disks to cause no election", old.name, err)
	}
	for _, s := range q.followers() {
		s.disk.Heal()
	}
	struck := time.Now()
	var trouble errgroup.Group
	defer func() { _ = trouble.Wait() }() // only if the test fails early
	trouble.Go(func() error { return cause(q, []*server{old}, 25*time.Second) })

	time.Sleep(5 * time.Second)
	moved := openRaw(t, other, moving.session, long)
	movedAt, stopMoved := time.Now(), moved.repeat(t, write)
	poll.Until(t, waitLimit, "the end of the session that stays", func() bool {
		found, _, err := watcher.Exists("/staying")
		return err == nil && !found
	})
	ended := time.Now()
	check(t, trouble.Wait())
	check(t, old.ready())
	healed := time.Now()
	stopStaying()
	stopMoving()
	stopMoved()

	t.Logf("after the trouble began: last answer %v, closed %v, session ended %v",
		staying.lastSuccess.Sub(struck).Round(ms), staying.closedAt.Sub(struck).Round(ms), ended.Sub(struck).Round(ms))
	if staying.closedAt.Before(struck) || moving.closedAt.Before(struck) {
		t.Error("a client was disconnected before the trouble; want it to stay on slow disks")
	}
	atMost(t, "time until the client is sent away", staying.closedAt.Sub(struck), sentAwayWithin)
	if lived := ended.Sub(staying.lastSuccess); lived < short {
		t.Errorf("the session lived for %v after a request that was answered; want at least %v", lived, short)
	}
	if moving.lastSuccess.After(movedAt) {
		t.Errorf("the old leader did a write %v after the session had moved; want none",
			moving.lastSuccess.Sub(movedAt))
	}
	if found, _, err := watcher.Exists("/moving"); !found || moved.closedAt.Before(healed) {
		t.Errorf("the session that has moved: got its znode: %t (%v), and a connection for %v; want both to last",
			found, err, moved.closedAt.Sub(movedAt))
	}
}

// rawClient is a client that never times out its connection, and never reconnects.
type rawClient struct {
	*wire.Conn
	session     wire.ConnectResponse
	lastSuccess time.Time // when it sent the last request that succeeded
	closedAt    time.Time
}

// openRaw resumes a session at s, or opens one.
func openRaw(t *testing.T, s *server, session wire.ConnectResponse, timeout time.Duration) *rawClient {
	c := &rawClient{}
	request := wire.ConnectRequest{
		Timeout: int32(timeout.Milliseconds()), SessionID: session.SessionID, Password: make([]byte, 16),
	}
	copy(request.Password, session.Password)
	poll.UntilNil(t, waitLimit, "a session", func() (err error) {
		if c.Conn, err = wire.Dial(s.addr); err != nil {
			return err
		}
		if c.session, err = c.Handshake(request.Frame(), waitLimit); err != nil {
			_ = c.Close() // the server may have done so
		}
		return err
	})
	if c.session.SessionID == 0 {
		t.Fatalf("%s says that the session has expired; want it to live", s.name)
	}
	return c
}

func (c *rawClient) call(op wire.Op) error {
	sent := time.Now()
	_, err := c.Write(op.Frame(1))
	answer, readErr := c.Read(waitLimit)
	if err = cmp.Or(err, readErr); err != nil {
		return err
	}
	if answer.Err != wire.OK {
		return errors.New(answer.Err.String())
	}
	c.lastSuccess = sent
	return nil
}

// repeat sends a request again and again, until it fails or stop closes the connection.
func (c *rawClient) repeat(t *testing.T, op wire.Op) (stop func()) {
	var running sync.WaitGroup
	running.Go(func() {
		for c.call(op) == nil {
			time.Sleep(100 * ms)
		}
		c.closedAt = time.Now()
	})
	stop = func() {
		_ = c.Close() // it may be closed already
		running.Wait()
	}
	t.Cleanup(stop)
	return stop
}
