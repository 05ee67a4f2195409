package zetta

import (
	"context"
	_ "embed"
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/test/harness/peer"
)

//go:embed java/Zetta.java
var source []byte

// session is the servers' session timeout. A busy machine may stand still for some seconds.
const session = "6s"

// patience bounds each question to a client.
const patience = 90 * time.Second

// stage is a cluster with clients of two versions.
type stage struct {
	t       *testing.T
	etcd    *peer.Etcd
	quorum  *peer.Hquorum
	zetta   *peer.Zettas
	clients []*peer.Conversation
	session *quorum.Session
	office  *election.Election
}

func TestZetta(t *testing.T) {
	suite.In(t, suite.HBase)
	s := raise(t)
	s.each("suite")
	s.example()
	s.each("load")
	s.kill("a region server", "other")
	s.must(s.start(peer.ZettaRegionServer))
	s.kill("the region server of hbase:meta", "meta")
	s.must(s.start(peer.ZettaRegionServer))
	s.kill("the active master", "master")
	s.timed("tables come and go under the new master", func() { s.each("passing") })
	s.must(s.start(peer.ZettaMaster))
	s.pause("the active master", "master", func(name string) bool {
		leader, err := s.office.Leader(t.Context())
		return err == nil && leader.Server.String() != name
	})
	s.each("passing") // of one that has slept in office nothing is left
	s.must(s.start(peer.ZettaRegionServer))
	s.pause("a region server", "other", func(name string) bool {
		servers, _, err := s.session.Children(t.Context(), "/hbase/rs")
		return err == nil && !slices.Contains(servers, name)
	})
	s.stops()
	s.ask(s.clients[0], "bootstrap")
	s.healthy()
	s.verify("under load")
	s.restart()
	s.verify("after all were killed at once")
	s.each("drop")
}

func (s *stage) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// raise starts the cluster and its clients.
func raise(t *testing.T) *stage {
	s := raiseServers(t)
	for i, version := range []peer.HBaseVersion{peer.HBase26, peer.HBase22} {
		c, err := peer.Converse(t.Context(), version, s.zetta.Dir, "Zetta", source, func(line string) { t.Log(line) },
			s.quorum.Addr(), fmt.Sprintf("table%d", i))
		s.must(err)
		c.Said = func(line string) { t.Logf("%s: %s", version, line) }
		s.clients = append(s.clients, c)
		peer.EndWith(t, c.Close)
	}
	return s
}

// raiseServers follows the README's second recipe.
func raiseServers(t *testing.T) *stage {
	progress := func(line string) { t.Log(line) }
	s := &stage{t: t}
	dir := peer.Folder(t)
	var err error
	s.zetta, err = peer.BuildZetta(t.Context(), dir, progress)
	s.must(err)
	s.etcd, err = peer.StartEtcd(t.Context(), peer.EtcdOptions{Progress: progress})
	s.must(err)
	peer.Own(t, s.etcd)
	s.quorum, err = peer.StartHquorum(t.Context(), peer.HquorumOptions{
		EtcdEndpoints: []string{s.etcd.Endpoint()}, Admin: true, Progress: progress,
		Args: []string{"--crash-detection-networks", "127.0.0.0/8"},
	})
	s.must(err)
	peer.Own(t, s.quorum)
	peer.EndWith(t, s.zetta.KillAll)
	s.session, err = quorum.Connect(t.Context(), quorum.Options{Servers: []string{s.quorum.Addr()}})
	s.must(err)
	t.Cleanup(s.session.Close)
	s.office, err = election.New(election.Options{Client: s.session, Server: payload.ServerName{Host: "looks-on", Port: 1, StartCode: 1}})
	s.must(err)
	t.Cleanup(s.office.Close)
	s.all()
	return s
}

// all starts two masters and three region servers.
func (s *stage) all() {
	for _, role := range []peer.ZettaRole{peer.ZettaMaster, peer.ZettaMaster, peer.ZettaRegionServer, peer.ZettaRegionServer, peer.ZettaRegionServer} {
		s.must(s.start(role))
	}
}

func (s *stage) start(role peer.ZettaRole) error {
	_, err := s.zetta.Start(s.t.Context(), role, "--etcd", s.etcd.Endpoint(), "--timeout", session)
	return err
}

// ask asks one client.
func (s *stage) ask(c *peer.Conversation, line string) []string {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	defer cancel()
	words, err := c.Ask(ctx, line)
	if err != nil {
		s.t.Errorf("%s: %v", c.Version, err)
	}
	return words
}

// each asks all clients at once, and gives their answers.
func (s *stage) each(line string) [][]string {
	s.t.Helper()
	answers := make([][]string, len(s.clients))
	var asking sync.WaitGroup
	for i, c := range s.clients {
		asking.Go(func() {
			command := line
			if line == "passing" { // a table of each
				command = fmt.Sprintf("passing%d", i)
			}
			answers[i] = s.ask(c, command)
		})
	}
	asking.Wait()
	if s.t.Failed() {
		s.t.FailNow()
	}
	return answers
}

func (s *stage) timed(what string, f func()) {
	begun := time.Now()
	f()
	s.t.Logf("%s: %v", what, time.Since(begun).Round(10*time.Millisecond))
}

// example runs examples/hbase, which knows of no Java and of no zetta: it makes its table, and finds it the second time.
func (s *stage) example() {
	s.t.Helper()
	for _, made := range []bool{true, false} {
		out, err := exec.CommandContext(s.t.Context(), "go", "run", "github.com/hquorum/hquorum/examples/hbase",
			"-quorum", s.quorum.Addr()).CombinedOutput()
		said := string(out)
		if err != nil || !strings.Contains(said, `get row "15": cf1:a = "Hello Word"`) || !strings.Contains(said, "which is live") ||
			strings.Contains(said, "created table myTable2") != made {
			s.t.Errorf("examples/hbase: %v\n%s", err, said)
		}
	}
}

// kill kills the server that a client names, and waits until the clients go on.
func (s *stage) kill(what, which string) {
	s.t.Helper()
	s.each("stalls") // from here on
	name := s.ask(s.clients[0], which)
	if len(name) != 1 {
		s.t.Fatalf("%s: %q", which, name)
	}
	server, err := s.zetta.ByName(name[0])
	s.must(err)
	s.must(server.Kill())
	s.goesOn("kill -9 of " + what)
}

// pause stops the process of a server until the quorum has given it up, and lets it go
// on then.
func (s *stage) pause(what, which string, over func(name string) bool) {
	s.t.Helper()
	s.each("stalls")
	name := s.ask(s.clients[0], which)
	server, err := s.zetta.ByName(name[0])
	s.must(err)
	s.must(server.Signal(syscall.SIGSTOP))
	begun := time.Now()
	poll.Until(s.t, patience, name[0]+" to be given up", func() bool { return over(name[0]) })
	s.t.Logf("%s, stopped, was given up after %v", what, time.Since(begun).Round(10*time.Millisecond))
	s.must(server.Signal(syscall.SIGCONT))
	s.goesOn("a pause of " + what)
}

// goesOn waits until each client has been answered by all regions again, and tells
// the longest that one of them waited.
func (s *stage) goesOn(what string) {
	s.t.Helper()
	for i, words := range s.each("advance") {
		s.t.Logf("%s: %s went on after %s", what, s.clients[i].Version, words)
	}
	for i, words := range s.each("stalls") {
		s.t.Logf("%s: %s's longest stall: puts %s ms, gets %s ms", what, s.clients[i].Version, words[0], words[1])
	}
}

// stops stops a region server in order: its regions move first.
func (s *stage) stops() {
	s.t.Helper()
	s.each("stalls")
	name := s.ask(s.clients[0], "other")
	server, err := s.zetta.ByName(name[0])
	s.must(err)
	s.must(server.Terminate(20 * time.Second))
	s.goesOn("SIGTERM to a region server")
}

// healthy lets hquorum look at the cluster.
func (s *stage) healthy() {
	s.t.Helper()
	for _, command := range []string{"status", "masters", "rs", "tables", "meta", "doctor", "locate table0-load 3x"} {
		// The doctor sees more with the admin address: sessions, and why servers went.
		args := append(strings.Fields(command), "--zk", s.quorum.Addr())
		if command == "doctor" {
			args = []string{"doctor", "--admin", "http://" + s.quorum.AdminAddr()}
		}
		out, err := exec.CommandContext(s.t.Context(), s.quorum.Binary(), args...).CombinedOutput()
		s.t.Logf("hquorum %s:\n%s", command, out)
		if err != nil && command != "doctor" { // servers have died here; TestRecipesAreHealthy judges the doctor
			s.t.Errorf("hquorum %s: %v", command, err)
		}
	}
}

// verify ends the load, if there is any, and reads what was acknowledged.
func (s *stage) verify(when string) {
	s.t.Helper()
	for i, words := range s.each("verify") {
		counts := make([]int, len(words))
		for j, w := range words {
			n, err := strconv.Atoi(w)
			s.must(err)
			counts[j] = n
		}
		s.t.Logf("%s: %s: puts %d, lost %d, failed %d; gets %d, failed %d", when, s.clients[i].Version, counts[0], counts[1], counts[2], counts[3], counts[4])
		if counts[0] == 0 || slices.Max([]int{counts[1], counts[2], counts[4]}) > 0 {
			s.t.Errorf("%s: rows were lost, or calls failed for good", when)
		}
	}
}

// restart kills all servers at once, and starts others.
func (s *stage) restart() {
	s.t.Helper()
	s.must(s.zetta.KillAll())
	s.timed("others are started", s.all)
}
