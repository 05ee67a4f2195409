package stack

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// nameNode is one of two NameNodes, with its failover controller.
type nameNode struct {
	name                 string
	rpc, web, controller string // host:port
	conf                 string
	process, failover    *peer.Process
}

// TestHDFSNameNodesFailOver checks that failover controllers use the quorum to decide which of two NameNodes is active.
func TestHDFSNameNodesFailOver(t *testing.T) {
	suite.In(t, suite.Stack)
	s := newScenario(t, "hadoop")
	nodes := []*nameNode{{name: "nn1"}, {name: "nn2"}}
	for _, n := range nodes {
		n.rpc, n.web, n.controller = peer.FreeAddress(t), peer.FreeAddress(t), peer.FreeAddress(t)
	}
	for _, n := range nodes {
		s.configure(n, nodes)
	}
	run := func(n *nameNode, name string, args ...string) *peer.Process {
		t.Helper()
		s.Before = n.conf
		return s.start(name+"-"+n.name, args...)
	}
	const server, failover = "org.apache.hadoop.hdfs.server.namenode.NameNode", "org.apache.hadoop.hdfs.tools.DFSZKFailoverController"
	s.Before = nodes[0].conf
	s.run("format", server, "-format", "-force", "-nonInteractive")
	if err := os.CopyFS(filepath.Join(s.Dir, "name-nn2"), os.DirFS(filepath.Join(s.Dir, "name-nn1"))); err != nil { // as -bootstrapStandby does
		t.Fatal(err)
	}
	s.run("format-zk", failover, "-formatZK", "-force", "-nonInteractive")
	for _, n := range nodes {
		n.process = run(n, "namenode", server)
	}
	for _, n := range nodes {
		s.await(n.name+" serves", func() string {
			if state := s.state(n); state != "standby" {
				return "it is " + state
			}
			return ""
		})
		n.failover = run(n, "zkfc", failover)
	}
	active, standby := s.awaitElection(nodes)
	const lock = "/hadoop-ha/mine/ActiveStandbyElectorLock"
	s.trackSessions(lock)
	folder := "/webhdfs/v1/mine?user.name=root&op="
	if got := fetch(t.Context(), "PUT", "http://"+active.web+folder+"MKDIRS", ""); !strings.Contains(got, "true") {
		t.Errorf("mkdir: %s", got)
	}

	s.restart()
	if again, _ := s.awaitElection(nodes); again != active {
		t.Errorf("after a restart of the quorum %s is active, not %s", again.name, active.name)
	}

	s.crash(active.failover, lock)
	s.awaitActive(standby)
	run(active, "zkfc-again", failover)
	active, standby = standby, active

	if err := active.process.Kill(); err != nil {
		t.Fatal(err)
	}
	s.awaitActive(standby)
	s.awaitListed("HDFS", standby.name+" at ", 0)
	got := fetch(t.Context(), "GET", "http://"+standby.web+folder+"GETFILESTATUS", "")
	if !strings.Contains(got, "DIRECTORY") {
		t.Errorf("the folder is gone: %s", got)
	}
}

// awaitElection waits until one of the two NameNodes is active and the other is on standby.
func (s *scenario) awaitElection(nodes []*nameNode) (active, standby *nameNode) {
	s.Helper()
	s.await("one NameNode is active", func() string {
		active, standby = nodes[0], nodes[1]
		if s.state(standby) == "active" {
			active, standby = standby, active
		}
		if a, b := s.state(active), s.state(standby); a != "active" || b != "standby" {
			return fmt.Sprintf("%s is %s and %s is %s", active.name, a, standby.name, b)
		}
		return ""
	})
	return active, standby
}

// awaitActive waits until a NameNode is active.
func (s *scenario) awaitActive(n *nameNode) {
	s.Helper()
	s.await(n.name+" takes over", func() string {
		if state := s.state(n); state != "active" {
			return "it is " + state
		}
		return ""
	})
}

// state returns the HA state that a NameNode reports.
func (s *scenario) state(n *nameNode) string {
	var beans struct{ Beans []struct{ State string } }
	text := fetch(s.Context(), "GET", "http://"+n.web+"/jmx?qry=Hadoop:service=NameNode,name=NameNodeStatus", "")
	if json.Unmarshal([]byte(text), &beans) != nil || len(beans.Beans) == 0 {
		return text
	}
	return beans.Beans[0].State
}

// configure writes the configuration of a NameNode and its controller.
func (s *scenario) configure(n *nameNode, all []*nameNode) {
	s.Helper()
	core := map[string]string{
		"fs.defaultFS": "hdfs://mine", "ha.zookeeper.quorum": s.quorum.Addr(), "ha.zookeeper.session-timeout.ms": longTimeout, "hadoop.tmp.dir": s.Dir + "/tmp",
		"ipc.client.connect.max.retries": "3", "ipc.client.connect.retry.interval": "300",
	}
	hdfs := map[string]string{
		"dfs.nameservices": "mine", "dfs.ha.namenodes.mine": "nn1,nn2", "dfs.ha.namenode.id": n.name, "dfs.ha.automatic-failover.enabled": "true",
		"dfs.ha.fencing.methods": "shell(/bin/true)", "dfs.namenode.shared.edits.dir": "file://" + s.Dir + "/edits", "dfs.namenode.name.dir": s.Dir + "/name-" + n.name,
		"dfs.ha.tail-edits.period": "1", "dfs.namenode.safemode.threshold-pct": "0", "dfs.permissions.enabled": "false",
		"dfs.client.failover.proxy.provider.mine": "org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider",
	}
	for _, o := range all {
		hdfs["dfs.namenode.rpc-address.mine."+o.name], hdfs["dfs.namenode.http-address.mine."+o.name] = o.rpc, o.web
		_, hdfs["dfs.ha.zkfc.port.mine."+o.name], _ = net.SplitHostPort(o.controller)
	}
	s.writeHadoopConf(n.name, map[string]map[string]string{"core-site.xml": core, "hdfs-site.xml": hdfs})
	s.file(n.name+"/webapps/hdfs/WEB-INF/web.xml", "<web-app/>\n") // the jar lacks this file
	n.conf = filepath.Join(s.Dir, n.name)
}
