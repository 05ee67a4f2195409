package away

import (
	"bufio"
	"context"
	_ "embed"
	"io"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/test/harness/peer"
)

//go:embed java/Away.java
var awayJava []byte

// java is ZooKeeper's own client in a process of its own.
type java struct {
	t       *testing.T
	in      io.WriteCloser
	answers chan string

	mu    sync.Mutex
	heard []string // states and events
}

// startJava starts a client of the servers at addrs, "host:port,…".
func startJava(t *testing.T, addrs string, timeout time.Duration, readOnly bool) *java {
	t.Helper()
	ctx := context.Background()
	classpath, err := peer.Classpath(ctx, "clients", func(line string) { t.Log(line) })
	check(t, err)
	classes, err := peer.CompileJava(ctx, "Away.java", awayJava, classpath)
	check(t, err)
	cmd := exec.Command("java", "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
		"-Dorg.slf4j.simpleLogger.defaultLogLevel=error", "-cp", classes+":"+classpath, "Away",
		addrs, strconv.FormatInt(timeout.Milliseconds(), 10), strconv.FormatBool(readOnly))
	j := &java{t: t, answers: make(chan string, 16)}
	j.in, err = cmd.StdinPipe()
	check(t, err)
	out, err := cmd.StdoutPipe()
	check(t, err)
	check(t, cmd.Start())
	read := make(chan struct{})
	go func() {
		defer close(read)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			j.take(lines.Text())
		}
	}()
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		<-read
		_ = cmd.Wait()
		if t.Failed() {
			t.Logf("the Java client heard %q", j.heard)
		}
	})
	return j
}

func (j *java) take(line string) {
	if answer, ok := strings.CutPrefix(line, "answer "); ok {
		j.answers <- answer
		return
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.heard = append(j.heard, line)
}

// ask gives a command and returns what comes of it, "ok …" or "error …".
func (j *java) ask(command string) string {
	j.t.Helper()
	if _, err := io.WriteString(j.in, command+"\n"); err != nil {
		j.t.Fatal(err)
	}
	select {
	case answer := <-j.answers:
		return answer
	case <-time.After(patience):
		j.t.Fatalf("the Java client has hung for %v: %s", patience, command)
		return ""
	}
}

// must asks until the connection is not lost in between.
func (j *java) must(command string) string {
	j.t.Helper()
	for end := time.Now().Add(patience); ; {
		answer := j.ask(command)
		if value, ok := strings.CutPrefix(answer, "ok "); ok {
			return value
		}
		if answer != "error CONNECTIONLOSS" || time.Now().After(end) {
			j.t.Fatalf("%s: %s", command, answer)
		}
	}
}

// await waits until the client has heard something, and forgets all before it.
func (j *java) await(line string, limit time.Duration) {
	j.t.Helper()
	poll.Until(j.t, limit, "the Java client hears "+line, func() bool {
		j.mu.Lock()
		defer j.mu.Unlock()
		at := slices.Index(j.heard, line)
		if at >= 0 {
			j.heard = j.heard[at+1:]
		}
		return at >= 0
	})
}
