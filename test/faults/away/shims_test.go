package away

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/test/harness/link"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// three starts three hquorum servers on one etcd.
func three(t *testing.T) (shims []*peer.Hquorum, addrs string) {
	t.Helper()
	e := startEtcd(t, peer.EtcdOptions{})
	shims = make([]*peer.Hquorum, 3)
	var all []string
	for i := range shims {
		shims[i] = startShim(t, []string{e.Endpoint()})
		all = append(all, shims[i].Addr())
	}
	return shims, strings.Join(all, ",")
}

// A session that moves is fenced where it was, and nobody sees an older tree where
// it goes.
func TestMoves(t *testing.T) {
	suite.In(t, suite.Faults, suite.Sample)
	shims, _ := three(t)
	c := open(t, shims[0].Addr(), long)
	c.create("/moves", 0)
	c.create("/moves/mine", 1)
	for i := range 60 {
		c.set("/moves", fmt.Sprint(i))
		was := c
		moved, err := connect(t, shims[(i+1)%3].Addr(), c.again())
		if err != nil {
			t.Fatalf("move %d: %v", i, err)
		}
		c = moved
		// The first thing that it does is to look: it waits for nothing else.
		if got := c.must(wire.Op{Code: wire.GetData, Path: "/moves"}); string(got.Data) != fmt.Sprint(i) {
			t.Fatalf("move %d: it sees %q", i, got.Data)
		}
		if f, err := was.ask(wire.Op{Code: wire.SetData, Path: "/moves", Data: []byte("late"), Version: -1}); err == nil {
			t.Fatalf("move %d: a write of the former connection was answered: %+v", i, f)
		}
		was.Close()
	}
	if !c.exists("/moves/mine") {
		t.Error("an ephemeral znode was lost on the way")
	}
	reply := c.must(wire.Op{Code: wire.Exists, Path: "/moves"})
	if reply.Stat.Version != 60 {
		t.Errorf("60 writes have made version %d", reply.Stat.Version)
	}
}

// After a sync a server shows every write that was acknowledged anywhere before the
// sync was sent: the readers are on other servers than the writer.
func TestSync(t *testing.T) {
	suite.In(t, suite.Faults, suite.Sample)
	shims, _ := three(t)
	writer := open(t, shims[0].Addr(), long)
	writer.create("/sync", 0)
	readers := []*client{open(t, shims[1].Addr(), long), open(t, shims[2].Addr(), long)}
	for i := range 500 {
		writer.set("/sync", fmt.Sprint(i))
		r := readers[i%2]
		r.must(wire.Op{Code: wire.Sync, Path: "/sync"})
		if got := r.must(wire.Op{Code: wire.GetData, Path: "/sync"}); string(got.Data) != fmt.Sprint(i) {
			t.Fatalf("after a sync: %q instead of %d", got.Data, i)
		}
	}
}

// ZooKeeper's own client, connected to all three, while one after another is killed
// and started again.
func TestJavaOverThree(t *testing.T) {
	suite.In(t, suite.Faults, suite.Sample)
	shims, addrs := three(t)
	other := func(not int) *client { return open(t, shims[(not+1)%3].Addr(), long) }
	other(0).create("/w", 0)
	j := startJava(t, addrs, 20*time.Second, false)
	j.await("state SyncConnected", patience)
	session := j.must("session")
	j.must("ephemeral /mine")
	writes := 0
	for i, h := range shims {
		j.must("watch /w")
		check(t, h.Kill())
		start := time.Now()
		// The former write may have been the one that was cut off.
		j.must(fmt.Sprintf("set /w java-%d", i))
		writes++
		t.Logf("server %d killed: the next write took %v", i, time.Since(start).Round(time.Millisecond))
		j.await("event NodeDataChanged /w", patience)
		if got := j.must("get /w"); got != fmt.Sprintf("java-%d", i) {
			t.Errorf("it reads %q", got)
		}
		// Watches live on, wherever the session is now.
		j.must("watch /w")
		c := other(i)
		c.set("/w", "go")
		j.await("event NodeDataChanged /w", patience)
		if got := j.must("get /w"); got != "go" {
			t.Errorf("after the event it reads %q", got)
		}
		if got := j.must("owner /mine"); got != session || j.must("session") != session {
			t.Errorf("session %s has become %s, its znode is %s's", session, j.must("session"), got)
		}
		check(t, h.Restart())
	}
}

// A Java client that may be read-only is served on when the store goes, and gets its
// session back when that is back.
func TestJavaReadOnly(t *testing.T) {
	suite.In(t, suite.Faults, suite.Sample)
	b := killed(t)
	h := startShim(t, b.endpoints, "--read-only-mode")
	j := startJava(t, h.Addr(), 20*time.Second, true)
	j.await("state SyncConnected", patience)
	session := j.must("session")
	j.must("ephemeral /mine")
	start := time.Now()
	b.away()
	j.await("state Disconnected", knowingRefused+telling)
	j.await("state ConnectedReadOnly", patience)
	t.Logf("read-only %v after the store went", time.Since(start).Round(time.Millisecond))
	if got := j.ask("owner /mine"); got != "ok "+session {
		t.Errorf("it reads: %s", got)
	}
	if got := j.ask("set /mine x"); got != "error NOTREADONLY" {
		t.Errorf("it writes: %s", got)
	}
	fresh := startJava(t, h.Addr(), 20*time.Second, true)
	fresh.await("state ConnectedReadOnly", patience)
	if got := fresh.ask("owner /mine"); got != "ok "+session {
		t.Errorf("a new client reads: %s", got)
	}
	b.back()
	start = time.Now()
	j.await("state SyncConnected", patience)
	t.Logf("read-write %v after the store came back", time.Since(start).Round(time.Millisecond))
	if j.must("session") != session || j.must("owner /mine") != session || j.must("set /mine x") == "" {
		t.Error("the session has not come back")
	}
	fresh.await("state SyncConnected", patience)
	fresh.must("set /mine y")
	if _, err := connect(t, h.Addr(), wire.ConnectRequest{Timeout: 30_000}); errors.Is(err, errRefused) {
		t.Error("not served")
	}
}

// Servers that are cut off from an etcd that lives send their clients to those that
// are not: the session moves, and what may be read-only looks for a better server.
func TestCutOffServers(t *testing.T) {
	suite.In(t, suite.Faults)
	e := startEtcd(t, peer.EtcdOptions{})
	var links []*link.Link
	var addrs []string
	for range 3 {
		l := newLink(t, e.Endpoint())
		links, addrs = append(links, l), append(addrs, startShim(t, []string{l.Addr()}, "--read-only-mode").Addr())
	}
	open(t, addrs[0], long).create("/w", 0)
	j := startJava(t, strings.Join(addrs, ","), 20*time.Second, false)
	j.await("state SyncConnected", patience)
	session := j.must("session")
	j.must("ephemeral /mine")
	for keep := range 2 { // in one of the two it has to move
		for i, l := range links {
			if i != keep {
				l.Set(hangs)
			}
		}
		start := time.Now()
		j.must(fmt.Sprintf("set /w cut-%d", keep))
		took := time.Since(start)
		t.Logf("two servers cut off: the next write took %v", took.Round(time.Millisecond))
		if took > knowing+holding+2*telling { // and the client's own pause before it tries the next server
			t.Errorf("the client waited %v", took)
		}
		if got := j.must("owner /mine"); got != session {
			t.Errorf("the znode of %s is %s's", session, got)
		}
		if keep == 0 {
			reader := startJava(t, strings.Join(addrs, ","), 20*time.Second, true)
			reader.await("state SyncConnected", patience)
			reader.must("set /w reader")
		}
		for _, l := range links {
			l.Heal()
		}
		for _, addr := range addrs {
			poll.Until(t, knowing, "a server that was cut off serves again", func() bool {
				got, _ := peer.FourLetters(addr, "isro")
				return got == "rw"
			})
		}
	}
}
