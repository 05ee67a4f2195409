package observers

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// stuckLog returns a command prefix that redirects stdout and stderr to a full pipe, and the pipe's read end, which
// nobody reads yet.
func stuckLog(t *testing.T) (enter []string, pipe *os.File) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "pipe")
	peer.Need(t, syscall.Mkfifo(path, 0o600))
	pipe, err := os.OpenFile(path, os.O_RDWR, 0)
	peer.Need(t, err)
	t.Cleanup(func() { pipe.Close() })
	fd, err := syscall.Open(path, syscall.O_WRONLY|syscall.O_NONBLOCK, 0)
	peer.Need(t, err)
	defer syscall.Close(fd)
	for err == nil {
		_, err = syscall.Write(fd, []byte("\n"))
	}
	return []string{"sh", "-c", `exec "$@" >"$0" 2>&1`, path}, pipe
}

// With all logs stuck from the start, members serve, expire a session, replace their leader, and stop.
func TestNothingWaitsForTheLog(t *testing.T) {
	suite.In(t, suite.Faults, suite.Sample)
	pipes := make([]*os.File, 3)
	prefixes := make([][]string, 3)
	for i := range pipes {
		prefixes[i], pipes[i] = stuckLog(t)
	}
	members := peer.Serve(t, 3, peer.HquorumOptions{
		Admin: true, Args: []string{"--log-level", "debug"}, Env: []string{"GRPC_GO_LOG_SEVERITY_LEVEL=info"},
		Each: func(i int, own *peer.HquorumOptions) { own.Enter = prefixes[i] },
	})
	leader, followers, err := peer.Leader(t.Context(), members)
	peer.Need(t, err)

	sockets := make(chan net.Conn, 1)
	dialed := false
	silent := peer.ClientThrough(t, func(network, address string, limit time.Duration) (net.Conn, error) {
		if dialed {
			return nil, net.ErrClosed
		}
		c, err := net.DialTimeout(network, address, limit)
		if dialed = err == nil; dialed {
			sockets <- c
		}
		return c, err
	}, followers[0].Addr(), 4*time.Second)
	_, err = silent.Create("/lock", nil, zk.FlagEphemeral, open)
	peer.Need(t, err)
	(<-sockets).Close()
	peer.Need(t, leader.Kill())
	other := peer.Client(t, followers[1].Addr(), 30*time.Second)
	poll.UntilNil(t, time.Minute, "the lock of the silent client", func() error {
		_, err := other.Create("/lock", nil, 0, open)
		return err
	})
	if lost := metric(followers[0], "hquorum_log_lines_lost_total"); lost != 0 {
		t.Errorf("hquorum_log_lines_lost_total = %v; want 0, because the lines fit into the backlog", lost)
	}

	for i, m := range members {
		switch m {
		case followers[0]: // its log moves again
			file, err := os.Create(m.LogFile)
			peer.Need(t, err)
			defer file.Close()
			go func() { _, _ = io.Copy(file, pipes[i]) }() // until the pipe is closed
			peer.Logged(t, m, "session expires")
			peer.Need(t, m.Terminate(time.Minute))
			peer.Logged(t, m, "INF stopped")
		case followers[1]:
			peer.Need(t, m.Terminate(time.Minute))
		}
	}
}

// A candidate or region server whose log is stuck runs its command, and then gives up its znode.
func TestJobsDoNotWaitForTheLog(t *testing.T) {
	suite.In(t, suite.Faults)
	server := peer.Serve(t, 1, peer.HquorumOptions{})[0]
	for _, command := range [][]string{{"elect", "campaign"}, {"rs", "register"}} {
		enter, _ := stuckLog(t)
		ran := filepath.Join(t.TempDir(), "ran")
		p, err := peer.Start(filepath.Join(t.TempDir(), "log"), slices.Concat(enter, []string{server.Binary()}, command,
			[]string{"--zk", server.Addr(), "--cluster", "/job", "--server", "127.0.0.1,1", "--", "touch", ran})...)
		peer.Need(t, err)
		peer.EndWith(t, p.Kill)
		if err := errors.Join(p.Wait(time.Minute), os.Remove(ran)); err != nil {
			t.Errorf("with a stuck log, %s gives %v; want it to run its command, and exit", command, err)
		}
	}
}

// A server that fails prints the reason as its last line, and exits even if its log is stuck.
func TestFailingServerPrintsItsErrorLast(t *testing.T) {
	suite.In(t, suite.Faults, suite.Sample)
	binary, err := peer.CurrentHquorum(t.Context(), t.TempDir(), nil)
	peer.Need(t, err)
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	peer.Need(t, err)
	defer taken.Close()
	serve := []string{binary, "serve", "--listen", fmt.Sprint(taken.Addr()), "--data-dir", t.TempDir()}

	out, _ := exec.CommandContext(t.Context(), serve[0], serve[1:]...).CombinedOutput() // only the output matters
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	if !strings.Contains(string(out), "starting hquorum") || !strings.HasPrefix(lines[len(lines)-1], "hquorum: ") {
		t.Errorf("the output is\n%s\nwant the log, and then the error", out)
	}

	enter, _ := stuckLog(t)
	p, err := peer.Start(filepath.Join(t.TempDir(), "log"), append(enter, serve...)...)
	peer.Need(t, err)
	peer.EndWith(t, p.Kill)
	if exit, ok := errors.AsType[*exec.ExitError](p.Wait(time.Minute)); !ok || exit.ExitCode() != 1 {
		t.Errorf("with a stuck log, the server is %s; want exit status 1", p.Death())
	}
}
