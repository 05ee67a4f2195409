package recovery

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// waitLimit bounds each wait of the operator.
const waitLimit = 90 * time.Second

// site is three servers, as their operator sees them.
type site struct {
	*testing.T
	servers []*peer.Hquorum
	etcd    *peer.Etcd // nil for members
	dir     string     // the operator's working directory, and /backup
}

func newSite(t *testing.T, external bool) *site {
	s := &site{T: t, dir: t.TempDir()}
	o := peer.HquorumOptions{Admin: true, Args: []string{"--hbase-checks=false"}}
	if external {
		s.startEtcd("")
		o.EtcdEndpoints = []string{s.etcd.Endpoint()}
	}
	s.servers = peer.Serve(t, 3, o)
	s.must(os.Symlink(s.servers[0].Binary(), filepath.Join(s.dir, "hquorum")))
	s.awaitAll()
	return s
}

// onBothSetups runs a test on members, and on an external etcd.
func onBothSetups(t *testing.T, name string, test func(*site)) {
	for _, setup := range []string{"members", "etcd"} {
		t.Run(setup+"/"+name, func(t *testing.T) {
			t.Parallel()
			test(newSite(t, setup == "etcd"))
		})
	}
}

func (s *site) must(err error) {
	s.Helper()
	peer.Need(s, err)
}

func (s *site) startEtcd(addr string) {
	var err error
	s.etcd, err = peer.StartEtcd(s.Context(), peer.EtcdOptions{Addr: addr})
	s.must(err)
	peer.EndWith(s, s.etcd.Stop)
}

func (s *site) each(do func(*peer.Hquorum) error, servers ...*peer.Hquorum) {
	s.Helper()
	for _, h := range servers {
		s.must(do(h))
	}
}

func kill(h *peer.Hquorum) error   { return h.Kill() }
func stop(h *peer.Hquorum) error   { return h.Terminate(waitLimit) }
func launch(h *peer.Hquorum) error { return h.Launch() }
func start(h *peer.Hquorum) error  { return h.Restart() }
func wipe(h *peer.Hquorum) error   { return os.RemoveAll(h.DataDir()) }

// awaitAll waits until each server serves, and counts all three.
func (s *site) awaitAll() {
	s.Helper()
	for _, h := range s.servers {
		s.must(h.Ready(s.Context(), waitLimit))
		poll.UntilNil(s, waitLimit, "3 of 3 members", func() error {
			answer, err := http.Get("http://" + h.AdminAddr() + "/v1/members")
			if err != nil {
				return err
			}
			defer answer.Body.Close()
			var m membership.Membership
			err = json.NewDecoder(answer.Body).Decode(&m)
			if err == nil && (m.Present() != len(s.servers) || m.Survives < 0) {
				return fmt.Errorf("got %s", &m)
			}
			return err
		})
	}
}

// awaitOutput waits until a command that asks a server prints all of want.
func (s *site) awaitOutput(h *peer.Hquorum, command string, want ...string) {
	s.Helper()
	peer.Prints(s, waitLimit, h.Binary(), []string{command, "--admin", h.AdminAddr()}, want...)
}

// awaitResolved waits until the doctor no longer reports a rule.
func (s *site) awaitResolved(h *peer.Hquorum, rule string) {
	s.Helper()
	poll.Until(s, waitLimit, "the end of "+rule, func() bool {
		output, _ := s.shell(h, "hquorum doctor") // findings set the exit code
		current, _, _ := strings.Cut(output, "\nResolved")
		return strings.Contains(output, "/hbase") && !strings.Contains(current, rule)
	})
}

// localize changes the manual's paths and addresses to those of a server's machine.
func (s *site) localize(h *peer.Hquorum, text string) string {
	return strings.NewReplacer("/var/lib/hquorum", h.DataDir(), "/backup", s.dir, "/etc/", s.dir+"/etc/",
		"etcd1:2379", h.Option("--etcd-endpoints")).Replace(text)
}

// shell runs a script of the manual on a server's machine.
func (s *site) shell(h *peer.Hquorum, script string) (string, error) {
	script = s.localize(h, script)
	cmd := exec.CommandContext(s.Context(), "sh", "-ec", script)
	cmd.Dir, cmd.Env = s.dir, []string{"PATH=" + s.dir + ":" + os.Getenv("PATH"), "HQUORUM_ADMIN=" + h.AdminAddr()}
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w: %s", script, err, out)
	}
	return string(out), err
}

// run is like shell, but fails the test if the script fails.
func (s *site) run(h *peer.Hquorum, script string) string {
	s.Helper()
	out, err := s.shell(h, script)
	s.must(err)
	return out
}

// runCommands runs commands from the manual one after the other, and stands in for systemctl.
func (s *site) runCommands(h *peer.Hquorum, commands string) {
	s.Helper()
	for line := range strings.Lines(commands) {
		switch strings.TrimSpace(line) {
		case "systemctl stop hquorum":
			s.each(stop, h)
		case "systemctl start hquorum":
			s.each(start, h)
		default:
			if strings.Contains(line, "systemctl") {
				s.Fatalf("got the command %q; want one that stops or starts hquorum", line)
			}
			s.run(h, line)
		}
	}
}
