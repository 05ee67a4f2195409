package etcd_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// rebuildEtcd replaces etcd with an empty one that has the same address, and another cluster ID.
func (s *site) rebuildEtcd() {
	peer.Need(s, s.etcd.Kill())
	s.startEtcd(peer.EtcdOptions{Addr: s.etcd.Endpoint()})
}

// openLibrary opens a quorum in this process, as a Go program does.
func (s *site) openLibrary() *hquorum.Quorum {
	q, err := hquorum.Open(s.Context(), hquorum.Options{Endpoints: []string{s.etcd.Endpoint()}, Parent: "/go"})
	peer.Need(s, err)
	peer.EndWith(s, q.Close)
	return q
}

// followAdvice runs the commands that a message recommends, and checks that the servers have /precious afterwards.
func (s *site) followAdvice(message string) {
	s.stopServers()
	for _, command := range s.commandsIn(message) {
		s.must(s.run(command...))
	}
	s.restartServers()
	s.create("/precious/child", zk.FlagSequence)
	s.awaitFindings("", "")
}

func TestLostEtcdIsRescuedFromTheHistory(t *testing.T) {
	suite.In(t, suite.Compat)
	s := newSite(t)
	s.create("/precious", 0)
	peer.Need(s, s.etcd.Kill())
	s.awaitFindings("Q1", "snapshot save --zk-data")
	advice, err := s.run("snapshot", "save", "--data-dir", "data", "hourly.snap")
	if err == nil {
		t.Fatal("a backup has succeeded while etcd was away; want an error")
	}
	s.rebuildEtcd()
	s.followAdvice(advice[strings.LastIndex(advice, "if etcd is lost"):])

	s.stopServers()
	s.rebuildEtcd()
	s.followAdvice(s.wantRefusal(s.servers[0], "there is no data"))
}

func TestRebuiltEtcdIsRescuedFromMemory(t *testing.T) {
	suite.In(t, suite.Compat)
	s := newSite(t, "--keep-history", "0")
	s.useDefaultDataDirs()
	s.create("/precious", 0)
	s.rebuildEtcd()
	s.awaitFindings("Q1 Q15", "hquorum snapshot save tree.snap")
	s.wantOutput("warning: .* memory, and may be out of date",
		"snapshot", "save", "--data-dir", "hquorum-data", "tree.snap")
	s.restoreSnapshot()
	s.restartServers()
	s.create("/precious/child", 0)
}

func TestTreeBootstrappedByAProgramHidesNoLoss(t *testing.T) {
	suite.In(t, suite.Compat)
	for _, relay := range []string{"auto", "off"} {
		t.Run("relay "+relay, func(t *testing.T) {
			s := newSite(t, "--relay-listen", relay)
			s.create("/precious", 0)
			s.stopServers()
			s.wipeDataDirs(s.servers[1])
			s.servers[1].SetEnv("HQUORUM_REQUIRE_DATA=true")
			s.restartServers() // they accept a tree that they bootstrapped themselves
			s.stopServers()
			s.wipeDataDirs(s.servers[1])
			s.rebuildEtcd()
			peer.Need(s, s.openLibrary().Close())
			if relay == "auto" {
				s.wantRefusal(s.servers[1], "another program has founded")
			}
			s.followAdvice(s.wantRefusal(s.servers[0], "another program has founded"))

			s.stopServers()
			s.wipeDataDirs(s.servers[1])
			s.rebuildEtcd()
			peer.Need(s, errors.Join(s.openLibrary().Close(), os.Remove(filepath.Join(s.servers[0].DataDir(), "SEEN"))))
			s.restartServers() // the operator wants an empty quorum
			s.create("/precious", 0)
		})
	}
}

func TestProgramsEndAfterARestoreButNotAnOutage(t *testing.T) {
	suite.In(t, suite.Compat)
	for why, token := range map[string]string{"went back in time": "etcd-cluster", "another cluster ID": "another"} {
		t.Run(why, func(t *testing.T) {
			s := newSite(t)
			s.create("/job", 0)
			s.create("/job/master", zk.FlagEphemeral)
			q, c := s.openLibrary(), s.create("/other", 0)
			job, jobEnds := context.WithCancelCause(t.Context())
			go func() {
				_, err := s.run("elect", "campaign", "--etcd-endpoints", s.etcd.Endpoint(), "--cluster", "/job",
					"--server", "127.0.0.1,1", "--timeout", "1m")
				jobEnds(err)
			}()
			poll.Until(t, waitLimit, "the job to wait", func() bool {
				backups, _, _ := c.Children("/job/backup-masters")
				return len(backups) > 0
			})

			peer.Need(s, s.etcd.Kill())
			time.Sleep(15 * time.Second) // longer than any limit on silence
			peer.Need(s, s.etcd.Restart())
			poll.UntilNil(t, waitLimit, "the end of the outage", q.Health)
			s.awaitFindings("", "")
			peer.Need(s, errors.Join(q.Err(), context.Cause(job)))

			restore := s.backUp("--initial-cluster-token", token)
			s.create("/lost", 0)
			s.stopServers()
			restore()
			poll.Until(t, waitLimit, "the end of both", func() bool { return q.Err() != nil && job.Err() != nil })
			for _, err := range []error{q.Err(), context.Cause(job)} {
				if !strings.Contains(err.Error(), why) {
					t.Errorf("a program has ended with %v; want %q", err, why)
				}
			}
			s.restartServers()
			s.create("/job/master", zk.FlagEphemeral) // the old session has ended
			peer.Need(s, s.openLibrary().Health())
		})
	}
}
