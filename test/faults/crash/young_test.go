package crash

import (
	"strings"
	"syscall"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestCrashBeforeTheNameResolves kills a server soon after its start, while its name is unknown, as a new pod's is.
func TestCrashBeforeTheNameResolves(t *testing.T) {
	suite.In(t, suite.Faults)
	t.Setenv("GODEBUG", "netdns=go")
	unknown := strings.Repeat("x", 64) // too long for DNS, so Go's resolver asks nobody
	s := newSite(t, peer.HquorumOptions{Admin: true})
	s.regionServer("keeps")
	young, _ := launchRegionServer(t, s.net, s.members[0].Addr(), unknown+":16020", s.net.IP+":16020", "keeps")
	poll.Until(t, patience, "its znode", func() bool { return s.listed(young) })
	s.settle()
	s.signal(syscall.SIGKILL, young)
	poll.Until(t, processTimeout/2, "the verdict", func() bool { return strings.HasPrefix(s.why(0, young), "crashed") })
}
