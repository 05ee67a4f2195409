package members

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestOnePort forms quorums while http_proxy is set. Members must need only the peer port to talk
// to each other, even for forwarded writes.
func TestOnePort(t *testing.T) {
	suite.In(t, suite.Faults)
	needNamespace(t)
	proxy := "http://" + peer.FreeAddress(t) // nothing listens there
	for _, static := range []bool{false, true} {
		t.Run(fmt.Sprint("static=", static), func(t *testing.T) {
			members := peer.Serve(t, 3, peer.HquorumOptions{
				Static: static, Host: ownAddress, Env: []string{"http_proxy=" + proxy, "https_proxy=" + proxy},
			})
			_, followers := leaderOf(t, members)
			defer count(t, followers[0]).Check(followers[0].Addr())
			poll.Until(t, time.Minute, "a follower forwards its writes",
				func() bool { return followers[0].Said("another server is now the writer") })
			listening, err := exec.Command("ss", "-Hltnp").Output()
			check(t, err)
			if n := strings.Count(string(listening), fmt.Sprintf("pid=%d,", followers[0].Pid())); n != 2 {
				t.Errorf("a member listens on %d ports, want one for clients and one for members:\n%s", n, listening)
			}
		})
	}
}
