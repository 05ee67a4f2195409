package machines

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const (
	// regionServersEnv is the environment variable that makes this program stand in for region servers. Its words are
	// their number, their IP address, and the members in the order in which they are tried.
	regionServersEnv = "HQUORUM_TEST_SERVERS"
	sessionTimeout   = 90 * time.Second
	firstPort        = 16020
)

func TestMain(m *testing.M) {
	words := strings.Fields(os.Getenv(regionServersEnv))
	if len(words) == 0 {
		os.Exit(m.Run())
	}
	count, _ := strconv.Atoi(words[0])
	var client *zk.Conn
	var err error
	for n := 0; n < count && err == nil; n++ {
		client, err = serve(words[1], firstPort+n, words[2:])
	}
	// Each line of input asks for a request to the quorum, and each line of output is a result.
	for input := bufio.NewScanner(os.Stdin); ; _, _, err = client.Exists("/") {
		if fmt.Println(err); err != nil || !input.Scan() {
			return
		}
	}
}

// serve listens on a port, keeps idle connections open as HBase does, and registers with the quorum.
func serve(ip string, port int, members []string) (*zk.Conn, error) {
	l, err := (&net.ListenConfig{KeepAlive: -1}).Listen(context.Background(), "tcp", fmt.Sprint(ip, ":", port))
	if err != nil {
		return nil, err
	}
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go func() {
				_, _ = io.Copy(io.Discard, c)
				c.Close()
			}()
		}
	}()
	client, _, err := zk.Connect(members, sessionTimeout, peer.Silent, zk.WithHostProvider(&inOrder{hosts: members}))
	if err != nil {
		return nil, err
	}
	data := payload.Encode("regionserver", payload.RegionServerInfo{})
	for began := time.Now(); ; { // a busy quorum may turn the first connections away
		_, err = client.Create(znodeOf(ip, port), data, zk.FlagEphemeral, zk.WorldACL(zk.PermAll))
		if !errors.Is(err, zk.ErrNoServer) || time.Since(began) > waitLimit {
			return client, err
		}
	}
}

func znodeOf(ip string, port int) string {
	return fmt.Sprintf("/hbase/rs/%s,%d,1767225600000", ip, port)
}

// inOrder is a zk.HostProvider that does not shuffle.
type inOrder struct {
	hosts []string
	tried int
}

func (o *inOrder) Init([]string) error { return nil }
func (o *inOrder) Len() int            { return len(o.hosts) }
func (o *inOrder) Connected()          {}

func (o *inOrder) Next() (host string, wait bool) {
	o.tried++
	return o.hosts[(o.tried-1)%len(o.hosts)], o.tried > len(o.hosts)
}

// server is a machine with a process that stands in for its region servers.
type server struct {
	*lab.Machine
	cmd    *exec.Cmd
	input  io.Writer
	output *bufio.Reader
}

// startServers starts region servers on m, whose sessions the nth member keeps.
func (s *site) startServers(m *lab.Machine, count, n int) *server {
	words := fmt.Sprint(count, " ", m.IP)
	for i := range s.members {
		words += " " + s.members[(n+i)%len(s.members)].Addr()
	}
	cmd := m.Command(os.Args[0])
	cmd.Env = append(os.Environ(), regionServersEnv+"="+words)
	input, inErr := cmd.StdinPipe()
	output, outErr := cmd.StdoutPipe()
	s.must(inErr, outErr, cmd.Start())
	s.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	p := &server{m, cmd, input, bufio.NewReader(output)}
	s.awaitResult(p)
	return p
}

// touch makes a server send a request, which restarts its session timeout.
func (s *site) touch(p *server) {
	_, err := fmt.Fprintln(p.input)
	s.must(err)
	s.awaitResult(p)
}

func (s *site) awaitResult(p *server) {
	if line, err := p.output.ReadString('\n'); line != "<nil>\n" {
		s.Fatalf("the server on %s got %q, %v; want no error", p.IP, line, err)
	}
}
