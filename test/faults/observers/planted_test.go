package observers

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// plants are the functions that fail on demand. The hooks run inside the engine and wait for nothing, so they only
// panic.
var plants = []struct{ part, file, function, faults string }{
	{"model", "hbasemodel/origin.go", "newNode", "panic"},
	{"model", "hbasemodel/cluster.go", "set", "hang"}, // under the model's lock
	{"doctor", "internal/monitor/doctor/evaluator.go", "Evaluate", "panic hang"},
	{"prober", "internal/monitor/probe/prober.go", "findClusters", "panic hang"},
	{"aborts", "internal/monitor/probe/aborts.go", "hasWebUI", "panic hang"},
	{"history", "internal/zkserver/history/load.go", "sample", "panic hang"},
	{"history", "internal/zkserver/history/keeper.go", "translate", "panic"},
	{"past", "internal/monitor/replay/reading.go", "readFiles", "panic hang"},
	{"crash-detection", "internal/zkserver/crash/port.go", "markSharedPorts", "panic hang"}, // under the lock
	{"guard", "internal/hbase/guard/guard.go", "Check", "panic hang"},
	{"hooks", "internal/zkserver/authors.go", "applied", "panic"},
	{"pages", "internal/web/dashboard/pageview.go", "view", "panic hang"},
	{"metrics", "internal/web/observers.go", "collectInner", "panic hang"},
}

// plantedSource is a package whose function fails while a file PART.FAULT exists.
const plantedSource = `package planted

import ("os"; "strings"; "time")

func Fail(part, faults string) {
	wanted := func(fault string) bool {
		_, err := os.Stat(os.Getenv("PLANTS") + "/" + part + "." + fault)
		return err == nil && strings.Contains(faults, fault)
	}
	if wanted("panic") {
		_ = part[len(part)]
	}
	for wanted("hang") {
		time.Sleep(50 * time.Millisecond)
	}
}
`

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// buildPlanted builds hquorum with the plants, and returns the binary.
func buildPlanted(t *testing.T) string {
	const top, pkg = "../../..", "internal/base/planted"
	dir, replaced := t.TempDir(), map[string]string{}
	replace := func(file, text string) {
		replaced[file] = filepath.Join(dir, fmt.Sprint(len(replaced), ".go"))
		check(t, os.WriteFile(replaced[file], []byte(text), 0o644))
	}
	replace(pkg+"/planted.go", plantedSource)
	for _, p := range plants {
		source, err := os.ReadFile(filepath.Join(top, p.file))
		check(t, err)
		header := regexp.MustCompile(`(?m)^func (\(\w+ \S+\) )?` + p.function + `\(.*\{$`)
		if n := len(header.FindAll(source, -1)); n != 1 {
			t.Fatalf("%s has %d functions %s; want 1", p.file, n, p.function)
		}
		text := header.ReplaceAllString(string(source), fmt.Sprintf("$0 planted.Fail(%q, %q)", p.part, p.faults))
		replace(p.file, strings.Replace(text, "\nimport", "\nimport `github.com/hquorum/hquorum/"+pkg+"`; import", 1))
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replaced})
	check(t, err)
	check(t, os.WriteFile(dir+"/overlay.json", overlay, 0o644))
	build := exec.Command("go", "-C", top, "build", "-overlay", dir+"/overlay.json", "-o", dir, "./cmd/hquorum")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	return dir + "/hquorum"
}

// TestClientsNoticeNothing makes each part panic and then hang, on all three members at once.
func TestClientsNoticeNothing(t *testing.T) {
	suite.In(t, suite.Faults)
	q := plantedQuorum{t: t, dir: t.TempDir()}
	q.members = peer.Serve(t, 3, peer.HquorumOptions{
		Admin: true, Secret: []byte(rand.Text() + rand.Text()),
		Binary: buildPlanted(t), Env: []string{"PLANTS=" + q.dir}, Args: []string{"--guard"},
	})
	server := newServer(t)
	guarded := "/hbase/backup-masters/" + server.String()
	create(t, peer.Client(t, q.members[0].Addr(), 30*time.Second), append(cluster("/hbase", server), guarded))
	var writers []func() []time.Duration
	for _, m := range q.members {
		m.Panics = true
		writers = append(writers, keepWriting(t, m, "/hbase/table/t", guarded))
	}
	for _, fault := range []string{"panic", "hang"} {
		var others []string // they have nothing to do while the model has failed
		for _, p := range plants {
			if p.part != "model" && strings.Contains(p.faults, fault) {
				others = append(others, p.part)
			}
		}
		q.strike(fault, slices.Compact(others)...)
		q.strike(fault, "model")
	}
	for i, stop := range writers {
		took := stop()
		t.Logf("client %d: %d writes, the slowest took %v", i, len(took), slices.Max(took))
	}
}

type plantedQuorum struct {
	t       *testing.T
	dir     string
	members []*peer.Hquorum
}

// strike plants a fault in parts, checks how each member reports it, removes it, and waits for the recovery.
func (q plantedQuorum) strike(fault string, parts ...string) {
	t := q.t
	for _, part := range parts {
		check(t, os.WriteFile(filepath.Join(q.dir, part+"."+fault), nil, 0o644))
	}
	q.await(parts, 1)
	for _, m := range q.members {
		q.reconnect(m)
		status, body := get(m, "/v1/status", time.Minute)
		if !strings.Contains(body, "missing or old") && status != http.StatusServiceUnavailable {
			t.Errorf("%s in %s: the status is %.500s; want it to be called missing or old", fault, parts, body)
		}
	}
	for _, part := range parts {
		check(t, os.Remove(filepath.Join(q.dir, part+"."+fault)))
	}
	q.await(parts, 0)
	for _, m := range q.members {
		for _, part := range parts {
			if n := stacks(t, m, part, fault); n != 1 {
				t.Errorf("the log has %d stacks of the %s in %s; want 1", n, fault, part)
			}
		}
	}
}

// await waits until hquorum_observer_failed has a value for all these parts of all members.
func (q plantedQuorum) await(parts []string, want float64) {
	poll.UntilNil(q.t, 2*time.Minute, "hquorum_observer_failed", func() error {
		var wrong []string
		for _, m := range q.members {
			if want == 1 && slices.Contains(parts, "pages") {
				get(m, "/", 100*time.Millisecond)
				get(m, fmt.Sprint("/v1/status?at=", time.Now().Unix()-3), 100*time.Millisecond)
			}
			_, metrics := get(m, "/metrics", time.Minute)
			for _, part := range parts {
				if numberAfter(metrics, fmt.Sprintf("hquorum_observer_failed{part=%q}", part)) != want {
					wrong = append(wrong, part)
				}
			}
		}
		if wrong == nil {
			return nil
		}
		return fmt.Errorf("got another value for %v; want %v", wrong, want)
	})
}

// reconnect checks that a new client can open a session, and resume it. Both involve crash detection.
func (q plantedQuorum) reconnect(m *peer.Hquorum) {
	sockets := make(chan net.Conn, 100)
	c := peer.ClientThrough(q.t, func(network, address string, limit time.Duration) (net.Conn, error) {
		socket, err := net.DialTimeout(network, address, limit)
		sockets <- socket
		return socket, err
	}, m.Addr(), 30*time.Second)
	defer c.Close()
	own, err := c.Create("/own", nil, zk.FlagEphemeral|zk.FlagSequence, open)
	check(q.t, err)
	(<-sockets).Close()
	<-sockets
	check(q.t, c.Delete(own, -1))
}

// stacks counts the lines of a member's log that show where a part has failed.
func stacks(t *testing.T, m *peer.Hquorum, part, fault string) (n int) {
	log, err := os.ReadFile(m.LogFile)
	check(t, err)
	name := regexp.MustCompile(`observer\W+` + part)
	message := map[string]string{"panic": "an observer has panicked", "hang": "an observer hangs"}[fault]
	for line := range strings.Lines(string(log)) {
		if strings.Contains(line, message) && strings.Contains(line, "planted.Fail") && name.MatchString(line) {
			n++
		}
	}
	return n
}
