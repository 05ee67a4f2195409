// Package acked lets clients write while a test breaks their quorum, and checks what they were told: no acknowledged
// write is lost, none is applied twice, by halves or out of order, zxids rise, and sessions live.
package acked

import (
	"errors"
	"fmt"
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

// Parent is the znode below which the clients write.
const Parent = "/acked"

const (
	sessionTimeout = 30 * time.Second // long enough for a kill and a restart
	patience       = 2 * time.Minute
)

var everybody = zk.WorldACL(zk.PermAll)

// Load is a group of writing clients.
type Load struct {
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

	conn    *zk.Conn
	session int64
	last    atomic.Int64 // the number of the last acknowledged write
	created sync.Map     // the data of the acknowledged znodes, by their paths
	counter int          // the last acknowledged value
	stat    zk.Stat      // of the counter at that value
	tries   int32        // writes of the counter since then
}

// Start starts n writers, which take turns at the addresses.
func Start(t testing.TB, n int, addresses ...string) *Load {
	t.Helper()
	l := &Load{t: t}
	for i := range n {
		w := &Writer{Root: fmt.Sprint(Parent, "/w", i)}
		w.conn = peer.Client(t, addresses[i%len(addresses)], sessionTimeout)
		create := func(path string, flags int32) {
			_, err := w.conn.Create(path, nil, flags, everybody)
			if err != nil {
				t.Fatalf("create %s: %v", path, err)
			}
		}
		if i == 0 {
			create(Parent, 0)
		}
		create(w.Root, 0)
		create(w.Root+"/counter", 0)
		create(w.Root+"/alive", zk.FlagEphemeral)
		w.session = w.conn.SessionID()
		l.Writers = append(l.Writers, w)
	}
	for _, w := range l.Writers {
		l.running.Go(func() { l.run(w) })
	}
	t.Cleanup(l.Stop)
	return l
}

// Await waits until n more writes are acknowledged, and each writer has had an answer to a new one.
func (l *Load) Await(n int64) {
	l.t.Helper()
	n += l.Acknowledged.Load()
	for _, w := range l.Writers {
		underWay := w.last.Load() + 1
		poll.Until(l.t, patience, "a write of "+w.Root, func() bool { return w.last.Load() > underWay })
	}
	poll.Until(l.t, patience, fmt.Sprint(n, " acknowledged writes"), func() bool { return l.Acknowledged.Load() >= n })
}

// Stop ends the writing. The sessions stay.
func (l *Load) Stop() {
	l.stopped.Store(true)
	l.running.Wait()
}

// run tries each write once. One without an answer may or may not have happened.
func (l *Load) run(w *Writer) {
	for i := 1; !l.stopped.Load(); i++ {
		err := w.write(i)
		switch {
		case err == nil:
			w.last.Store(int64(i))
			l.Acknowledged.Add(1)
		case errors.Is(err, zk.ErrConnectionClosed), errors.Is(err, zk.ErrNoServer):
			l.Unanswered.Add(1)
		default:
			l.t.Errorf("%s, write %d: %v", w.Root, i, err)
			return
		}
	}
}

func (w *Writer) write(i int) error {
	number, data := strconv.Itoa(i), fmt.Sprint(w.Root, ":", i)
	switch i % 3 {
	case 1:
		w.tries++
		stat, err := w.conn.Set(w.Root+"/counter", []byte(number), -1)
		if err != nil {
			return err
		}
		return w.counted(i, stat)
	case 2:
		w.tries++
		answers, err := w.conn.Multi(
			&zk.CreateRequest{Path: w.Root + "/m" + number, Data: []byte(data), Acl: everybody},
			&zk.SetDataRequest{Path: w.Root + "/counter", Data: []byte(number), Version: -1})
		if err != nil {
			return err
		}
		w.created.Store(w.Root+"/m"+number, data)
		return w.counted(i, answers[1].Stat)
	default:
		data += strings.Repeat("\x00", 7*i%2999) // records of many lengths, which end like unused space
		path, err := w.conn.Create(w.Root+"/"+number+"-", []byte(data), zk.FlagSequence, everybody)
		if err == nil {
			w.created.Store(path, data)
		}
		return err
	}
}

// counted checks and notes the answer to a write of the counter.
func (w *Writer) counted(value int, got *zk.Stat) error {
	if got.Mzxid <= w.stat.Mzxid || got.Version <= w.stat.Version || got.Version > w.stat.Version+w.tries {
		return fmt.Errorf("got zxid %#x and version %d; want a zxid above %#x, and a version from %d to %d",
			got.Mzxid, got.Version, w.stat.Mzxid, w.stat.Version+1, w.stat.Version+w.tries)
	}
	w.counter, w.stat, w.tries = value, *got, 0
	return nil
}
