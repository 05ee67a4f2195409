package etcd_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

func TestServersShareNoDirectory(t *testing.T) {
	suite.In(t, suite.Compat)
	s := newSite(t)
	s.create("/precious", 0)
	serve := []string{"serve", "--listen", "127.0.0.1:0", "--data-dir", "data"}
	own := append([]string{"serve", "--etcd-endpoints", s.etcd.Endpoint()}, serve[1:]...)
	s.wantOutput("is held by process .* a --data-dir of its own", own...)
	s.stopServers()
	s.wantOutput("belongs to a server of the prefix /hquorum/", append(own, "--prefix", "/other/")...)
	s.wantOutput("belongs to a server on your own etcd", serve...)

	trial := peer.Serve(s, 1, peer.HquorumOptions{})[0]
	peer.Need(s, trial.Terminate(waitLimit))
	peer.Need(s, os.Rename(trial.DataDir(), filepath.Join(s.servers[0].Dir, "hquorum-data")))
	s.wantOutput("belongs to a server with an embedded etcd", own[:len(own)-2]...)

	s.restartServers()
	s.create("/precious/child", 0)
}

func TestServerNeedsAWritableDirectory(t *testing.T) {
	suite.In(t, suite.Compat)
	s := newSite(t)
	serve := []string{
		"serve", "--etcd-endpoints", s.etcd.Endpoint(), "--listen", "127.0.0.1:0",
		"--data-dir", filepath.Join(s.servers[0].LogFile, "below-a-file"),
	}
	s.wantOutput("give the server a directory that it can write to", serve...)
	s.wantOutput("give the server a directory that it can write to", append(serve, "--check")...)
}

// To a server that has used a copy, the real etcd looks restored, and no other server is running to dispute that.
func TestLoneVisitorOfACopyEndsNoSession(t *testing.T) {
	suite.In(t, suite.Compat)
	s := newSite(t)
	holder, visitor := s.create("/lock", zk.FlagEphemeral), s.servers[1]
	s.stopServers()
	rehearsal := s.clone()
	rehearsal.servers = s.servers[1:]
	setEndpoints(visitor, rehearsal.etcd.Endpoint())
	rehearsal.restartServers()
	rehearsal.create("/trial", 0).Close()
	rehearsal.stopServers()

	s.awaitNoServers()
	setEndpoints(visitor, s.etcd.Endpoint())
	s.wantRefusal(visitor, "writes that etcd lacks, at "+rehearsal.etcd.Endpoint())
	peer.Need(s, s.servers[0].Restart())
	poll.UntilNil(s, waitLimit, "the lock", func() error { _, err := holder.Set("/lock", nil, -1); return err })
}
