package move

import (
	"bufio"
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestPausedLeaderLosesNoWrite pauses the leader while a move is waiting. The followers elect a new leader
// and acknowledge a write that hquorum has not seen, and are then stopped as the move asks. hquorum
// must not take over without that write, and must take over once it has the logs of a majority.
func TestPausedLeaderLosesNoWrite(t *testing.T) {
	suite.In(t, suite.Move)
	z := startEnsembleWith(t, peer.ZooKeeperOptions{TickTime: time.Second, Config: map[string]string{"syncLimit": "3"}})
	m := join(t, z)
	moving := beginMove(t, m)
	if err := moving.cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	if output := moving.failure(t); !strings.Contains(output, "nothing has changed") {
		t.Errorf("Ctrl-C: %s", output)
	}
	poll.Until(t, time.Minute, "the move to be given up", func() bool { return readyToMove(t, m) })

	moving = beginMove(t, m)
	var others []*peer.ZooKeeper
	var addresses []string
	leader := findLeader(t, z)
	if err := leader.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	for _, s := range z.servers {
		if s != leader {
			others, addresses = append(others, s), append(addresses, s.Addr())
		}
	}
	client, _, err := zk.Connect(addresses, timeout*time.Millisecond, peer.Silent)
	if err != nil {
		t.Fatal(err)
	}
	poll.Until(t, time.Minute, "the others to take a write", func() bool {
		_, err := client.Create("/acknowledged", nil, 0, zk.WorldACL(zk.PermAll))
		return err == nil
	})
	client.Close()
	for _, s := range others {
		if err := s.Kill(); err != nil {
			t.Fatal(err)
		}
	}
	if output := moving.failure(t); !strings.Contains(output, "may have acknowledged changes that the copy lacks") {
		t.Errorf("it should say what may be missing: %s", output)
	}
	if err := leader.Kill(); err != nil {
		t.Fatal(err)
	}

	logs := func(s *peer.ZooKeeper) string { return filepath.Join(s.Dir, "data") }
	err = m.Command(t.Context(), "move", "--data-dir", m.DataDir(), "--logs", logs(leader))
	if err == nil || !strings.Contains(err.Error(), "name the data directories of more servers") {
		t.Errorf("with the logs of one server: %v", err)
	}
	if err := m.Command(t.Context(), "move", "--data-dir", m.DataDir(),
		"--logs", logs(leader), "--logs", logs(others[0])); err != nil {
		t.Fatal(err)
	}
	moved := peer.Client(t, m.Addr(), timeout*time.Millisecond)
	if there, _, err := moved.Exists("/acknowledged"); err != nil || !there {
		t.Errorf("what the others have acknowledged is there: %v, %v", there, err)
	}
}

// TestLeaderStepsDown pauses hquorum while the followers stop, until the leader has stepped down. hquorum must refuse
// to take over. After the followers have started again, the move must succeed and lose neither a write nor a session.
func TestLeaderStepsDown(t *testing.T) {
	suite.In(t, suite.Move)
	z := startEnsemble(t)
	withCounters(t, z, func([]*counter) {
		m, leader := join(t, z), findLeader(t, z)
		var once sync.Once
		refused := false
		err := m.Move(t.Context(), z.servers, func(line string) {
			t.Log(line)
			refused = refused || strings.Contains(line, "ended before it had confirmed")
			if strings.Contains(line, "stop the ZooKeepers") {
				once.Do(func() { pauseWhileLeading(t, m, leader) })
			}
		})
		if err != nil || !refused {
			t.Fatalf("Move = %v, refused before: %v; want a refusal, and then a move", err, refused)
		}
	})
}

// pauseWhileLeading pauses m, and resumes it in the background as soon as leader has begun a new election.
//
// It watches the log, because srvr changes too early: a leader that steps down still answers its observers briefly, and
// such an answer proves that the copy is complete.
func pauseWhileLeading(t *testing.T, m *peer.Hquorum, leader *peer.ZooKeeper) {
	elections := func() int {
		log, _ := os.ReadFile(leader.LogFile) // without the log, m stays paused and the move fails
		return bytes.Count(log, []byte("PeerState set to LOOKING"))
	}
	before := elections()
	if err := m.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	go func() {
		for t.Context().Err() == nil && elections() == before {
			time.Sleep(50 * time.Millisecond)
		}
		_ = m.Signal(syscall.SIGCONT) // if this fails, the move fails
	}()
}

// findLeader returns the ensemble's leader.
func findLeader(t *testing.T, z *zookeepers) *peer.ZooKeeper {
	t.Helper()
	for _, s := range z.servers {
		output, err := peer.FourLetters(s.Addr(), "srvr")
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(output, "Mode: leader") {
			return s
		}
	}
	t.Fatal("nobody leads")
	return nil
}

// moveCommand is an `hquorum move` that waits for the ZooKeepers to stop.
type moveCommand struct {
	cmd    *exec.Cmd
	lines  *bufio.Scanner
	stderr strings.Builder
}

func beginMove(t *testing.T, m *peer.Hquorum, args ...string) *moveCommand {
	t.Helper()
	w := &moveCommand{cmd: exec.CommandContext(t.Context(), m.Binary(),
		append([]string{"move", "--data-dir", m.DataDir()}, args...)...)}
	out, err := w.cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	w.cmd.Stderr = &w.stderr
	if err := w.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	for w.lines = bufio.NewScanner(out); w.lines.Scan(); {
		t.Log(w.lines.Text())
		if strings.Contains(w.lines.Text(), "stop the ZooKeepers") {
			return w
		}
	}
	t.Fatalf("the move was not begun: %v: %s", w.cmd.Wait(), &w.stderr)
	return nil
}

// failure waits for the move to fail, and returns its error output.
func (w *moveCommand) failure(t *testing.T) string {
	t.Helper()
	for w.lines.Scan() {
		t.Log(w.lines.Text())
	}
	if err := w.cmd.Wait(); err == nil {
		t.Fatal("hquorum has taken over")
	}
	t.Log(&w.stderr)
	return w.stderr.String()
}
