package stack

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/cli"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const (
	// waitLimit is how long to wait for a program. Several start at once on a small machine.
	waitLimit = 3 * time.Minute
	// sessionTimeout is the programs' session timeout in milliseconds.
	sessionTimeout = "10000"
	// longTimeout is the session timeout of programs whose crashes hquorum detects. Detection must take no longer than
	// detectionLimit, even on a busy machine.
	longTimeout    = "40000"
	detectionLimit = 10 * time.Second
)

// scenario is an hquorum server and the programs that use it.
type scenario struct {
	*testing.T
	quorum *peer.Hquorum
	client *zk.Conn
	program
	sessions map[string]int64 // the sessions that must survive, by znode
}

type program = peer.Program

// newScenario starts an hquorum server for programs that run on the named set of jars.
func newScenario(t *testing.T, jars string) *scenario {
	t.Helper()
	quorum, err := peer.StartHquorum(t.Context(), peer.HquorumOptions{Args: []string{"--4lw-whitelist", "*"}})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, quorum)
	return &scenario{t, quorum, peer.Client(t, quorum.Addr(), 30*time.Second),
		program{Jars: jars, Dir: peer.Folder(t), HeapMB: 256}, map[string]int64{}}
}

// port returns a free port.
func (s *scenario) port() string {
	s.Helper()
	port, err := peer.FreePort()
	if err != nil {
		s.Fatal(err)
	}
	return strconv.Itoa(port)
}

// start starts a program that runs until the test ends.
func (s *scenario) start(name string, args ...string) *peer.Process {
	s.Helper()
	p := s.program
	p.Name = name
	process, err := p.Start(s.Context(), s.progress, args...)
	if err != nil {
		s.Fatal(err)
	}
	peer.EndWith(s.T, process.Kill)
	return process
}

// compile compiles a Java program and puts it before the jars on the class path.
func (s *scenario) compile(file string, source []byte) {
	s.Helper()
	jars, err := peer.Classpath(s.Context(), s.Jars, s.progress)
	if err == nil {
		s.Before, err = peer.CompileJava(s.Context(), file, source, jars)
	}
	if err != nil {
		s.Fatal(err)
	}
}

// run runs a program to completion and returns its output.
func (s *scenario) run(name string, args ...string) string {
	s.Helper()
	process := s.start(name, args...)
	if err := process.Wait(waitLimit); err != nil {
		s.Fatalf("%v: %v: %s", args, err, process.LogTail(30))
	}
	out, err := os.ReadFile(process.LogFile)
	if err != nil {
		s.Fatal(err)
	}
	return string(out)
}

func (s *scenario) progress(line string) { s.Log(line) }

// await polls check until it returns "". Any other result describes the current state, for the failure message.
func (s *scenario) await(what string, check func() (state string)) {
	s.Helper()
	began := time.Now()
	poll.UntilNil(s.T, waitLimit, what, func() error {
		state := check()
		if state == "" {
			return nil
		}
		return errors.New(state)
	})
	s.Logf("%s, after %v", what, time.Since(began).Round(100*time.Millisecond))
}

// restart kills the quorum and restarts it before any session times out. Then it waits until the tracked sessions have
// reconnected.
func (s *scenario) restart() {
	s.Helper()
	if err := s.quorum.Kill(); err != nil {
		s.Fatal(err)
	}
	if err := timeouts.Sleep(s.Context(), 2*time.Second); err != nil {
		s.Fatal(err)
	}
	if err := s.quorum.Restart(); err != nil {
		s.Fatal(err)
	}
	s.await("all are connected again", func() string {
		connections, err := peer.FourLetters(s.quorum.Addr(), "cons")
		for path, session := range s.sessions {
			if !strings.Contains(connections, fmt.Sprintf("sid=%#x,", session)) {
				return fmt.Sprintf("the process of %s is not, %v", path, err)
			}
		}
		return ""
	})
}

// trackSessions records the sessions that own some ephemeral znodes. Each program must keep its session
// until it crashes or the test ends.
func (s *scenario) trackSessions(paths ...string) {
	s.Helper()
	for _, path := range paths {
		s.sessions[path] = s.session(path)
	}
	s.Cleanup(func() {
		for path := range s.sessions {
			s.checkSession(path)
		}
	})
}

// checkSession checks that a program still has the session that trackSessions recorded.
func (s *scenario) checkSession(path string) {
	s.Helper()
	if was, check := s.sessions[path], s.session(path); was == 0 || check != was {
		s.Errorf("%s was session %#x's, whose program lives, and is %#x's", path, was, check)
	}
}

// crash kills the program that owns a znode. The quorum must detect that long before the session times out.
func (s *scenario) crash(p *peer.Process, path string) {
	s.Helper()
	s.checkSession(path)
	if err := p.Kill(); err != nil {
		s.Fatal(err)
	}
	killed := time.Now()
	s.await("its crash is noticed", func() string {
		if s.session(path) == s.sessions[path] {
			return path + " is there"
		}
		return ""
	})
	if took := time.Since(killed); took > detectionLimit {
		s.Errorf("the crash of %s was noticed after %v", path, took)
	}
	delete(s.sessions, path)
}

// session returns the owner of an ephemeral znode, or 0 if the znode does not exist.
func (s *scenario) session(path string) int64 {
	s.Helper()
	there, stat, err := s.client.Exists(path)
	if err != nil {
		s.Fatal(err)
	}
	if !there {
		return 0
	}
	return stat.EphemeralOwner
}

// data returns a znode's data, or "" if the znode does not exist.
func (s *scenario) data(path string) string {
	data, _, err := s.client.Get(path)
	if err != nil {
		return ""
	}
	return string(data)
}

// children returns a condition for await: path has exactly these children.
func (s *scenario) children(path string, want ...string) func() string {
	return func() string {
		names, _, err := s.client.Children(path)
		slices.Sort(names)
		if err != nil || !slices.Equal(names, want) {
			return fmt.Sprintf("%s has %v, %v", path, names, err)
		}
		return ""
	}
}

// awaitListed waits until `hquorum others` shows the program with a leader whose name starts with leader,
// and with that number of live members. `hquorum tree` must name the same leader.
func (s *scenario) awaitListed(name, leader string, members int) {
	s.Helper()
	s.await("hquorum shows that", func() string {
		var others apitypes.Others
		if err := s.hquorum(&others, "others"); err != nil {
			return err.Error()
		}
		if len(others.Rows) != 1 {
			return fmt.Sprintf("%d programs", len(others.Rows))
		}
		o := others.Rows[0]
		if o.Program != name || !strings.HasPrefix(o.Leader, leader) || (o.Leader == "") != (leader == "") ||
			len(o.Members) != members || o.Problem != "" {
			return fmt.Sprintf("%+v", o)
		}
		var tree api.Tree
		if err := s.hquorum(&tree, "tree", o.Path, "--depth", "4"); err != nil {
			return err.Error()
		}
		if !slices.ContainsFunc(tree.Rows, func(b api.Branch) bool {
			return b.Summary != "" && strings.Contains(b.Summary, leader)
		}) {
			return "no znode means that"
		}
		return ""
	})
}

// hquorum runs a command against the quorum, and decodes its JSON output into response.
func (s *scenario) hquorum(response any, args ...string) error {
	var out bytes.Buffer
	root := cli.Command("")
	root.SetOut(&out)
	root.SetArgs(append(args, "--zk", s.quorum.Addr(), "-o", "json"))
	return errors.Join(root.ExecuteContext(s.Context()), json.Unmarshal(out.Bytes(), response))
}

// without removes name from names.
func without(names []string, name string) []string {
	return slices.DeleteFunc(names, func(n string) bool { return n == name })
}

// file writes a configuration file and returns its path.
func (s *scenario) file(name, text string) string {
	s.Helper()
	path := filepath.Join(s.Dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		s.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		s.Fatal(err)
	}
	return path
}

// fetch sends an HTTP request, and returns the response body or the text of the error.
func fetch(ctx context.Context, method, url, body string) string {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return err.Error()
	}
	r.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return err.Error()
	}
	return string(text)
}
