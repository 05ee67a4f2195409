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

// drill is the day of one operator.
type drill struct {
	*clients
	random   *rand.Rand
	external bool     // the servers use an external etcd
	survived bool     // only one member still has its data
	here     string   // where the operator works
	others   []string // the other hosts
}

func TestDrill(t *testing.T) {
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
			newDrill(s, seed, "--secret-file secret").day()
		})
	}
}

func TestOwnEtcd(t *testing.T) {
	suite.In(t, suite.MoveDrill)
	onOwnEtcd(t).day()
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

// TestLateTakeover always stages the trouble with which release 1.3.0 loses writes.
func TestLateTakeover(t *testing.T) {
	suite.In(t, suite.MoveDrill)
	d := newDrill(newSite(t, peer.Current(t), peer.LeanZooKeeper(t, "")), suite.Seed(), "--secret-file secret")
	d.join()
	d.until(d.here, "hquorum move --dry-run", "success", screen.succeeded)
	d.attempt(trouble{unit: hquorum, signal: syscall.SIGTERM, hosts: d.others}, "")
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
	d.changeSeat()
	s.must("hquorum secret secret && hquorum join --zoo-cfg zoo.cfg --data-dir hquorum-data "+storage+
		" --print-config > joining.yaml && for host in "+strings.Join(d.others, " ")+
		"; do tar -c secret joining.yaml | ssh $host tar -x; done", d.here)
	d.check()
	return d
}

func (d *drill) day() {
	for _, step := range []func(){
		func() { d.moveIn(d.trouble(hquorum, hquorum, zookeeper)) },
		d.afterMove,
		d.goBack,
		d.afterReturn,
		func() { d.moveIn(d.trouble(hquorum, zookeeper)) },
		d.afterMove,
	} {
		step()
		d.changeSeat()
	}
}

func (d *drill) changeSeat() {
	i := d.random.IntN(len(d.hosts))
	d.here, d.others = d.hosts[i], slices.Delete(slices.Clone(d.hosts), i, i+1)
}

func (d *drill) oneIn(n int) bool { return d.random.IntN(n) == 0 }

func pick[T any](d *drill, from ...T) T { return from[d.random.IntN(len(from))] }

// trouble kills, stops or pauses a unit on some machines, until it is healed.
type trouble struct {
	unit   string
	signal syscall.Signal
	hosts  []string
	delay  time.Duration // after the start of a command; 0 is before it
}

func (d *drill) trouble(units ...string) trouble {
	return trouble{
		pick(d, units...), pick(d, syscall.SIGKILL, syscall.SIGTERM, syscall.SIGSTOP),
		pick(d, nil, []string{d.here}, d.others[:1], d.others, d.others, d.hosts),
		pick(d, 0, time.Duration(d.random.IntN(1500))*time.Millisecond),
	}
}

// during types a command, and causes a trouble before or while it runs.
func (d *drill) during(t trouble, command string) (c screen) {
	if t.delay > 0 {
		c = d.begin(d.here, command)
		time.Sleep(t.delay)
	}
	d.cause(t)
	if t.delay == 0 {
		c = d.begin(d.here, command)
	}
	return c
}

func (d *drill) cause(t trouble) {
	for _, host := range t.hosts {
		d.note("trouble: %s on %s is %v", t.unit, host, t.signal)
		d.units[host+t.unit].signal(t.signal)
	}
}

func (d *drill) heal(t trouble) {
	t.signal = syscall.SIGCONT
	d.cause(t)
}

// despite runs a command during a trouble, which lasts for 3 s at most.
func (d *drill) despite(t trouble, command string) screen {
	c := d.during(t, command)
	_ = c.Wait(3 * time.Second) // it may need the trouble to end
	d.heal(t)
	return d.finish(c)
}

// status waits until hquorum status gives a next step, and says one of the texts.
func (d *drill) status(texts ...string) screen {
	d.Helper()
	return d.until(d.here, "hquorum status --timeout 3s", fmt.Sprintf("one of %q", texts), func(c screen) bool {
		return c.says("next step") && slices.ContainsFunc(texts, c.says)
	})
}

// printed returns what a pattern's first group matches last on a screen.
func (d *drill) printed(c screen, pattern string) string {
	d.Helper()
	found := regexp.MustCompile(pattern).FindAllStringSubmatch(c.text(), -1)
	if found == nil {
		d.Fatalf("no way out: the screen shows\n%s\nwant a command like %s", c.text(), pattern)
	}
	return found[len(found)-1][1]
}
