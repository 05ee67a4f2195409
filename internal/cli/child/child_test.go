package child_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/cli/child"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

const forever = time.Hour

// right is one of a test.
type right struct {
	lost, hurry chan struct{}
	child.Lease
}

func newRight(left, grace time.Duration) *right {
	r := &right{lost: make(chan struct{}), hurry: make(chan struct{})}
	r.Lease = child.Lease{Lost: r.lost, Left: func() time.Duration { return left }, Grace: grace, Kill: r.hurry}
	return r
}

// outcome is what Run returned, and what the command said.
type outcome struct {
	code  int
	end   child.End
	err   error
	lines []string
}

// play runs a shell script; after is called with its first line.
func play(t *testing.T, ctx context.Context, script string, r *right, after func(first string)) outcome {
	t.Helper()
	if _, err := exec.LookPath("sh"); err != nil {
		suite.Lacks(t, "sh")
	}
	reader, writer := io.Pipe()
	var o outcome
	read := make(chan struct{})
	go func() {
		defer close(read)
		for scan := bufio.NewScanner(reader); scan.Scan(); {
			if o.lines = append(o.lines, scan.Text()); len(o.lines) == 1 && after != nil {
				after(scan.Text())
			}
		}
	}()
	code, end, err := child.Run(ctx, child.Options{Args: []string{"sh", "-c", script}, Env: []string{"EPOCH=17"}, Stdout: writer}, r.Lease)
	writer.Close()
	<-read
	o.code, o.end, o.err = code, end, err
	return o
}

// polite ends on SIGTERM by itself, stubborn never does.
const (
	polite   = `trap 'echo bye; exit 3' TERM; echo up; while :; do sleep 0.01; done`
	stubborn = `trap '' TERM; echo up; while :; do sleep 0.01; done`
	plain    = `echo up; while :; do sleep 0.01; done`
)

func TestRun(t *testing.T) {
	const killed, terminated = 128 + 9, 128 + 15
	for _, c := range []struct {
		name, script string
		left, grace  time.Duration
		after        func(r *right, stop func())
		code         int
		end          child.End
		said         string
	}{
		{"ends by itself", `echo $EPOCH; exit 5`, 0, 0, nil, 5, child.Exited, "17"},
		{"is killed by another", `echo up; kill -9 $$`, 0, 0, nil, killed, child.Exited, "up"},
		{"told, ends", polite, 0, forever, func(_ *right, stop func()) { stop() }, 3, child.Stopped, "up bye"},
		{"told, knows no signal", plain, 0, forever, func(_ *right, stop func()) { stop() }, terminated, child.Stopped, "up"},
		{"told, does not end", stubborn, 0, 10 * time.Millisecond, func(_ *right, stop func()) { stop() }, killed, child.Stopped, "up"},
		{"told twice", stubborn, 0, forever, func(r *right, stop func()) { stop(); close(r.hurry) }, killed, child.Stopped, "up"},
		{"lost, time is left", polite, forever, 0, func(r *right, _ func()) { close(r.lost) }, 3, child.Lost, "up bye"},
		{"lost, time runs out", stubborn, 10 * time.Millisecond, forever, func(r *right, _ func()) { close(r.lost) }, killed, child.Lost, "up"},
		{"lost, no time", polite, 0, forever, func(r *right, _ func()) { close(r.lost) }, killed, child.Lost, "up"},
		{"lost, told", stubborn, forever, forever, func(r *right, _ func()) { close(r.lost); close(r.hurry) }, killed, child.Lost, "up"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			r := newRight(c.left, c.grace)
			got := play(t, ctx, c.script, r, func(string) {
				if c.after != nil {
					c.after(r, cancel)
				}
			})
			if got.code != c.code || got.end != c.end || got.err != nil || strings.Join(got.lines, " ") != c.said {
				t.Errorf("%+v", got)
			}
		})
	}
}

// TestLostWhileItIsTold: the time that is left then counts, not the grace.
func TestLostWhileItIsTold(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	r := newRight(0, forever)
	// It loses the right when it says that it was told.
	script := `trap 'echo told' TERM; echo up; while :; do sleep 0.01; done`
	reader, writer := io.Pipe()
	read := make(chan struct{})
	go func() {
		defer close(read)
		for scan := bufio.NewScanner(reader); scan.Scan(); {
			switch scan.Text() {
			case "up":
				cancel()
			case "told":
				close(r.lost)
			}
		}
	}()
	code, end, err := child.Run(ctx, child.Options{Args: []string{"sh", "-c", script}, Stdout: writer}, r.Lease)
	writer.Close()
	<-read
	if code != 128+9 || end != child.Lost || err != nil {
		t.Errorf("%d, %s, %v", code, end, err)
	}
}

// TestNothingIsLeftBehind: what the command started is gone with it.
func TestNothingIsLeftBehind(t *testing.T) {
	got := play(t, t.Context(), `sleep 1000 & echo $!`, newRight(0, 0), nil)
	if got.end != child.Exited || got.code != 0 || len(got.lines) != 1 {
		t.Fatalf("%+v", got)
	}
	pid, err := strconv.Atoi(got.lines[0])
	if err != nil {
		t.Fatal(err)
	}
	// It has been killed; whoever adopted it may not have reaped it yet.
	poll.Until(t, time.Minute, "the process to end", func() bool {
		stat, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat") // only Linux has it
		return syscall.Kill(pid, 0) != nil || strings.Contains(string(stat), ") Z ")
	})
}

// TestNoTerminal: a command has a session of its own. In the background of a terminal it
// would be stopped when it asks there for a password, and nobody would know.
func TestNoTerminal(t *testing.T) {
	r := newRight(0, 0)
	got := play(t, t.Context(), `echo $$; sleep 1000`, r, func(first string) {
		pid, _ := strconv.Atoi(first)
		if session, _, err := syscall.Syscall(syscall.SYS_GETSID, uintptr(pid), 0, 0); err != 0 || session != uintptr(pid) {
			t.Errorf("%d is in session %d, %v", pid, session, err)
		}
		close(r.lost)
	})
	if got.end != child.Lost {
		t.Errorf("%+v", got)
	}
}

// attended says when Run attends to the command.
type attended struct{ context.Context }

func (a attended) Done() <-chan struct{} {
	fmt.Println("up")
	return a.Context.Done()
}

// runner is a process that runs a shell script, to which no PATH leads. It has a group of
// its own, as the jobs of a terminal have.
func runner(t *testing.T, script string) *exec.Cmd {
	const is = "CHILD_TEST_RUNNER"
	if os.Getenv(is) != "" {
		_, _, err := child.Run(attended{t.Context()}, child.Options{Args: []string{"/bin/sh", "-c", script}, Stdout: os.Stdout}, newRight(0, 0).Lease)
		t.Skip("it has ended", err)
	}
	c := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	c.Env = append(os.Environ(), is+"=1", "PATH=")
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return c
}

// TestKilled: when the process that runs a command is killed, all that the command has
// started ends too.
func TestKilled(t *testing.T) {
	c := runner(t, `PATH=/usr/bin:/bin; sleep 1000 & echo up; wait`)
	out, err := c.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	read := bufio.NewReader(out)
	for range 2 { // the command, and Run
		if line, err := read.ReadString('\n'); line != "up\n" {
			t.Errorf("%q, %v", line, err)
		}
	}
	if err := c.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	// Whoever lives holds the other end.
	if rest, err := io.ReadAll(read); len(rest) > 0 || err != nil {
		t.Errorf("%q, %v", rest, err)
	}
	_ = c.Wait()
}

// TestTerminalStop: Ctrl-Z does not stop the process that runs a command, which would go on
// without it.
func TestTerminalStop(t *testing.T) {
	c := runner(t, `kill -s TSTP $PPID`)
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	var status syscall.WaitStatus
	if _, err := syscall.Wait4(c.Process.Pid, &status, syscall.WUNTRACED, nil); err != nil || !status.Exited() {
		t.Errorf("stopped %v, %v", status.Stopped(), err)
		_ = c.Process.Kill()
	}
	_ = c.Wait()
}

func TestWhatCannotBeStarted(t *testing.T) {
	_, end, err := child.Run(t.Context(), child.Options{Args: []string{"/nowhere/nothing"}}, newRight(0, 0).Lease)
	if end != child.NotStarted || !errors.Is(err, os.ErrNotExist) || !strings.Contains(err.Error(), "cannot run /nowhere/nothing") {
		t.Errorf("%s, %v", end, err)
	}
}
