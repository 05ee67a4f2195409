package recovery

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/test/harness/peer"
)

var (
	seed   = flag.Uint64("seed", suite.Seed(), "the first drill's seed")
	drills = flag.Uint64("drills", 20, "how many seeds to run on each setup")
)

// TestDrill chains three of the manual's recoveries, with restarts and writes in between. One may come up twice.
func TestDrill(t *testing.T) {
	suite.In(t, suite.Recovery)
	t.Parallel()
	for n := *seed; n < *seed+*drills; n++ {
		onBothSetups(t, fmt.Sprint(n), func(s *site) {
			s.Logf("to repeat: TEST_SUITE=recovery go -C test test ./faults/recovery -run Drill -drills 1 -seed %d", n)
			d, recipes := newDrill(s, n), s.recipes()
			for range 3 {
				d.step(recipes[d.random.IntN(len(recipes))])
			}
		})
	}
}

// TestEachRecipeWorks follows each recipe once, because the random drills may miss one.
func TestEachRecipeWorks(t *testing.T) {
	suite.In(t, suite.Recovery)
	t.Parallel()
	for setup, recipes := range map[string][]recipe{"members": forMembers, "etcd": forEtcd} {
		for _, r := range recipes {
			t.Run(setup+"/"+r.name, func(t *testing.T) {
				t.Parallel()
				newDrill(newSite(t, setup == "etcd"), *seed).step(r)
			})
		}
	}
}

func (s *site) recipes() []recipe {
	if s.etcd != nil {
		return forEtcd
	}
	return forMembers
}

// parent is the znode under which the drill writes.
const parent = "/hbase/drill"

// tree has the data of parent's children, by name. It is never changed in place.
type tree map[string]string

type drill struct {
	*site
	random *rand.Rand
	writes int
	tree   tree // what the quorum must have

	holder      *zk.Conn // the client that holds lock in session; nil before the first lock
	session     int64
	lock        string
	sessionsEnd bool // whether the last recipe promises to end all sessions

	historyServer *peer.Hquorum // its history must show pastTree at pastTime; nil if all histories were moved aside
	pastTime      string
	pastTree      tree
}

func newDrill(s *site, seed uint64) *drill {
	s.createHBaseZnodes()
	return &drill{site: s, random: rand.New(rand.NewPCG(seed, 0)), tree: tree{}}
}

func (d *drill) step(r recipe) {
	d.Log(r.name)
	d.shuffle()
	d.restart()
	d.shuffle()
	d.work()
	d.rememberPast()

	d.sessionsEnd = false
	r.follow(d)
	d.awaitAll()
	d.checkLock()
	d.checkTree()
	d.work()
	d.checkRecords()
}

// restart stops or kills a server, so that it misses some writes. The server must not mistake that for a restore.
func (d *drill) restart() {
	h := d.servers[0]
	branches := func() []string { return persistence.Abandoned(filepath.Join(h.DataDir(), "history")) }
	before := branches()
	d.each([]func(*peer.Hquorum) error{kill, stop}[d.random.IntN(2)], h)
	d.connect(d.servers[1]).Close()
	d.each(launch, h)
	d.awaitAll()
	if got := branches(); !slices.Equal(got, before) {
		d.Errorf("after a restart, the history has abandoned %q; want %q", got, before)
	}
}

func (d *drill) shuffle() {
	d.random.Shuffle(len(d.servers), func(i, j int) { d.servers[i], d.servers[j] = d.servers[j], d.servers[i] })
}

// createHBaseZnodes creates enough znodes for `incident` to find a cluster.
func (s *site) createHBaseZnodes() {
	for _, path := range []string{"/hbase", "/hbase/rs", "/hbase/hbaseid", parent} {
		s.run(s.servers[0], "hquorum zk --zk "+s.servers[0].Addr()+" create "+path)
	}
}

// connect returns a client of a server that has caught up with the quorum.
func (d *drill) connect(h *peer.Hquorum) *zk.Conn {
	c := peer.Client(d, h.Addr(), waitLimit)
	d.sync(c)
	return c
}

func (d *drill) sync(c *zk.Conn) {
	poll.UntilNil(d, waitLimit, "a sync", func() error { _, err := c.Sync("/"); return err })
}

func (d *drill) startHolder() {
	addresses := []string{d.servers[0].Addr(), d.servers[1].Addr(), d.servers[2].Addr()}
	c, _, err := zk.Connect(addresses, waitLimit, peer.Silent)
	d.must(err)
	d.Cleanup(c.Close)
	d.holder = c
}

// work creates two znodes, deletes one, and takes a new lock, in a session that outlasts the calls.
func (d *drill) work() {
	if d.holder == nil {
		d.startHolder()
	}
	d.sync(d.holder)
	create := func(path, data string, flags int32) {
		_, err := d.holder.Create(path, []byte(data), flags, zk.WorldACL(zk.PermAll))
		d.must(err)
	}
	d.tree = maps.Clone(d.tree)
	for range 2 {
		d.writes++
		name := fmt.Sprintf("write-%03d", d.writes)
		d.tree[name] = fmt.Sprint(d.random.Int())
		create(parent+"/"+name, d.tree[name], 0)
	}
	gone := slices.Sorted(maps.Keys(d.tree))[d.random.IntN(len(d.tree))]
	delete(d.tree, gone)
	d.must(d.holder.Delete(parent+"/"+gone, -1))
	d.session, d.lock = d.holder.SessionID(), fmt.Sprint("/lock-", d.writes)
	create(d.lock, "", zk.FlagEphemeral)
}

// moment returns a time, in whole seconds, between the last write and the next.
func (d *drill) moment() string {
	at := time.Now().Truncate(time.Second).Add(time.Second)
	time.Sleep(time.Until(at) + 10*time.Millisecond)
	return at.UTC().Format(time.RFC3339)
}

// rememberPast records a time and its tree, which the first server's history must still show after the recipe.
func (d *drill) rememberPast() {
	d.connect(d.servers[0]).Close()
	d.historyServer, d.pastTime, d.pastTree = d.servers[0], d.moment(), d.tree
}

// checkLock checks that a rival gets the lock if and only if the recipe ends the holder's session.
func (d *drill) checkLock() {
	rival := d.connect(d.servers[0])
	defer rival.Close()
	_, err := rival.Create(d.lock, nil, zk.FlagEphemeral, zk.WorldACL(zk.PermAll))
	if !errors.Is(err, zk.ErrNodeExists) {
		d.must(err)
	}
	d.sync(d.holder)
	if taken, ended := err == nil, d.holder.SessionID() != d.session; taken != d.sessionsEnd || ended != d.sessionsEnd {
		d.Errorf("a rival got the lock: %t, and its holder's session has ended: %t; want %t",
			taken, ended, d.sessionsEnd)
	}
}

func (d *drill) checkTree() {
	for _, h := range d.servers {
		c, got := d.connect(h), tree{}
		names, _, err := c.Children(parent)
		d.must(err)
		for _, name := range names {
			data, _, err := c.Get(parent + "/" + name)
			d.must(err)
			got[name] = string(data)
		}
		c.Close()
		if !maps.Equal(got, d.tree) {
			d.Fatalf("%s serves %v; want %v", h.Addr(), got, d.tree)
		}
	}
}

// checkRecords checks the next backup, and the history from before and after the recipe.
func (d *drill) checkRecords() {
	d.backUp()
	d.wantListing(d.servers[0], "hquorum snapshot inspect last.snap "+parent, d.tree)
	now := d.moment()
	for _, h := range d.servers {
		d.wantListing(h, "hquorum tree --timeout 1m "+parent+" --at "+now, d.tree)
		d.wantListing(h, "hquorum snapshot save --zk-data /var/lib/hquorum/history past.snap\n"+
			"hquorum snapshot inspect past.snap "+parent, d.tree)
		page, err := d.shell(h, "hquorum incident --timeout 1m")
		if !strings.Contains(page, "At the end") || strings.Contains(page, "Cluster removed") {
			d.Errorf("hquorum incident: got %s, %v; want a page about a cluster that has stayed", page, err)
		}
	}
	if d.historyServer != nil {
		d.wantListing(d.historyServer, "hquorum tree --timeout 1m "+parent+" --at "+d.pastTime, d.pastTree)
	}
}

// wantListing checks that a script prints exactly the names in a tree.
func (d *drill) wantListing(h *peer.Hquorum, script string, want tree) {
	d.Helper()
	out := d.run(h, script)
	got := regexp.MustCompile(`write-\d+`).FindAllString(out, -1)
	slices.Sort(got)
	if !slices.Equal(got, slices.Sorted(maps.Keys(want))) {
		d.Fatalf("%s on %s: got %s; want the names in %v", script, h.Addr(), out, want)
	}
}
