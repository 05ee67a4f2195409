package crash

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// outage is how long firewalls reject packets and proxies are down. It is longer than any verdict takes.
const outage = 7 * time.Second

// TestFirewallsAndProxiesCostNoLiveSession checks that real nftables rules and a real proxy cost no live server its
// session, while servers that are killed at the same time lose theirs. A proxy that carries all of
// a server's connections is indistinguishable from the server, and hquorum must report that mistake.
func TestFirewallsAndProxiesCostNoLiveSession(t *testing.T) {
	suite.In(t, suite.Faults)
	s := newSite(t, peer.HquorumOptions{Admin: true})
	healthy, off := s.regionServer("keeps"), s.regionServer("keeps")
	lives, rules, impatient := s.behindFirewalls()
	rules = append(rules, "add rule inet site input ip daddr "+off.host()+" drop",
		"add rule inet site output ip saddr "+off.host()+" drop")
	toQuorum, before := s.behindProxy(true, false)
	toPort, after := s.behindProxy(false, true)
	lives["a proxy before the quorum"], lives["a proxy before the port"] = toQuorum, toPort
	meshed, sidecar := s.behindProxy(true, true)
	killed := []*regionServer{s.regionServer("keeps"), s.regionServer("")}
	paused := []*regionServer{s.regionServer("keeps"), s.regionServer("")}
	s.awaitProbes()

	s.signal(syscall.SIGSTOP, paused...)
	s.runInside("nft", strings.Join(rules, "; "))
	before.kill()
	after.kill()
	began := time.Now()
	s.create(wakeZnode) // the paused servers leave the event unread
	time.Sleep(time.Second)
	s.signal(syscall.SIGUSR1, impatient...)
	s.signal(syscall.SIGKILL, append(killed, paused...)...)
	for _, p := range append(killed, paused...) {
		poll.Until(t, waitLimit, "the end of "+p.name, func() bool {
			return strings.HasPrefix(s.departureCause(0, p), "crashed")
		})
		t.Logf("%s %s", p.name, s.departureCause(0, p))
	}
	time.Sleep(outage - time.Since(began))
	for what, p := range lives {
		if !s.listed(p) {
			t.Errorf("%s: got a server that %q, want it to keep its session", what, s.departureCause(0, p))
		}
	}

	s.wantExpire(off, healthy)

	sidecar.kill()
	poll.Until(t, waitLimit, "the wrong verdict", func() bool { return !s.listed(meshed) })
	sidecar.start()
	s.wantMistakeReported(meshed)
	s.wantDeepCluster() // done here because a quorum of three is slow to start
}

// behindFirewalls starts one region server for each way to reject packets, and returns the servers and the
// rules. The caller must make the impatient ones close their connections while the rules are in force.
func (s *site) behindFirewalls() (all map[string]*regionServer, rules []string, impatient []*regionServer) {
	const (
		inbound  = "add rule inet site input ip daddr %[1]s meta l4proto tcp reject with %[2]s"
		outbound = "add rule inet site output ip saddr %[1]s meta l4proto tcp tcp flags & rst == 0 reject with %[2]s"
	)
	all = map[string]*regionServer{}
	for direction, rule := range map[string]string{"in": inbound, "out": outbound, "both": inbound + "; " + outbound} {
		for _, answer := range []string{"tcp reset", "icmp port-unreachable"} {
			for _, keeps := range []string{"keeps", ""} {
				p := s.regionServer(keeps)
				all[fmt.Sprintf("%s, %s, %q", direction, answer, keeps)] = p
				rules = append(rules, fmt.Sprintf(rule, p.host(), answer))
				if answer != "tcp reset" { // ICMP does not end a connection
					impatient = append(impatient, p)
				}
			}
		}
	}
	return all, rules, impatient
}

// behindProxy starts a region server with a proxy in its connections to the quorum, in those to its
// own port, or in both.
func (s *site) behindProxy(toQuorum, toPort bool) (*regionServer, *proxy) {
	ip, quorum := s.addMachine()
	name, listen, routes := ip+":16020", ip+":16020", map[string]string{}
	if toQuorum {
		routes[ip+":2181"], quorum = quorum, ip+":2181"
	}
	if toPort {
		listen = ip + ":16021"
		routes[name] = listen
	}
	between := s.proxy(ip, routes)
	return s.launch(quorum, name, listen, "keeps"), between
}

func (s *site) signal(signal syscall.Signal, to ...*regionServer) {
	for _, p := range to {
		if err := p.Process.Signal(signal); err != nil {
			s.Fatal(err)
		}
	}
}

// wantExpire checks that status suggests `hquorum expire`, and that this command ends only the
// session of a machine that is off.
func (s *site) wantExpire(off, healthy *regionServer) {
	poll.Until(s.T, waitLimit, "the hint", func() bool {
		return strings.Contains(s.query(0, "status"), "run `hquorum expire 10.")
	})
	s.wantCommand(0, 1, "its port answers", "expire", healthy.host())
	s.wantCommand(0, 1, `no server on "nowhere"`, "expire", "nowhere")
	s.wantCommand(1, 0, znodeOf(off.name), "expire", off.host())
	const ended = "its machine stopped answering; ended by root@"
	poll.Until(s.T, waitLimit, "who has ended it", func() bool {
		return strings.HasPrefix(s.departureCause(2, off), ended)
	})
	if !s.listed(healthy) || s.listed(off) {
		s.Errorf("listed: got healthy %t and off %t, want only the healthy one", s.listed(healthy), s.listed(off))
	}
}

// wantMistakeReported checks that every member reports a wrong verdict, until an operator resumes crash detection.
func (s *site) wantMistakeReported(p *regionServer) {
	const admitted = "taken for crashed by mistake"
	for n := range s.members {
		poll.Until(s.T, waitLimit, "the corrected record", func() bool {
			return strings.HasPrefix(s.departureCause(n, p), admitted)
		})
		poll.Until(s.T, waitLimit, "the problem", func() bool {
			return strings.Contains(s.query(n, "doctor"), p.name+" was "+admitted)
		})
	}
	poll.Until(s.T, waitLimit, "the incident", func() bool {
		return strings.Contains(s.query(1, "incident"), admitted)
	})
	s.wantCommand(0, 1, p.name, "crash-detection", "status")
	s.wantCommand(1, 1, "not paused for /other", "crash-detection", "resume", "/other")
	s.wantCommand(1, 0, "resumed for /hbase", "crash-detection", "resume")
	s.wantCommand(1, 0, "Crash detection is on", "crash-detection", "status")
	poll.Until(s.T, waitLimit, "the end of the problem", func() bool {
		return !strings.Contains(s.query(2, "status"), "R10")
	})
}

// wantDeepCluster checks that every member shows a cluster below a chroot and why its servers left,
// both now and in the history. A command must also find the cluster through ZooKeeper's protocol.
func (s *site) wantDeepCluster() {
	const parent = "/znode-1/hbase"
	s.create("/znode-1", parent, parent+"/rs", parent+"/hbaseid")
	leaves := peer.Client(s.T, s.members[1].Addr(), processTimeout)
	if _, err := leaves.Create(parent+"/rs/deep,1,1", nil, zk.FlagEphemeral, zk.WorldACL(zk.PermAll)); err != nil {
		s.Fatal(err)
	}
	leaves.Close()
	for n, command := range [][]string{{"status"}, {"rs", "--dead"}, {"incident"}} {
		poll.Until(s.T, waitLimit, "the deep cluster in "+command[0], func() bool {
			output := s.query(n, append(command, "--cluster", parent)...)
			return strings.Contains(output, "deep") && strings.Contains(output, "exited")
		})
	}
	for _, m := range s.members { // on the same machine, the client address is enough to read the history
		poll.Until(s.T, waitLimit, "the history at "+m.Addr(), func() bool {
			output, _ := s.hquorum("history", parent+"/rs", "-R", "--zk", m.Addr())
			return strings.Contains(output, "(exited)")
		})
	}
	if output, _ := s.hquorum("status", "--zk", s.members[2].Addr()); !strings.Contains(output, parent) {
		s.Errorf("status --zk: got %q, want the cluster %s", output, parent)
	}
}
