package crash

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const (
	// regionServerEnv is the environment variable that makes this program look like a region server to the
	// quorum. Its words are the quorum's address, the address in the server's znode, and the address
	// to listen on. With a fourth word, the process keeps connections to its port open, as HBase does.
	// If that word is a duration, it closes them after that time, as HBase does where it requires TLS.
	regionServerEnv = "HQUORUM_TEST_PROCESS"
	// resets is a value of the fourth word. It makes SIGUSR1 reset those connections, as a middlebox may do.
	resets = "resets"
	// processTimeout is a session timeout much longer than it takes to detect a crash.
	processTimeout = time.Minute
)

// TestMain acts as a region server instead of running the tests if regionServerEnv is set.
func TestMain(m *testing.M) {
	if what := strings.Fields(os.Getenv(regionServerEnv)); len(what) >= 3 {
		if err := runFakeRegionServer(what[0], what[1], what[2], strings.Join(what[3:], "")); err != nil {
			fmt.Println(err)
			os.Exit(1)
		}
	}
	os.Exit(m.Run())
}

func runFakeRegionServer(quorum, name, listen, keeps string) error {
	l, err := (&net.ListenConfig{KeepAlive: -1}).Listen(context.Background(), "tcp", listen)
	if err != nil {
		return err
	}
	client, events, err := zk.Connect([]string{quorum}, processTimeout,
		zk.WithLogInfo(false), zk.WithDialer(dialerAs(name)))
	if err != nil {
		return err
	}
	for e := range events {
		if e.State == zk.StateHasSession {
			break
		}
	}
	if _, _, _, err := client.ExistsW(wakeZnode); err != nil {
		return err
	}
	if _, err := client.Create(znodeOf(name), nil, zk.FlagEphemeral, zk.WorldACL(zk.PermAll)); err != nil {
		return err
	}
	for {
		c, err := l.Accept()
		if err != nil {
			return err
		}
		fmt.Println("connected")
		go hold(c.(*net.TCPConn), keeps)
	}
}

// hold keeps an accepted connection open for as long as the fourth word of regionServerEnv specifies.
func hold(c *net.TCPConn, keeps string) {
	defer c.Close()
	limit, err := time.ParseDuration(keeps)
	switch {
	case err == nil:
		time.Sleep(limit)
	case keeps == resets:
		reset := make(chan os.Signal, 1)
		signal.Notify(reset, syscall.SIGUSR1)
		<-reset
		_ = c.SetLinger(0)
	case keeps != "":
		_, _ = io.Copy(io.Discard, c)
	}
}

// wakeZnode is a znode that every process watches. Creating it makes the quorum send each of them a packet.
const wakeZnode = "/bell"

// dialerAs returns a dialer that connects from the host of address. SIGUSR1 closes the connection,
// like a client that gives up waiting.
func dialerAs(address string) zk.Dialer {
	host, _, _ := net.SplitHostPort(address)
	giveUp := make(chan os.Signal, 1)
	signal.Notify(giveUp, syscall.SIGUSR1)
	return func(network, to string, timeout time.Duration) (net.Conn, error) {
		dialer := net.Dialer{Timeout: timeout, KeepAlive: -1}
		if ip := net.ParseIP(host); !ip.IsLoopback() {
			dialer.LocalAddr = &net.TCPAddr{IP: ip}
		}
		c, err := dialer.Dial(network, to)
		if err == nil {
			go func() {
				<-giveUp
				c.Close()
			}()
		}
		return c, err
	}
}

// znodeOf returns the path of the znode of the region server at address.
func znodeOf(address string) string {
	return "/hbase/rs/" + strings.ReplaceAll(address, ":", ",") + ",1767225600000"
}

// regionServer is a process that stands in for a region server.
type regionServer struct {
	*exec.Cmd
	name string
}

// localMachine is the test's own machine.
var localMachine = new(lab.Machine)

// startRegionServer starts a region server, and waits until the quorum has connected to its port.
func startRegionServer(t *testing.T, quorum, name, listen string, on *lab.Machine) *regionServer {
	t.Helper()
	p, found := launchRegionServer(t, on, quorum, name, listen)
	found()
	return p
}

// launchRegionServer starts a region server with words as the value of regionServerEnv. found waits until
// the quorum has connected to its port.
func launchRegionServer(t *testing.T, on *lab.Machine, words ...string) (p *regionServer, found func()) {
	t.Helper()
	p = &regionServer{on.Command(os.Args[0]), words[1]}
	p.Env = append(os.Environ(), regionServerEnv+"="+strings.Join(words, " "))
	out, err := p.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = p.Process.Kill()
		_ = p.Wait()
	})
	return p, func() {
		t.Helper()
		if line, err := bufio.NewReader(out).ReadString('\n'); line != "connected\n" {
			t.Fatalf("the region server at %s says %q, %v", p.name, line, err)
		}
		go func() { _, _ = io.Copy(io.Discard, out) }()
	}
}

// TestOnlyCrashedProcessesLoseTheirSessions lets several region servers fall silent. Only those whose processes are
// gone may lose their sessions at once.
func TestOnlyCrashedProcessesLoseTheirSessions(t *testing.T) {
	suite.In(t, suite.Faults, suite.Sample)
	t.Run("on one machine", func(t *testing.T) { crashProcesses(t, "127.0.0.1", nil) })
	t.Run("with containers", func(t *testing.T) {
		network := lab.For(t)
		first, firstErr := network.Add()
		second, secondErr := network.Add()
		check(t, firstErr, secondErr)
		crashProcesses(t, network.IP, []*lab.Machine{first, second})
	})
}

func crashProcesses(t *testing.T, host string, containers []*lab.Machine) {
	quorum := peer.Serve(t, 1, peer.HquorumOptions{Host: host})[0]
	admin := connect(t, quorum.Addr())
	for _, p := range []string{"/hbase", "/hbase/rs"} {
		if _, err := admin.Create(p, nil, 0, zk.WorldACL(zk.PermAll)); err != nil {
			t.Fatal(err)
		}
	}
	start := func() *regionServer {
		address := peer.FreeAddress(t)
		return startRegionServer(t, quorum.Addr(), address, address, localMachine)
	}
	killed, stopped := start(), start()
	behind := peer.FreeAddress(t)
	forwarded := startRegionServer(t, quorum.Addr(), forward(t, behind), behind, localMachine)
	lost := []*regionServer{killed}
	lives := []*regionServer{start(), stopped, forwarded}
	if containers != nil {
		var inside []*regionServer
		for _, c := range containers {
			address := c.IP + ":16020"
			inside = append(inside, startRegionServer(t, quorum.Addr(), address, address, c))
		}
		lost, lives = append(lost, inside[0]), append(lives, inside[1])
		check(t, containers[1].Unplug())
	}

	if err := stopped.Process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	for _, p := range append(lost, forwarded) { // the forwarder still accepts connections
		if err := p.Process.Kill(); err != nil {
			t.Fatal(err)
		}
	}
	began := time.Now()
	names := func() map[string]bool {
		all, _, err := admin.Children("/hbase/rs")
		if err != nil {
			t.Fatal(err)
		}
		there := map[string]bool{}
		for _, name := range all {
			there[name] = true
		}
		return there
	}
	for _, p := range lost {
		poll.Until(t, waitLimit, "the end of "+p.name, func() bool { return !names()[path.Base(znodeOf(p.name))] })
	}
	if took := time.Since(began); took > processTimeout/2 {
		t.Errorf("they ended after %v", took)
	}
	for _, p := range lives {
		if !names()[path.Base(znodeOf(p.name))] {
			t.Errorf("%s was taken for dead", p.name)
		}
	}
}

// forward accepts connections like a port forwarder: for each one it connects to the address to, and then closes both.
func forward(t *testing.T, to string) (address string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			from, err := l.Accept()
			if err != nil {
				return
			}
			if c, err := net.Dial("tcp", to); err == nil {
				c.Close()
			}
			from.Close()
		}
	}()
	return l.Addr().String()
}
