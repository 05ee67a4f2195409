package etcd_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// waitLimit is the longest that a test waits for any one step.
const waitLimit = 90 * time.Second

// site is an etcd with hquorum servers on it, as their operator sees them.
type site struct {
	*testing.T
	pdVersion bool
	etcd      *peer.Etcd
	admin     *clientv3.Client
	servers   []*peer.Hquorum
}

// onBothVersions runs a test on PD's version of etcd, and on the newest.
func onBothVersions(t *testing.T, test func(*site)) {
	t.Helper()
	for _, version := range []string{peer.PDEtcdVersion, peer.EtcdVersion} {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			test(&site{T: t, pdVersion: version == peer.PDEtcdVersion})
		})
	}
}

func (s *site) must(_ any, err error) {
	s.Helper()
	peer.Need(s, err)
}

// startEtcd starts an etcd member, and connects s.admin to it.
func (s *site) startEtcd(o peer.EtcdOptions) {
	s.Helper()
	var err error
	o.OfPD = s.pdVersion
	s.etcd, err = peer.StartEtcd(s.Context(), o)
	peer.Need(s, err)
	peer.EndWith(s, s.etcd.Stop)
	s.login("")
}

func (s *site) login(user string) {
	s.Helper()
	var err error
	s.admin, err = clientv3.New(clientv3.Config{
		Endpoints: []string{s.etcd.Endpoint()}, Username: user, Password: user, Logger: zap.NewNop(),
	})
	peer.Need(s, err)
	peer.EndWith(s, s.admin.Close)
}

// serve starts two servers.
func (s *site) serve(endpoint string, args ...string) {
	s.Helper()
	s.servers = peer.Serve(s, 2, peer.HquorumOptions{EtcdEndpoints: []string{endpoint}, Admin: true, Args: args})
}

func (s *site) stopServers() {
	s.Helper()
	for _, h := range s.servers {
		if h.Alive() {
			peer.Need(s, h.Terminate(waitLimit))
		}
	}
}

func (s *site) restartServers() {
	s.Helper()
	s.stopServers()
	for _, h := range s.servers {
		peer.Need(s, h.Restart())
	}
}

// useDefaultDataDirs restarts the servers with the default of --data-dir.
func (s *site) useDefaultDataDirs() {
	s.Helper()
	for _, h := range s.servers {
		h.Drop("--data-dir")
	}
	s.restartServers()
}

// wipeDataDirs empties the data directories of stopped servers.
func (s *site) wipeDataDirs(servers ...*peer.Hquorum) {
	s.Helper()
	for _, h := range servers {
		peer.Need(s, os.RemoveAll(h.DataDir()))
	}
}

// run runs an hquorum command in the first server's directory, against its admin port.
func (s *site) run(args ...string) (string, error) {
	h := s.servers[0]
	cmd := exec.CommandContext(s.Context(), h.Binary(), args...)
	cmd.Dir, cmd.Env = h.Dir, []string{"HQUORUM_ADMIN=http://" + h.AdminAddr()}
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("hquorum %s: %w: %s", args, err, out)
	}
	return string(out), err
}

// wantOutput checks that the output of a command matches a pattern.
func (s *site) wantOutput(pattern string, args ...string) {
	s.Helper()
	out, _ := s.run(args...)
	if !regexp.MustCompile(pattern).MatchString(out) {
		s.Fatalf("hquorum %s: got %s; want %q", args, out, pattern)
	}
}

// wantMetric checks that the first server's metrics have a line.
func (s *site) wantMetric(line string) {
	s.Helper()
	response, err := http.Get("http://" + s.servers[0].AdminAddr() + "/metrics")
	peer.Need(s, err)
	defer response.Body.Close()
	if text, err := io.ReadAll(response.Body); !strings.Contains(string(text), line) {
		s.Errorf("got the metrics %s, %v; want %s", text, err, line)
	}
}

// awaitFindings waits until exactly these rules have findings, and text appears in the summary or in a finding's
// message or advice.
func (s *site) awaitFindings(rules, text string) {
	s.Helper()
	poll.UntilNil(s, waitLimit, "the doctor", func() error {
		var m apitypes.Members
		out, err := s.run("quorum", "-o", "json")
		if err = errors.Join(err, json.Unmarshal([]byte(out), &m)); err != nil {
			return err
		}
		ids, report := []string{}, m.Summary
		for _, a := range m.Problems {
			ids, report = append(ids, a.Rule), report+"\n"+a.Message+" "+a.Advice
		}
		if got := strings.Join(slices.Compact(ids), " "); got != rules || !strings.Contains(report, text) {
			return fmt.Errorf("got %q: %s; want %q with %q", got, report, rules, text)
		}
		return nil
	})
}

// create creates a znode in a new session, which it returns.
func (s *site) create(path string, flags int32) *zk.Conn {
	s.Helper()
	c := peer.Client(s, s.servers[0].Addr(), waitLimit)
	s.must(c.Create(path, nil, flags, zk.WorldACL(zk.PermAll)))
	return c
}

// setEndpoints gives a server other endpoints from its next start on.
func setEndpoints(h *peer.Hquorum, endpoints ...string) {
	h.Drop("--etcd-endpoints")
	h.Replace(h.Binary(), "--etcd-endpoints", strings.Join(endpoints, ","))
}

// wantRefusal checks that a server refuses to start, and returns the last line of its log, which must contain text.
func (s *site) wantRefusal(h *peer.Hquorum, text string) string {
	s.Helper()
	err := h.Restart()
	out := h.LogTail(1)
	if err == nil || !strings.Contains(out, text) {
		s.Fatalf("the start has ended with %v, and the log with %s; want a refusal with %q", err, out, text)
	}
	return out
}

// commandsIn returns the arguments of the commands in a message.
func (s *site) commandsIn(message string) (commands [][]string) {
	s.Helper()
	for _, found := range regexp.MustCompile("`hquorum ([^`]+)`").FindAllStringSubmatch(message, -1) {
		commands = append(commands, strings.Fields(found[1]))
	}
	if commands == nil {
		s.Fatalf("got the message %s; want one with a command", message)
	}
	return commands
}
