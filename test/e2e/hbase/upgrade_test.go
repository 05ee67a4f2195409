package hbase

import (
	"crypto/rand"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/acked"
	"github.com/hquorum/hquorum/test/harness/peer"
	"github.com/hquorum/hquorum/test/release/former"
)

// TestUpgrade follows the operators' guide to upgrade the quorum of a running HBase whose clients
// put and get all the time. It goes from build 70f9f03 to this build, does a rolling restart to
// a build with the same format, goes back to build 70f9f03, and upgrades again. No HBase server
// may stop, no row may be lost, and HBase's znodes and their sessions must stay unchanged.
func TestUpgrade(t *testing.T) {
	suite.In(t, suite.Upgrade)
	first, current := peer.FirstAndCurrent(t)
	for _, row := range []struct {
		name  string
		start func(*upgrade, peer.HquorumOptions) error
	}{
		{"one server", (*upgrade).startOne},
		{"three members", (*upgrade).startMembers},
		{"three on an etcd", (*upgrade).startOnEtcd},
	} {
		t.Run(row.name, func(t *testing.T) {
			u := &upgrade{busy: newBusy(t), first: first, current: current}
			if err := row.start(u, peer.HquorumOptions{Binary: first, Admin: true}); err != nil {
				t.Fatal(err)
			}
			var addresses []string
			for _, s := range u.servers {
				peer.Own(t, s)
				addresses = append(addresses, s.Addr())
			}
			each := min(len(u.servers), 2)
			u.startCluster(peer.HBaseOptions{
				Version: peer.HBase26, Quorum: strings.Join(addresses, ","), Masters: each, RegionServers: each,
			})
			for _, step := range []step{
				createTable, u.beginning(addresses),
				u.stage("from build 70f9f03", u.convert), u.stage("one after the other", u.replace),
				u.stage("back to build 70f9f03", u.back),
				u.stage("from build 70f9f03 again", u.convert), u.ending(), shutDown,
			} {
				u.run(step)
			}
		})
	}
}

// TestUpgradeToSecret upgrades three members of release 1.0.0 under a running HBase, one at a time. Then it switches
// them to --members and a secret, again one at a time.
func TestUpgradeToSecret(t *testing.T) {
	suite.In(t, suite.Upgrade)
	u, addresses := startRelease(t, "ca39d41", nil)
	for _, step := range []step{
		createTable, u.beginning(addresses), u.stage("from 1.0.0", u.rollTo(u.current)),
		u.stage("to the secret", func() error { return peer.SwitchToSecret(u.ctx, u.servers, u.replace) }),
		u.ending(), shutDown,
	} {
		u.run(step)
	}
}

// TestUpgradeWithSecret upgrades three members of a release under a running HBase, goes back, and upgrades again.
func TestUpgradeWithSecret(t *testing.T) {
	suite.In(t, suite.Upgrade)
	for _, release := range []struct{ name, commit string }{
		{"1.1.0", "7b9c15d"}, {"1.2.0", "9cd8f0a"}, {"1.3.0", "ce64330"}, {"1.4.0", "5acc029"}, {"1.5.0", "fe05ebc"},
		{"1.6.0", "a251294"},
	} {
		t.Run(release.name, func(t *testing.T) {
			u, addresses := startRelease(t, release.commit, []byte(rand.Text()+rand.Text()))
			for _, step := range []step{
				createTable, u.beginning(addresses),
				u.stage("from "+release.name, u.rollTo(u.current)),
				u.stage("back to "+release.name, u.rollTo(u.first)),
				u.stage("from "+release.name+" again", u.rollTo(u.current)),
				u.ending(), shutDown,
			} {
				u.run(step)
			}
		})
	}
}

// startRelease starts three members of an earlier commit, and an HBase on them.
func startRelease(t *testing.T, commit string, secret []byte) (u *upgrade, addresses []string) {
	t.Helper()
	_, current := peer.FirstAndCurrent(t)
	old, err := peer.ReleasedHquorum(t.Context(), commit, func(line string) { t.Log(line) })
	if err != nil {
		t.Fatal(err)
	}
	u = &upgrade{busy: newBusy(t), first: old, current: current}
	if err := u.startMembers(peer.HquorumOptions{Binary: old, Admin: true, Secret: secret}); err != nil {
		t.Fatal(err)
	}
	for _, s := range u.servers {
		peer.Own(t, s)
		addresses = append(addresses, s.Addr())
	}
	u.startCluster(peer.HBaseOptions{
		Version: peer.HBase26, Quorum: strings.Join(addresses, ","), Masters: 2, RegionServers: 2,
	})
	return u, addresses
}

// rollTo returns a function that restarts one server at a time with another binary.
func (u *upgrade) rollTo(binary string) func() error {
	return func() error {
		for _, s := range u.servers {
			s.Replace(binary) // from its next start on
		}
		return u.replace()
	}
}

// upgrade is the state of a test that upgrades the quorum of a busy HBase.
type upgrade struct {
	*busy
	first, current string // the binaries
	servers        []*peer.Hquorum
	etcd           *peer.Etcd // nil if etcd is embedded
	counter        *acked.Load
	tree, queues   []former.Znode // HBase's, before the first upgrade
}

func (u *upgrade) startOne(options peer.HquorumOptions) error {
	s, err := peer.StartHquorum(u.ctx, options)
	u.servers = []*peer.Hquorum{s}
	return err
}

func (u *upgrade) startMembers(options peer.HquorumOptions) (err error) {
	u.servers, err = peer.StartHquorumCluster(u.ctx, 3, options)
	return err
}

func (u *upgrade) startOnEtcd(options peer.HquorumOptions) (err error) {
	if u.etcd, err = peer.StartEtcd(u.ctx, peer.EtcdOptions{}); err != nil {
		return err
	}
	peer.Own(u.t, u.etcd)
	options.EtcdEndpoints = []string{u.etcd.Endpoint()}
	u.servers, err = peer.StartHquorums(u.ctx, 3, options)
	return err
}
