package members

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestMembersNeedOnlyThePeerPort forms a quorum while http_proxy is set. Members must need only the peer port to talk
// to each other, even for forwarded writes.
func TestMembersNeedOnlyThePeerPort(t *testing.T) {
	suite.In(t, suite.Faults)
	needNamespace(t)
	proxy := "http://" + peer.FreeAddress(t) // nothing listens there
	members := peer.Serve(t, 3, peer.HquorumOptions{
		Host: ownAddress, Env: []string{"http_proxy=" + proxy, "https_proxy=" + proxy},
	})
	_, followers := leaderOf(t, members)
	defer startCounters(t, followers[0]).Check(followers[0].Addr())
	poll.Until(t, time.Minute, "a follower forwards its writes",
		func() bool { return followers[0].Said("another server is now the writer") })
	listening, err := exec.Command("ss", "-Hltnp").Output()
	check(t, err)
	if n := strings.Count(string(listening), fmt.Sprintf("pid=%d,", followers[0].Pid())); n != 2 {
		t.Errorf("a member listens on %d ports, want one for clients and one for members:\n%s", n, listening)
	}
}

// TestAdminPortIsTaken restarts a server while a web server has its admin port, and then starts it without data.
func TestAdminPortIsTaken(t *testing.T) {
	suite.In(t, suite.Faults, suite.Sample)
	for _, setup := range []string{"members", "etcd"} {
		t.Run(setup, func(t *testing.T) {
			o := peer.HquorumOptions{Admin: true}
			if setup == "etcd" {
				etcd, err := peer.StartEtcd(t.Context(), peer.EtcdOptions{})
				check(t, err)
				peer.EndWith(t, etcd.Stop)
				o.EtcdEndpoints = []string{etcd.Endpoint()}
			}
			servers := peer.Serve(t, 3, o)
			h := servers[0]
			takePort := func() *http.Server {
				check(t, h.Terminate(time.Minute))
				l, err := net.Listen("tcp", h.AdminAddr())
				check(t, err)
				other := &http.Server{Handler: http.NotFoundHandler(), ReadHeaderTimeout: time.Minute}
				go func() { _ = other.Serve(l) }()
				t.Cleanup(func() { _ = other.Close() })
				return other
			}
			other := takePort()
			check(t, h.Restart())
			create(t, peer.Client(t, h.Addr(), 30*time.Second), 0, "/served")
			awaitOutput(t, h, "another program than hquorum answers", 1, "health")
			doctor := []string{"doctor", "--admin", servers[1].AdminAddr()}
			peer.Prints(t, time.Minute, h.Binary(), doctor, "Q24", h.AdminAddr()+" is in use")
			check(t, other.Close())
			awaitOutput(t, h, "^(ok$|serving)", 0, "health")

			takePort()
			check(t, os.RemoveAll(h.DataDir()), h.Launch())
			poll.Until(t, time.Minute, "a first start to fail", func() bool { return !h.Alive() })
			if !h.Said("is in use") {
				t.Errorf("the server has logged\n%s\nwant it to name the port", h.LogTail(5))
			}
		})
	}
}
