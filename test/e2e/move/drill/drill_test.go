package drill

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

var seeds = flag.Uint64("seeds", 20, "how many seeds TestDrill tries")

// drill is one run of the drill, with its simulated operator.
type drill struct {
	*clients
	random   *rand.Rand
	external bool     // the servers use an external etcd
	survived bool     // only one member still has its data
	here     string   // the host on which the operator works
	others   []string // the other hosts
}

func TestDrillLosesNoWrite(t *testing.T) {
	suite.In(t, suite.MoveDrill)
	binary := peer.Current(t)
	versions := [][]string{
		peer.LeanZooKeeper(t, ""), peer.LeanZooKeeper(t, peer.OldZooKeeper), peer.LeanZooKeeper(t, "3.5.10"),
	}
	for seed := suite.Seed(); seed < suite.Seed()+*seeds; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			t.Logf("to repeat it: make test-all SUITE=move-drill TEST=TestDrill/^%d$ SEED=%[1]d", seed)
			s := newSite(t, binary, versions[seed%3])
			s.logDir = seed%2 == 0
			newDrill(s, seed, "--secret-file secret").runAll()
		})
	}
}

func TestOwnEtcdDrillLosesNoWrite(t *testing.T) {
	suite.In(t, suite.MoveDrill)
	onOwnEtcd(t).runAll()
}

func onOwnEtcd(t *testing.T) *drill {
	s := newSite(t, peer.Current(t), peer.LeanZooKeeper(t, ""))
	s.logDir = true
	etcd, err := peer.StartEtcd(t.Context(), peer.EtcdOptions{Addr: s.gateway + ":2379"})
	peer.Need(t, err)
	peer.Own(t, etcd)
	d := newDrill(s, suite.Seed(), "--etcd-endpoints "+etcd.Endpoint())
	d.external = true
	return d
}

// TestLateTakeoverLosesNoWrite always injects the fault with which release 1.3.0 loses writes.
func TestLateTakeoverLosesNoWrite(t *testing.T) {
	suite.In(t, suite.MoveDrill)
	d := newDrill(newSite(t, peer.Current(t), peer.LeanZooKeeper(t, "")), suite.Seed(), "--secret-file secret")
	d.join()
	d.until(d.here, "hquorum move --dry-run", "success", screen.succeeded)
	d.attempt(fault{unit: hquorum, signal: syscall.SIGTERM, hosts: d.others}, "")
	d.check()
}

// newDrill starts the ZooKeepers and their clients, and configures hquorum as the manual says.
func newDrill(s *site, seed uint64, storage string) *drill {
	d := &drill{random: rand.New(rand.NewPCG(seed, 0))}
	cfg := "tickTime=2000\ninitLimit=10\nsyncLimit=5\nclientPort=2181\nadmin.enableServer=false\n" +
		"dataDir=" + s.disk + "/zk\n"
	if s.logDir {
		cfg += "dataLogDir=" + s.disk + "/logs\n"
	}
	for i, host := range s.hosts {
		cfg += fmt.Sprintf("server.%d=%s:2888:3888\n", i+1, host)
	}
	for i, host := range s.hosts {
		s.write(host+"/zoo.cfg", cfg)
		s.write(host+"/zk/myid", fmt.Sprint(i+1))
	}
	s.must("mkdir -p zk/version-2 logs/version-2", s.hosts...)
	s.start(zookeeper, s.hosts...)
	d.clients = startClients(s)
	d.changeHost()
	s.must("hquorum secret secret && hquorum join --zoo-cfg zoo.cfg --data-dir hquorum-data "+storage+
		" --print-config > joining.yaml && for host in "+strings.Join(d.others, " ")+
		"; do tar -c secret joining.yaml | ssh $host tar -x; done", d.here)
	d.check()
	return d
}

func (d *drill) runAll() {
	for _, step := range []func(){
		func() { d.moveIn(d.randomFault(hquorum, hquorum, zookeeper)) },
		d.afterMove,
		d.goBack,
		d.afterReturn,
		func() { d.moveIn(d.randomFault(hquorum, zookeeper)) },
		d.afterMove,
	} {
		step()
		d.changeHost()
	}
}

func (d *drill) changeHost() {
	i := d.random.IntN(len(d.hosts))
	d.here, d.others = d.hosts[i], slices.Delete(slices.Clone(d.hosts), i, i+1)
}

func (d *drill) oneIn(n int) bool { return d.random.IntN(n) == 0 }

func pick[T any](d *drill, from ...T) T { return from[d.random.IntN(len(from))] }

// fault kills, stops or pauses a unit on some machines, until it is healed.
type fault struct {
	unit   string
	signal syscall.Signal
	hosts  []string
	delay  time.Duration // after the start of a command; 0 is before it
}

func (d *drill) randomFault(units ...string) fault {
	return fault{
		pick(d, units...), pick(d, syscall.SIGKILL, syscall.SIGTERM, syscall.SIGSTOP),
		pick(d, nil, []string{d.here}, d.others[:1], d.others, d.others, d.hosts),
		pick(d, 0, time.Duration(d.random.IntN(1500))*time.Millisecond),
	}
}

// beginWithFault starts a command, and injects a fault before or while it runs.
func (d *drill) beginWithFault(t fault, command string) (c screen) {
	if t.delay > 0 {
		c = d.begin(d.here, command)
		time.Sleep(t.delay)
	}
	d.inject(t)
	if t.delay == 0 {
		c = d.begin(d.here, command)
	}
	return c
}

func (d *drill) inject(t fault) {
	for _, host := range t.hosts {
		d.logStep("trouble: %s on %s is %v", t.unit, host, t.signal)
		d.units[host+t.unit].signal(t.signal)
	}
}

func (d *drill) heal(t fault) {
	t.signal = syscall.SIGCONT
	d.inject(t)
}

// runWithFault runs a command during a fault, which lasts for 3 s at most.
func (d *drill) runWithFault(t fault, command string) screen {
	c := d.beginWithFault(t, command)
	_ = c.Wait(3 * time.Second) // it may be blocked until the fault ends
	d.heal(t)
	return d.finish(c)
}

// status waits until `hquorum status` prints a next step and one of the texts.
func (d *drill) status(texts ...string) screen {
	d.Helper()
	return d.until(d.here, "hquorum status --timeout 3s", fmt.Sprintf("one of %q", texts), func(c screen) bool {
		return c.contains("next step") && slices.ContainsFunc(texts, c.contains)
	})
}

// lastMatch returns the first group of a pattern's last match on a screen.
func (d *drill) lastMatch(c screen, pattern string) string {
	d.Helper()
	found := regexp.MustCompile(pattern).FindAllStringSubmatch(c.text(), -1)
	if found == nil {
		d.Fatalf("no way out: the screen shows\n%s\nwant a command like %s", c.text(), pattern)
	}
	return found[len(found)-1][1]
}
