package crash

import (
	"strings"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/test/harness/peer"
)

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
		poll.Until(s.T, patience, "the deep cluster in "+command[0], func() bool {
			said := s.look(n, append(command, "--cluster", parent)...)
			return strings.Contains(said, "deep") && strings.Contains(said, "exited")
		})
	}
	for _, m := range s.members { // on the same machine, the client address is enough to read the history
		poll.Until(s.T, patience, "the history at "+m.Addr(), func() bool {
			said, _ := s.hquorum("history", parent+"/rs", "-R", "--zk", m.Addr())
			return strings.Contains(said, "(exited)")
		})
	}
	if said, _ := s.hquorum("status", "--zk", s.members[2].Addr()); !strings.Contains(said, parent) {
		s.Errorf("status --zk: got %q, want the cluster %s", said, parent)
	}
}
