package locate

import (
	"encoding/hex"
	"errors"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/locate"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const (
	seeds = 20
	// holeRule is the doctor's rule for holes and overlaps.
	holeRule = "meta-hole-or-overlap"
)

// TestAgreesWithJava reshapes tables at random, and compares the look-ups with RegionLocator's after each step.
func TestAgreesWithJava(t *testing.T) {
	suite.In(t, suite.Lookups)
	for _, version := range []peer.HBaseVersion{peer.HBase26, peer.HBase22} {
		t.Run(string(version), func(t *testing.T) {
			t.Parallel()
			c := startCluster(t, version)
			for seed := suite.Seed(); seed < suite.Seed()+seeds; seed++ {
				t.Run(fmt.Sprint("seed", seed), func(t *testing.T) {
					t.Logf("to repeat: make test-all SUITE=%s SEED=%d", suite.Lookups, seed)
					c.table(t, fmt.Sprint("t", seed)).reshape(rand.New(rand.NewPCG(seed, 0)))
				})
			}
			t.Run("damage", func(t *testing.T) { c.table(t, "damaged").damage() })
		})
	}
}

// cluster is an HBase on three members, with its clients.
type cluster struct {
	binary, servers  string
	members          []*peer.Hquorum
	hbase            *peer.HBase
	java             *peer.Driver
	uncached, cached *locate.Locator
}

func startCluster(t *testing.T, version peer.HBaseVersion) *cluster {
	members := peer.Serve(t, 3, peer.HquorumOptions{})
	servers := []string{members[0].Addr(), members[1].Addr(), members[2].Addr()}
	c := &cluster{binary: members[0].Binary(), servers: strings.Join(servers, ","), members: members}
	hbase, err := peer.StartHBase(t.Context(), peer.HBaseOptions{
		Version: version, Quorum: c.servers, RegionServers: 2, SessionTimeout: 40 * time.Second, Dir: peer.Folder(t),
		Properties: map[string]string{
			"hbase.balancer.period": "86400000", "hbase.procedure.remote.dispatcher.delay.msec": "10",
			"hbase.assignment.dispatch.wait.msec": "10",
		},
	})
	peer.Need(t, err)
	peer.EndWith(t, hbase.KillAll)
	c.hbase = hbase
	peer.Need(t, hbase.AddClass(t.Context(), "testdata/Reshape.java"))
	c.java, err = hbase.Driver(t.Context())
	peer.Need(t, err)
	locator := func(ttl time.Duration) *locate.Locator {
		l, err := locate.New(locate.Options{Servers: servers, TTL: ttl, Timeout: time.Minute})
		peer.Need(t, err)
		t.Cleanup(l.Close)
		return l
	}
	c.uncached, c.cached = locator(-1), locator(time.Hour)
	return c
}

// table is a table under test. All rows are in hexadecimal, which keeps their order.
type table struct {
	*cluster
	t       *testing.T
	name    payload.TableName
	regions []peer.Region // as Java listed them last
	bounds  []string      // every row at which a region has ever started
}

func (c *cluster) table(t *testing.T, name string) *table {
	return &table{cluster: c, t: t, name: payload.TableName{Qualifier: name}}
}

// run runs a command of testdata/Reshape.java.
func (tb *table) run(verb string, rows ...string) (regions []peer.Region) {
	tb.t.Helper()
	command := []string{"run", "Reshape", verb, tb.name.Qualifier}
	for _, row := range rows {
		command = append(command, "x"+row)
	}
	peer.Need(tb.t, tb.java.Do(tb.t.Context(), &regions, command...))
	return regions
}

// step changes the table, and then compares.
func (tb *table) step(verb string, rows ...string) {
	tb.t.Log(verb, rows)
	tb.run(verb, rows...)
	tb.regions = tb.run("regions")
	tb.compareRows()
	all, err := tb.uncached.Regions(tb.t.Context(), tb.name)
	if err != nil || !slices.EqualFunc(all, tb.regions, same) {
		tb.t.Fatalf("Regions() = %d regions, %v; want %+v", len(all), err, tb.regions)
	}
	if output := tb.doctor(); strings.Contains(output, holeRule) {
		tb.t.Fatalf("the doctor says\n%s\nwant no hole", output)
	}
}

// compareRows looks up the rows around each present and former boundary.
func (tb *table) compareRows() {
	for _, r := range tb.regions {
		if !slices.Contains(tb.bounds, r.Start) {
			tb.bounds = append(tb.bounds, r.Start)
		}
	}
	var rows []string
	for _, bound := range tb.bounds {
		rows = append(rows, tb.before(bound), bound, bound+"00")
	}
	for i, want := range tb.locations(rows) {
		if at, err := tb.uncached.Locate(tb.t.Context(), tb.name, tb.bytes(rows[i])); err != nil || !same(at, want) {
			tb.t.Fatalf("Locate(%s) = %+v, %v; want %+v", rows[i], at.Region, err, want)
		}
		if at, err := tb.cached.Fresh(tb.t.Context(), tb.name, tb.bytes(rows[i])); err != nil || !same(at, want) {
			tb.t.Fatalf("Fresh(%s) = %+v, %v; want %+v", rows[i], at.Region, err, want)
		}
	}
}

// locations returns the regions that Java's client finds for rows. It locates no row in a disabled table, so there the
// regions come from its list of all regions.
func (tb *table) locations(rows []string) (regions []peer.Region) {
	enabled, err := tb.java.IsEnabled(tb.t.Context(), tb.name.Qualifier)
	peer.Need(tb.t, err)
	if enabled {
		return tb.run("locate", rows...)
	}
	for _, row := range rows {
		i := slices.IndexFunc(tb.regions, func(r peer.Region) bool { return r.End == "" || row < r.End })
		regions = append(regions, tb.regions[i])
	}
	return regions
}

func same(at locate.Location, want peer.Region) bool {
	got := peer.Region{
		Name: hex.EncodeToString(at.Name), Encoded: at.Encoded,
		Start: hex.EncodeToString(at.Start), End: hex.EncodeToString(at.End),
	}
	if at.Server.Host != "" {
		got.Server = at.Server.String()
	}
	return got == want
}

func (tb *table) bytes(row string) []byte {
	b, err := hex.DecodeString(row)
	peer.Need(tb.t, err)
	return b
}

// before returns a row just before another one. For the first row it returns one at the table's end.
func (tb *table) before(row string) string {
	if shorter, is := strings.CutSuffix(row, "00"); is {
		return shorter
	}
	b := tb.bytes(row)
	if len(b) > 0 {
		b[len(b)-1]--
	}
	return hex.EncodeToString(b) + "ffffffff"
}

// doctor returns the doctor's findings.
func (tb *table) doctor() string {
	doctor := exec.CommandContext(tb.t.Context(), tb.binary, "doctor", "--zk", tb.servers, "-ojson", "--timeout", "1m")
	out, err := doctor.Output()
	if len(out) == 0 { // any finding sets the exit code
		tb.t.Fatalf("the doctor printed nothing: %v; want its findings", err)
	}
	return string(out)
}

// damage checks that a leftover row is no hole, and that a real hole is still found.
func (tb *table) damage() {
	tb.run("janitor-off")
	tb.step("create", "67", "6e")
	tb.step("leftover", "6e")
	tb.run("hole", "67")
	if _, err := tb.uncached.Locate(tb.t.Context(), tb.name, tb.bytes("68")); !errors.Is(err, locate.ErrNoRegion) {
		tb.t.Errorf("Locate() in a hole = %v; want ErrNoRegion", err)
	}
	if output := tb.doctor(); !strings.Contains(output, holeRule) {
		tb.t.Errorf("the doctor says\n%s\nwant %s", output, holeRule)
	}
}

// reshape takes the table through each kind of change, in a random order.
func (tb *table) reshape(random *rand.Rand) {
	split := func() { tb.step("split", tb.newRow(random)) }
	merge := func() {
		if len(tb.regions) == 1 {
			split()
		}
		i := random.IntN(len(tb.regions) - 1)
		tb.step("merge", tb.regions[i].Start, tb.regions[i+1].Start)
	}
	saved := false
	saveOrRestore := func() {
		tb.step("disable")
		if saved {
			tb.step("restore")
		} else {
			tb.run("snapshot")
		}
		saved = true
		tb.step("enable")
	}
	changes := []func(){
		split, split, split, merge, merge, merge, saveOrRestore, saveOrRestore,
		func() { tb.step("move", tb.newRow(random)) },
		func() { tb.step("janitor-on") },
		func() {
			tb.run("disable")
			tb.step([]string{"truncate", "truncate-preserve"}[random.IntN(2)])
		},
	}
	random.Shuffle(len(changes), func(i, j int) { changes[i], changes[j] = changes[j], changes[i] })
	tb.run("janitor-off")
	tb.step("create", "2c", "61")
	for _, change := range changes {
		change()
	}
	tb.run("disable")
	tb.run("drop")
}

// newRow returns a row that was never a boundary. Its bytes sort around the comma in the keys of hbase:meta.
func (tb *table) newRow(random *rand.Rand) (row string) {
	alphabet := []string{"00", "20", "2c", "2e", "39", "61", "80", "ff"}
	for slices.Contains(tb.bounds, row) || random.IntN(3) == 0 {
		row += alphabet[random.IntN(len(alphabet))]
	}
	return row
}
