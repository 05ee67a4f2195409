// Package acked runs writing clients while a test breaks their quorum, and then checks the responses that they got: no
// acknowledged write is lost, none is applied twice, partially or out of order, zxids increase, and sessions survive.
package acked

import (
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const (
	sessionTimeout = 30 * time.Second // long enough for a kill and a restart
	waitLimit      = 2 * time.Minute
)

var openACL = zk.WorldACL(zk.PermAll)

// Load is a group of writing clients.
type Load struct {
	Parent                   string // the znode below which they write
	Writers                  []*Writer
	Acknowledged, Unanswered atomic.Int64

	t       testing.TB
	stopped atomic.Bool
	running sync.WaitGroup
}

// Writer is a client with one session. Its writes are numbered from 1. In turn, they set Root/counter to their number,
// do so in a multi that also creates Root/mNUMBER, and create a sequential znode.
type Writer struct {
	Root string

	conn           *zk.Conn
	servers        *rotation
	session        int64
	writes         atomic.Int64 // how many writes were acknowledged
	longestPause   atomic.Int64 // the longest time between two acknowledged writes
	outcomeUnknown bool         // the last request got no answer
	created        sync.Map     // the data of the acknowledged znodes, by their paths
	counter        int          // the last acknowledged value
	stat           zk.Stat      // the counter's stat at that value
	tries          int32        // attempts to write the counter since then
}

// Start starts n writers. Each has all addresses, and connects first to the one after the previous writer's.
func Start(t testing.TB, n int, addresses ...string) *Load {
	t.Helper()
	return start(t, n, 1, addresses)
}

// Count starts writers that only set their counters, so the tree does not grow.
func Count(t testing.TB, n int, addresses ...string) *Load {
	t.Helper()
	return start(t, n, 3, addresses)
}

func start(t testing.TB, n, step int, addresses []string) *Load {
	t.Helper()
	l := &Load{t: t, Parent: fmt.Sprint("/acked-", time.Now().UnixNano())}
	for i := range n {
		servers := &rotation{addresses: addresses, next: i}
		conn, _, err := zk.Connect(addresses, sessionTimeout, zk.WithHostProvider(servers), peer.Silent)
		peer.Need(t, err)
		t.Cleanup(conn.Close)
		w := &Writer{Root: fmt.Sprint(l.Parent, "/w", i), conn: conn, servers: servers}
		create := func(path string, flags int32) {
			_, err := w.conn.Create(path, nil, flags, openACL)
			if err != nil {
				t.Fatalf("create %s: %v", path, err)
			}
		}
		if i == 0 {
			create(l.Parent, 0)
		}
		create(w.Root, 0)
		create(w.Root+"/counter", 0)
		create(w.Root+"/alive", zk.FlagEphemeral)
		w.session = w.conn.SessionID()
		l.Writers = append(l.Writers, w)
	}
	for _, w := range l.Writers {
		l.running.Go(func() { l.run(w, step) })
	}
	t.Cleanup(l.Stop)
	return l
}

// Await waits until n more writes are acknowledged. Each writer must have its share, and at least one new write.
func (l *Load) Await(n int64) {
	l.t.Helper()
	goals := map[*Writer]int64{}
	for _, w := range l.Writers {
		goals[w] = w.writes.Load() + n/int64(len(l.Writers)) + 2 // one may be under way
	}
	for w, goal := range goals {
		poll.Until(l.t, waitLimit, "the writes of "+w.Root, func() bool { return w.writes.Load() >= goal })
	}
}

// Pause waits for a new write of each writer, and returns the longest time between two writes since the last call.
func (l *Load) Pause() (longest time.Duration) {
	l.t.Helper()
	l.Await(0)
	for _, w := range l.Writers {
		longest = max(longest, time.Duration(w.longestPause.Swap(0)))
	}
	return longest
}

// Connections returns how often the writer has connected.
func (w *Writer) Connections() int64 { return w.servers.connections.Load() }

// Stop ends the writing. The sessions stay.
func (l *Load) Stop() {
	l.stopped.Store(true)
	l.running.Wait()
}

// run tries each write once. One without an answer may or may not have happened.
func (l *Load) run(w *Writer, step int) {
	for i, last := 1, time.Now(); !l.stopped.Load(); i += step {
		err := w.write(i)
		w.outcomeUnknown = err != nil
		switch {
		case err == nil:
			w.longestPause.Store(max(w.longestPause.Load(), int64(time.Since(last))))
			last = time.Now()
			w.writes.Add(1)
			l.Acknowledged.Add(1)
		case errors.Is(err, zk.ErrConnectionClosed), errors.Is(err, zk.ErrNoServer), errors.As(err, new(*net.OpError)):
			l.Unanswered.Add(1)
		default:
			l.t.Errorf("%s, write %d: %v", w.Root, i, err)
			return
		}
	}
}

func (w *Writer) write(i int) error {
	if w.outcomeUnknown {
		if err := w.checkCounter(w.conn); err != nil {
			return err
		}
	}
	number, data := strconv.Itoa(i), fmt.Sprint(w.Root, ":", i)
	switch i % 3 {
	case 1:
		w.tries++
		stat, err := w.conn.Set(w.Root+"/counter", []byte(number), -1)
		if err != nil {
			return err
		}
		return w.recordCounter(i, stat)
	case 2:
		w.tries++
		answers, err := w.conn.Multi(
			&zk.CreateRequest{Path: w.Root + "/m" + number, Data: []byte(data), Acl: openACL},
			&zk.SetDataRequest{Path: w.Root + "/counter", Data: []byte(number), Version: -1})
		if err != nil {
			return err
		}
		w.created.Store(w.Root+"/m"+number, data)
		return w.recordCounter(i, answers[1].Stat)
	default:
		data += strings.Repeat("\x00", 7*i%2999) // records of many lengths, which end like unused space
		path, err := w.conn.Create(w.Root+"/"+number+"-", []byte(data), zk.FlagSequence, openACL)
		if err == nil {
			w.created.Store(path, data)
		}
		return err
	}
}

// recordCounter checks and records the response to a write of the counter.
func (w *Writer) recordCounter(value int, got *zk.Stat) error {
	if got.Mzxid <= w.stat.Mzxid || got.Version <= w.stat.Version || got.Version > w.stat.Version+w.tries {
		return fmt.Errorf("got zxid %#x and version %d; want a zxid above %#x, and a version from %d to %d",
			got.Mzxid, got.Version, w.stat.Mzxid, w.stat.Version+1, w.stat.Version+w.tries)
	}
	w.counter, w.stat, w.tries = value, *got, 0
	return nil
}

// rotation is a zk.HostProvider that tries the addresses in order. The default provider shuffles them, and sleeps for a
// second after each round, which would hide how long a quorum has paused.
type rotation struct {
	addresses      []string
	next, attempts int
	connections    atomic.Int64
}

func (r *rotation) Init([]string) error { return nil }

func (r *rotation) Len() int { return len(r.addresses) }

// Next lets the waiting requests fail every 10 s, so that a writer can stop while no server is left.
func (r *rotation) Next() (address string, failRequests bool) {
	if r.attempts > 0 {
		time.Sleep(50 * time.Millisecond)
	}
	address = r.addresses[r.next%len(r.addresses)]
	r.next++
	r.attempts++
	return address, r.attempts%200 == 0
}

func (r *rotation) Connected() {
	r.attempts = 0
	r.connections.Add(1)
}
