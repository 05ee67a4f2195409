package views

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const (
	waitLimit = 90 * time.Second
	parent    = "/hbase"
	// onMembers stands for three members of hquorum where a version of ZooKeeper is expected.
	onMembers = "members"
)

// day is the fixture of this package: an HBase on its quorum, and the command output recorded so far.
type day struct {
	t            *testing.T
	quorum       peer.Quorum
	member       *peer.Hquorum // the member whose admin port is used; nil on ZooKeeper
	presentFlags []string      // the flags that ask about the present
	pastFlags    []string      // the flags that ask about the past
	hbase        *peer.HBase
	java         *peer.Driver
	answers      []answer
}

// newDay starts a quorum: onMembers, or a version of ZooKeeper.
func newDay(t *testing.T, quorum string) *day {
	d := &day{t: t}
	if quorum == onMembers {
		members, err := peer.StartQuorum(t.Context(), peer.KindCluster, peer.QuorumOptions{
			Admin: true, ZooCfg: "4lw.commands.whitelist=*\n", // so that --zk learns of sessions
		})
		d.must(err)
		d.quorum, d.member = members, members.(*peer.Group).Servers[0]
		d.pastFlags = []string{"--admin", "http://" + d.member.AdminAddr()}
	} else {
		zookeeper, err := peer.StartZooKeeper(t.Context(), peer.ZooKeeperOptions{
			Version: strings.TrimPrefix(quorum, peer.ZooKeeperVersion), TickTime: 500 * time.Millisecond,
		})
		d.must(err)
		d.quorum, d.pastFlags = zookeeper, []string{"--zk-data", filepath.Join(zookeeper.Dir, "data")}
	}
	peer.Own(t, d.quorum)
	d.presentFlags = []string{"--zk", peer.ConnectString(d.quorum)}
	return d
}

// start starts an HBase with two masters.
func (d *day) start(options peer.HBaseOptions) {
	options.Quorum, options.Masters, options.Dir = peer.ConnectString(d.quorum), 2, peer.Folder(d.t)
	var err error
	d.hbase, err = peer.StartHBase(d.t.Context(), options)
	d.must(err)
	peer.EndWith(d.t, d.hbase.KillAll)
	d.java, err = d.hbase.Driver(d.t.Context())
	d.must(err)
}

func (d *day) must(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

func (d *day) status() peer.Status {
	d.t.Helper()
	status, err := d.java.Status(d.t.Context())
	d.must(err)
	return status
}

func (d *day) server(name string) *peer.HBaseServer {
	d.t.Helper()
	server, err := d.hbase.ByName(name)
	d.must(err)
	return server
}

// awaitRemoval waits until the master no longer lists a region server.
func (d *day) awaitRemoval(name string) {
	d.t.Helper()
	gone := func(s peer.Status) bool { return !slices.Contains(s.RegionServers, name) }
	d.must(d.hbase.AwaitStatus(d.t.Context(), waitLimit, name+" to be missed", gone))
}

// awaitActiveMaster waits until a backup master has taken over.
func (d *day) awaitActiveMaster(name string) {
	d.t.Helper()
	active := func(s peer.Status) bool { return s.Active == name }
	d.must(d.hbase.AwaitStatus(d.t.Context(), waitLimit, name+" to take over", active))
}

// flushHistory runs a query that returns only after the history has been written.
func (d *day) flushHistory() {
	d.read(new(apitypes.History), append([]string{"history", parent}, d.pastFlags...)...)
}
