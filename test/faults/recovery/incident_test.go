package recovery

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

func TestIncidentReportsQuorumOutages(t *testing.T) {
	suite.In(t, suite.Recovery)
	t.Parallel()
	const length = 15 * time.Second
	crash := func(s *site, servers []*peer.Hquorum) {
		s.each(kill, servers...)
		time.Sleep(length)
		s.each(launch, servers...)
	}
	freeze := func(s *site, servers []*peer.Hquorum) {
		s.each(func(h *peer.Hquorum) error { return h.Signal(syscall.SIGSTOP) }, servers...)
		time.Sleep(length)
		s.each(func(h *peer.Hquorum) error { return h.Signal(syscall.SIGCONT) }, servers...)
	}
	roll := func(s *site, servers []*peer.Hquorum) {
		for _, h := range servers {
			s.each(stop, h)
			time.Sleep(length / 3)
			s.each(launch, h)
			s.awaitAll()
		}
	}
	const none = "No outage on record"
	for name, c := range map[string]struct {
		fault             func(*site, []*peer.Hquorum)
		victims           int
		onMembers, onEtcd string // the expected texts, separated by "|"
	}{
		"power cut":   {crash, 3, "1 outage|all its servers were down", "1 outage|all its servers were down"},
		"two crash":   {crash, 2, "1 outage|no majority, because n0 and n1 were down", none},
		"all freeze":  {freeze, 3, "1 outage|took no writes", "1 outage|took no writes"},
		"one freezes": {freeze, 1, none, none},
		"rolling":     {roll, 3, none, none},
	} {
		onBothSetups(t, name, func(s *site) {
			s.createHBaseZnodes()
			since := fmt.Sprint(time.Now().Unix())
			time.Sleep(3 * time.Second) // until the history has the cluster
			c.fault(s, s.servers[:c.victims])
			s.awaitAll()
			want := c.onMembers
			if s.etcd != nil {
				want = c.onEtcd
			}
			for _, h := range s.servers {
				command := []string{"incident", "--since", since, "--admin", h.AdminAddr()}
				peer.Prints(s, waitLimit, h.Binary(), command, strings.Split(want, "|")...)
			}
		})
	}
}
