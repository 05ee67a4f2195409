package crash

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// site is a quorum of three, and a network namespace in which each region server has its own address.
type site struct {
	*testing.T
	net      *lab.Machine
	members  []*peer.Hquorum
	client   *zk.Conn
	machines int
	starting []func() // each waits for a region server
}

func newSite(t *testing.T, o peer.HquorumOptions) *site {
	network := lab.For(t)
	machine, err := network.Add()
	check(t, err)
	s := &site{T: t, net: machine}
	for program, from := range map[string]string{"nft": "nftables", "haproxy": "haproxy"} {
		if err := peer.EnsureProgram(t.Context(), func(line string) { t.Log(line) }, program, from); err != nil {
			t.Fatal(err)
		}
	}
	o.Host = network.IP
	s.members = peer.Serve(t, 3, o)
	s.client = connect(t, s.members[0].Addr())
	s.create("/hbase", "/hbase/rs", "/hbase/hbaseid")
	s.runInside("nft", `add table inet site; add chain inet site input { type filter hook input priority 0; }; `+
		`add chain inet site output { type filter hook output priority 0; }`)
	return s
}

func (s *site) create(paths ...string) {
	s.Helper()
	for _, p := range paths {
		if _, err := s.client.Create(p, nil, 0, zk.WorldACL(zk.PermAll)); err != nil {
			s.Fatalf("create %s: %v", p, err)
		}
	}
}

// runInside runs a command in the namespace.
func (s *site) runInside(command ...string) {
	s.Helper()
	output, err := s.net.Command(command...).CombinedOutput()
	if err != nil {
		s.Fatalf("%q failed: %v: %s", command, err, output)
	}
}

// addMachine adds an IP address to the namespace. It returns that address, and the member that a
// server there should connect to.
func (s *site) addMachine() (ip, member string) {
	s.machines++
	ip = fmt.Sprintf("%s%02d", s.net.IP, s.machines) // from x.y.z.101 on
	s.runInside("ip", "addr", "add", ip+"/32", "dev", "eth0")
	return ip, s.members[s.machines%len(s.members)].Addr()
}

// regionServer starts a region server on its own machine. Unless keeps is empty, the server keeps
// connections to its port open.
func (s *site) regionServer(keeps string) *regionServer {
	ip, member := s.addMachine()
	return s.launch(member, ip+":16020", ip+":16020", keeps)
}

// launch starts a region server with words as the value of regionServerEnv.
func (s *site) launch(words ...string) *regionServer {
	p, found := launchRegionServer(s.T, s.net, words...)
	s.starting = append(s.starting, found)
	return p
}

// awaitProbes waits until every member has found the port of every region server.
func (s *site) awaitProbes() {
	for _, found := range s.starting {
		found()
	}
	time.Sleep(1500 * time.Millisecond) // one member has found them; the others probe twice a second
}

func (p *regionServer) host() string { return p.name[:strings.LastIndex(p.name, ":")] }

// proxy is an HAProxy in the namespace.
type proxy struct {
	*exec.Cmd
	site  *site
	file  string
	ports []string
}

// proxy starts a proxy on the machine ip. It forwards from each key of routes to its value.
func (s *site) proxy(ip string, routes map[string]string) *proxy {
	p := &proxy{site: s, file: filepath.Join(s.TempDir(), "haproxy.cfg")}
	config := "global\n maxconn 100\ndefaults\n mode tcp\n timeout connect 1s\n timeout client 1h\n timeout server 1h\n"
	for from, to := range routes {
		config += fmt.Sprintf("listen l%d\n bind %s\n server s %s source %s\n", len(p.ports), from, to, ip)
		p.ports = append(p.ports, from)
	}
	if err := os.WriteFile(p.file, []byte(config), 0o600); err != nil {
		s.Fatal(err)
	}
	p.start()
	s.Cleanup(p.kill)
	return p
}

func (p *proxy) start() {
	p.Cmd = p.site.net.Command("haproxy", "-db", "-f", p.file)
	if err := p.Start(); err != nil {
		p.site.Fatal(err)
	}
	for _, port := range p.ports {
		poll.Until(p.site.T, waitLimit, "a proxy at "+port, func() bool {
			listed, _ := p.site.net.Command("ss", "-Hltn", "src", port).Output()
			return len(listed) > 0
		})
	}
}

func (p *proxy) kill() {
	_ = p.Process.Kill()
	_ = p.Wait()
}

// listed reports whether a region server's znode exists.
func (s *site) listed(p *regionServer) bool {
	s.Helper()
	there, _, err := s.client.Exists(znodeOf(p.name))
	if err != nil {
		s.Fatal(err)
	}
	return there
}

// hquorum runs a command, and returns its output and exit code.
func (s *site) hquorum(args ...string) (output string, code int) {
	cmd := exec.Command(s.members[0].Binary(), args...)
	cmd.Env = []string{}
	out, _ := cmd.CombinedOutput() // the exit code reports a failure
	return string(out), cmd.ProcessState.ExitCode()
}

// query runs a command against the admin address of the nth member.
func (s *site) query(n int, args ...string) string {
	time.Sleep(100 * time.Millisecond) // callers poll, and must not keep the servers busy
	output, _ := s.hquorum(append(args, "--admin", "http://"+s.members[n].AdminAddr())...)
	return strings.Join(strings.Fields(output), " ") // long lines are wrapped
}

// wantCommand runs a command on the data directory of the nth member, and checks its exit code and part of its output.
func (s *site) wantCommand(n, code int, says string, args ...string) {
	s.Helper()
	output, got := s.hquorum(append(args, "--data-dir", s.members[n].DataDir())...)
	if got != code || !strings.Contains(output, says) {
		s.Errorf("hquorum %q: got exit code %d and %q, want %d and %q", args, got, output, code, says)
	}
}

// departureCause returns the nth member's explanation of why a region server left, or "" if it has not left.
func (s *site) departureCause(n int, p *regionServer) string {
	var dead struct {
		Rows []struct{ Path, Explanation string }
	}
	_ = json.Unmarshal([]byte(s.query(n, "rs", "--dead", "-o", "json")), &dead) // no rows after an error
	for _, row := range dead.Rows {
		if row.Path == znodeOf(p.name) {
			return row.Explanation
		}
	}
	return ""
}
