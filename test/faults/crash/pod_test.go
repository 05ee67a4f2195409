package crash

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// These nftables rules take an address. The first two simulate a pod whose address vanishes at the moment of its death:
// its connections end, but its port never refuses a new one.
const (
	ignoreNew   = "input ip daddr %s tcp flags == syn drop"
	noRoute     = "input ip daddr %s tcp flags == syn reject with icmp host-unreachable"
	noReconnect = "output ip saddr %s tcp flags == syn drop"
)

// tlsIdleLimit is how long an HBase that requires TLS keeps a silent connection.
const tlsIdleLimit = 10 * time.Second

// TestKilledWithItsPod checks that servers whose ports fall silent lose their sessions if they die, and only then.
func TestKilledWithItsPod(t *testing.T) {
	suite.In(t, suite.Faults)
	onBothStores(t, func(t *testing.T, o peer.HquorumOptions) {
		s, tls := newSite(t, o), tlsIdleLimit.String()
		s.regionServer("keeps") // shows the members that they have a network
		plain, unrouted, frozen := s.regionServer("keeps"), s.regionServer("keeps"), s.regionServer("keeps")
		young, old := s.regionServer(tls), s.regionServer(tls)
		lives := map[string]*regionServer{
			"paused": s.regionServer("keeps"), "gives up": s.regionServer("keeps"),
			"gives up, with TLS": s.regionServer(tls), "gives up, keeps no lines": s.regionServer(""),
			"lines reset": s.regionServer(resets),
		}
		s.awaitProbes()
		learned := time.Now().Add(2*tlsIdleLimit + time.Second)

		s.signal(syscall.SIGSTOP, frozen, lives["paused"])
		s.create(wakeZnode) // the unread event turns the end of a connection into a reset
		s.filter(ignoreNew, plain, frozen, young)
		s.filter(noRoute, unrouted)
		time.Sleep(time.Second)
		s.killAndWantDetected(plain, unrouted, frozen, young)

		time.Sleep(time.Until(learned))
		for _, p := range lives {
			s.filter(ignoreNew, p)
			s.filter(noReconnect, p)
			s.signal(syscall.SIGUSR1, p)
		}
		s.filter(ignoreNew, old)
		s.killAndWantDetected(old)
		time.Sleep(tlsIdleLimit + time.Second)
		for what, p := range lives {
			if !s.listed(p) {
				t.Errorf("%s: got a server that %q; want it to keep its session", what, s.departureCause(0, p))
			}
		}
	})
}

// filter adds a rule for each server's address.
func (s *site) filter(rule string, all ...*regionServer) {
	for _, p := range all {
		s.runInside("nft", "add rule inet site "+fmt.Sprintf(rule, p.host()))
	}
}

// killAndWantDetected kills servers, and checks that their crashes are detected within 5 s.
func (s *site) killAndWantDetected(all ...*regionServer) {
	s.signal(syscall.SIGKILL, all...)
	killed := time.Now()
	for _, p := range all {
		poll.Until(s.T, processTimeout/4, "the end of "+p.name, func() bool { return !s.listed(p) })
	}
	took := time.Since(killed)
	s.Logf("%d znodes were gone after %v", len(all), took.Round(time.Millisecond))
	if took > 5*time.Second {
		s.Errorf("got the last verdict after %v; want at most 5 s", took)
	}
	for _, p := range all {
		poll.Until(s.T, waitLimit, "the crash of "+p.name, func() bool {
			return strings.HasPrefix(s.departureCause(0, p), "crashed")
		})
	}
}

// TestCrashBeforeTheNameResolves kills a server soon after its start, while its host name does not resolve yet, as
// happens to a new pod.
func TestCrashBeforeTheNameResolves(t *testing.T) {
	suite.In(t, suite.Faults)
	t.Setenv("GODEBUG", "netdns=go")
	unknown := strings.Repeat("x", 64) // too long for DNS, so Go's resolver asks nobody
	s := newSite(t, peer.HquorumOptions{Admin: true})
	s.regionServer("keeps")
	young, _ := launchRegionServer(t, s.net, s.members[0].Addr(), unknown+":16020", s.net.IP+":16020", "keeps")
	poll.Until(t, waitLimit, "its znode", func() bool { return s.listed(young) })
	s.awaitProbes()
	s.signal(syscall.SIGKILL, young)
	poll.Until(t, processTimeout/2, "the verdict", func() bool {
		return strings.HasPrefix(s.departureCause(0, young), "crashed")
	})
}
