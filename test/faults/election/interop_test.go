package election

import (
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/faults/election/judge"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// interopTimeout is the session timeout of all candidates, and of the region server.
const interopTimeout = 5 * time.Second

// soon is what a takeover may take beyond the timeout of a session that was not
// closed.
const soon = interopTimeout + time.Second

// TestHBase: Go candidates and real masters of HBase 2.6.4, both ways, on an
// hquorum process over an etcd process.
func TestHBase(t *testing.T) {
	suite.In(t, suite.HBase)
	s := newStage(t)
	java1 := s.startHBase()

	s.step("Go candidates wait while a Java master is active, and are its backups")
	go1, go2 := s.candidate("go1", 17001), s.candidate("go2", 17002)
	go1.stand()
	poll.Until(s.t, time.Minute, "go1 in the queue", func() bool { return s.queued() == 1 })
	go2.stand()
	poll.Until(s.t, time.Minute, "go2 in the queue", func() bool { return s.queued() == 2 })
	s.awaitStatus("both Go candidates as backup masters", func(status peer.Status) bool {
		return strings.HasPrefix(status.Active, fmt.Sprintf("localhost,%d,", java1.Port)) &&
			len(status.Backups) == 2 && strings.HasPrefix(strings.Join(status.Backups, " ")+" ", "go")
	})

	s.step("the first of them wins after kill -9 of the Java master")
	s.must(java1.Kill())
	killed := time.Now()
	term := go1.office(soon)
	t.Logf("go1 is in office %v after the kill", time.Since(killed).Round(time.Millisecond))
	s.lasts(term)

	s.step("Java masters wait while a Go candidate is in office")
	java2, java3 := s.start(), s.start()
	for _, j := range []*peer.HBaseServer{java2, java3} {
		s.logs(j, "Another master is the active master, "+go1.name.String())
	}
	poll.Until(s.t, time.Minute, "two Java backups", func() bool {
		return len(s.children("backup-masters", "localhost,")) == 2
	})
	s.lasts(term)

	s.step("it hands over to Java")
	go2.withdraw()
	resigned := time.Now()
	s.resign(go1, term)
	active := s.awaitJava(10 * time.Second)
	t.Logf("a Java master is in office %v after the resignation", time.Since(resigned).Round(time.Millisecond))
	s.overFor(term)
	backup := java2
	if active == java2 {
		backup = java3
	}
	s.awaitStatus("the Java master", func(status peer.Status) bool {
		return strings.HasPrefix(status.Active, fmt.Sprintf("localhost,%d,", active.Port))
	})

	s.step("a Java master is stopped for longer than its session lives")
	s.must(backup.Kill())
	go2.stand()
	poll.Until(s.t, time.Minute, "go2 in the queue", func() bool { return s.queued() == 1 })
	// The JVM of a master that aborts in the middle of its initialization may never exit.
	poll.Until(s.t, time.Minute, "the master's initialization", func() bool {
		return active.Said("completed initialization")
	})
	s.must(active.Signal(syscall.SIGSTOP))
	stopped := time.Now()
	term = go2.office(soon)
	t.Logf("go2 is in office %v after the stop", time.Since(stopped).Round(time.Millisecond))
	s.must(active.Signal(syscall.SIGCONT))
	if err := active.Wait(2 * time.Minute); errors.Is(err, peer.ErrStillRunning) { // it aborts at once, and ends in its own time
		t.Errorf("the Java master that was stopped goes on: %s", active.Death())
	}
	s.lasts(term)

	s.step("a third party deletes the znode of a Go candidate, while a Java master waits")
	java4 := s.start()
	s.logs(java4, "Another master is the active master, "+go2.name.String())
	over := s.deed(judge.Delete)
	s.must(s.zk.Delete("/hbase/master", -1))
	over()
	select {
	case <-term.Lost():
		if !errors.Is(term.Reason(), election.ErrDeposed) {
			t.Errorf("go2 lost its term: %v", term.Reason())
		}
	case <-time.After(interopTimeout):
		t.Error("go2 was not told")
	}
	poll.Until(s.t, time.Minute, "somebody else in office", func() bool { return s.exists("master") })
	s.overFor(term)
	s.must(java4.Kill())
	go2.withdraw()

	s.step("a Go process is killed in office, while a Java master waits")
	holder := s.holder()
	holder.await("office", 3*soon)
	java5 := s.start()
	s.logs(java5, "Another master is the active master, holder,17003")
	holder.await("landed", time.Second)
	s.must(holder.cmd.Process.Kill())
	killed = time.Now()
	s.awaitJava(soon)
	t.Logf("a Java master is in office %v after the kill", time.Since(killed).Round(time.Millisecond))

	s.step("a Go process is stopped in office for longer than its session lives, and cannot write when it goes on")
	holder = s.holder()
	holder.await("waiting", 10*time.Second)
	poll.Until(s.t, time.Minute, "the process in the queue", func() bool { return s.queued() == 1 })
	s.must(java5.Kill())
	holder.await("office", soon)
	s.must(holder.cmd.Process.Signal(syscall.SIGSTOP))
	stopped = time.Now()
	go1 = s.candidate("go1", 17001)
	go1.stand()
	term = go1.office(soon + 500*time.Millisecond) // it connects first
	t.Logf("go1 is in office %v after the stop", time.Since(stopped).Round(time.Millisecond))
	holder.skip()
	s.must(holder.cmd.Process.Signal(syscall.SIGCONT))
	holder.awaitAll(5*time.Second, "refused", "lost")
	s.lasts(term)
	s.judge()
}

// isNode says that the error is of a znode that is not there.
func isNode(err error) bool { return errors.Is(err, zk.ErrNoNode) }
