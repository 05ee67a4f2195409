package members

import (
	"context"
	"errors"
	"net"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestResignNeedsADeadMaster checks that `hquorum elect resign` refuses while the master has a connection or an open
// port.
func TestResignNeedsADeadMaster(t *testing.T) {
	suite.In(t, suite.Faults)
	members := peer.Serve(t, 3, peer.HquorumOptions{Args: []string{"--crash-detection=false"}})
	zookeeper, err := peer.StartZooKeeper(t.Context(), peer.ZooKeeperOptions{})
	check(t, err)
	peer.EndWith(t, zookeeper.Stop)
	for _, c := range []struct{ name, own, asked, connected, listening string }{
		{"its member", members[0].Addr(), members[0].Addr(), "as connected", "accepts connections"},
		{"another member", members[0].Addr(), members[1].Addr(), "as connected", "accepts connections"},
		{"ZooKeeper", zookeeper.Addr(), zookeeper.Addr(), "port is in use", "port is in use"},
	} {
		t.Run(c.name, func(t *testing.T) {
			port, err := net.Listen("tcp", "127.0.0.1:0")
			check(t, err)
			defer port.Close()
			name := payload.ServerName{Host: "127.0.0.1", Port: uint16(port.Addr().(*net.TCPAddr).Port), StartCode: 1}
			resign := func(want string) error {
				args := []string{"elect", "resign", "--server", name.String(), "--zk", c.asked}
				out, _ := exec.CommandContext(t.Context(), members[0].Binary(), args...).CombinedOutput()
				if !strings.Contains(string(out), want) {
					return errors.New("got " + string(out) + "; want " + want)
				}
				return nil
			}
			disconnect := becomeMaster(t, c.own, name)
			check(t, resign(c.connected))
			disconnect()
			poll.UntilNil(t, 20*time.Second, "a refusal for the port", func() error { return resign(c.listening) })
			check(t, port.Close())
			check(t, resign("is deleted"))
		})
	}
}

// becomeMaster creates the znode of a Java master, in a session that can lose its connection for good.
func becomeMaster(t *testing.T, server string, name payload.ServerName) (disconnect func()) {
	t.Helper()
	online, disconnect := context.WithCancel(t.Context())
	session, err := quorum.Connect(t.Context(), quorum.Options{Dial: func(context.Context) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(online, "tcp", server)
		if err == nil {
			context.AfterFunc(online, func() { conn.Close() })
		}
		return conn, err
	}})
	check(t, err)
	t.Cleanup(session.Close)
	if _, err := session.Create(t.Context(), "/hbase", nil, 0, nil); !errors.Is(err, zk.ErrNodeExists) {
		check(t, err)
	}
	data := payload.Encode("master:16000", payload.Master{Server: name})
	_, err = session.Create(t.Context(), "/hbase/master", data, zk.FlagEphemeral, nil)
	check(t, err)
	return disconnect
}
