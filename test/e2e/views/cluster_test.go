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
	patience = 90 * time.Second
	parent   = "/hbase"
	// onMembers stands for three members of hquorum where a version of ZooKeeper is expected.
	onMembers = "members"
)

// day is an HBase on its quorum, and the answers recorded so far.
type day struct {
	t       *testing.T
	quorum  peer.Quorum
	member  *peer.Hquorum // the member whose admin port is used; nil on ZooKeeper
	present []string      // the flags that ask about the present
	past    []string      // the flags that ask about the past
	hbase   *peer.HBase
	java    *peer.Driver
	seen    []answer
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
		d.past = []string{"--admin", "http://" + d.member.AdminAddr()}
	} else {
		zookeeper, err := peer.StartZooKeeper(t.Context(), peer.ZooKeeperOptions{
			Version: strings.TrimPrefix(quorum, peer.ZooKeeperVersion), TickTime: 500 * time.Millisecond,
		})
		d.must(err)
		d.quorum, d.past = zookeeper, []string{"--zk-data", filepath.Join(zookeeper.Dir, "data")}
	}
	peer.Own(t, d.quorum)
	d.present = []string{"--zk", peer.ConnectString(d.quorum)}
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

// missed waits until the master no longer lists a region server.
func (d *day) missed(name string) {
	d.t.Helper()
	gone := func(s peer.Status) bool { return !slices.Contains(s.RegionServers, name) }
	d.must(d.hbase.AwaitStatus(d.t.Context(), patience, name+" to be missed", gone))
}

// elected waits until a backup master has taken over.
func (d *day) elected(name string) {
	d.t.Helper()
	active := func(s peer.Status) bool { return s.Active == name }
	d.must(d.hbase.AwaitStatus(d.t.Context(), patience, name+" to take over", active))
}

// flushHistory asks a question that waits until the history is written.
func (d *day) flushHistory() {
	d.read(new(apitypes.History), append([]string{"history", parent}, d.past...)...)
}
