package hbase

import (
	"os"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/manual"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestAllAddressesChange follows the manual's steps for a quorum whose addresses have all changed, and then reads the
// rows that were written before.
func TestAllAddressesChange(t *testing.T) {
	suite.In(t, suite.Routine)
	w := startWatchedCluster(t, peer.HBaseOptions{})
	page := manual.Read(t, "backups.md", "## All addresses have changed at once")
	last, others := w.members[0], w.members[1:]

	page.SkipPast("Stop HBase and all members")
	for _, server := range w.cluster.Alive() {
		w.terminate(server)
	}
	for _, m := range []*peer.Hquorum{others[0], others[1], last} {
		w.must(m.Terminate(spare))
	}

	page.SkipPast("put the new addresses into `members`, and into any option that has an old one")
	members, quorum := peer.OtherPorts(t, last.Option("--members")), []string{}
	for _, m := range w.members {
		m.Drop("--members")
		m.Replace(m.Binary(), "--members", members)
		m.MoveTo(peer.OtherPorts(t, m.Addr()))
		quorum = append(quorum, m.Addr())
	}

	page.SkipPast("On the member that stopped last, run [the commands above]")
	w.must(command(w.scenario, last, "member", "survive", "--data-dir", last.DataDir()))
	w.must(last.Restart())

	page.SkipPast("start them empty")
	for _, m := range others {
		w.must(os.RemoveAll(m.DataDir()))
		w.must(m.Restart())
	}

	page.SkipPast("Put the new addresses into `hbase.zookeeper.quorum`")
	options := w.cluster.Options()
	options.Quorum = strings.Join(quorum, ",")
	w.startCluster(options)

	page.SkipPast("`hquorum quorum` says 3 of 3, and `hquorum status` says HEALTHY")
	w.awaitHealthy()
	if output := w.ask(w.views()[0], "quorum"); !strings.Contains(output, "3 of 3") {
		t.Errorf("hquorum quorum: got %s; want 3 of 3", output)
	}
	w.must(w.readable())
}
