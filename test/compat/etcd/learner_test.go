package etcd_test

import (
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestStaticEtcdWithLearner serves from an etcd that was formed with --initial-cluster, and whose first endpoint is a
// learner.
func TestStaticEtcdWithLearner(t *testing.T) {
	suite.In(t, suite.Compat)
	s := &site{T: t}
	s.startEtcd(peer.EtcdOptions{})
	cluster := "test=" + s.etcd.PeerURL()
	voter, admin, url := s.etcd, s.admin, "http://"+peer.FreeAddress(t)
	added, err := admin.MemberAddAsLearner(t.Context(), []string{url})
	peer.Need(t, err)
	s.startEtcd(peer.EtcdOptions{Args: []string{
		"--name", "b", "--listen-peer-urls", url, "--initial-advertise-peer-urls", url,
		"--initial-cluster", cluster + ",b=" + url, "--initial-cluster-state=existing",
	}})
	s.serve(s.etcd.Endpoint() + "," + voter.Endpoint())
	s.create("/beside-a-learner", 0)
	s.wantOutput("learner", "quorum")

	poll.UntilNil(t, waitLimit, "etcd to promote the learner", func() error {
		_, err := admin.MemberPromote(t.Context(), added.Member.ID)
		return err
	})
	for _, h := range s.servers {
		setEndpoints(h, s.etcd.Endpoint())
	}
	s.restartServers()
	if found, _, err := s.create("/after", 0).Exists("/beside-a-learner"); !found || err != nil {
		t.Errorf("Exists through the former learner = %t, %v; want true", found, err)
	}
}
