package hbase

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// mistake is an operator's error that keeps HBase from starting.
type mistake struct {
	name string
	// prepare may change the machines and the options before anything has started.
	prepare func(*deployment)
	// cause makes the mistake. It returns when HBase has aborted, or has begun to wait.
	cause func(*deployment) (correct func())
	// gracePeriod is how long the rule lets HBase wait before it reports a finding. It is zero if HBase does not wait.
	gracePeriod time.Duration
	// rule is the rule of the first finding. Its message or advice must contain wantParts, and also logged, which is a
	// quote from an HBase log.
	rule      string
	wantParts []string
	logged    string
}

const (
	masterAborts = "Failed to become active master"
	masterWaits  = "is NOT online"
	serverWaits  = "reportForDuty failed"
)

var thresholds = doctor.DefaultThresholds()

var mistakes = []mistake{
	{name: "no-namenode", rule: "M2", wantParts: parts("HDFS", "hbase.rootdir"), logged: masterAborts,
		cause: func(d *deployment) func() {
			d.writeRows()
			d.shutDown()
			return d.abortOn("hbase.rootdir=hdfs://" + peer.FreeAddress(d.t) + "/hbase")
		}},
	{name: "formatted-again", gracePeriod: thresholds.NotReady, rule: "A1",
		wantParts: parts("hbase.rootdir", "zookeeper.znode.parent"), cause: func(d *deployment) func() {
			d.writeRows()
			d.shutDown()
			d.must(os.RemoveAll(d.root()))
			d.startBoth()
			d.awaitLog(masterWaits)
			return func() {
				d.killAll()
				d.hasRows = false
				d.startBoth("hbase.rootdir=file://"+d.root()+"-new", "zookeeper.znode.parent=/new")
				d.restartMembers("--znode-parent=/new")
			}
		}},
	{name: "all-killed", rule: "R6", wantParts: parts("probably died", "start it again"),
		cause: func(d *deployment) func() {
			d.writeRows()
			d.killAll()
			peer.Prints(d.t, time.Minute, d.members[0].Binary(), append([]string{"status"}, d.views()[0]...),
				"CRITICAL: 2 servers have probably died", "0 of 1 region server up")
			return func() { d.startBoth() }
		}},
	{name: "loopback-in-hosts", prepare: (*deployment).useMachines, gracePeriod: thresholds.NoServers,
		rule: "C4", wantParts: parts("/etc/hosts", "127.0.1.1"), cause: func(d *deployment) func() {
			d.startBoth()
			d.awaitLog(serverWaits)
			return func() {
				d.killAll()
				d.writeHosts(false)
				d.startBoth()
			}
		}},
	{name: "rootdir-mistyped", gracePeriod: thresholds.NotReady, rule: "A1", wantParts: parts("correct hbase.rootdir"),
		cause: func(d *deployment) func() {
			d.writeRows()
			d.shutDown()
			d.startBoth("hbase.rootdir=file://" + d.root() + "x")
			d.awaitLog(masterWaits)
			return func() {
				for root, want := range map[string]bool{d.root(): true, d.root() + "x": false} {
					if _, err := os.Stat(root + "/data/hbase/meta/1588230740"); (err == nil) != want {
						d.t.Errorf("got %v in %s; want the advised check to tell the roots apart", err, root)
					}
				}
				d.killAll()
				d.startBoth()
			}
		}},
	{name: "no-namenode-after-crash", rule: "M2", wantParts: parts("HDFS", "hbase.rootdir"), logged: masterAborts,
		cause: func(d *deployment) func() {
			d.writeRows()
			d.must(d.master.Kill())
			return d.abortOn("hbase.rootdir=hdfs://" + peer.FreeAddress(d.t) + "/hbase")
		}},
	{name: "rootdir-not-writable", prepare: (*deployment).obeyPermissions, rule: "M2", wantParts: parts("not writable"),
		logged: masterAborts, cause: func(d *deployment) func() {
			d.must(os.Mkdir(d.root(), 0o555))
			start := d.abortOn()
			return func() {
				d.must(os.Chmod(d.root(), 0o755))
				start()
			}
		}},
	{name: "no-hsync", rule: "M2", wantParts: parts("hbase.unsafe.stream.capability.enforce"), logged: masterAborts,
		cause: func(d *deployment) func() {
			return d.abortOn("hbase.unsafe.stream.capability.enforce=true", "hbase.wal.provider=defaultProvider",
				"fs.file.impl=org.apache.hadoop.fs.LocalFileSystem")
		}},
	{name: "safe-mode", prepare: (*deployment).useHDFS, gracePeriod: thresholds.NotReady, rule: "A1",
		wantParts: parts("safe mode"),
		cause: func(d *deployment) func() {
			d.must(d.hdfs.Run(d.ctx, peer.DFSAdmin, "-safemode", "enter"))
			d.startBoth()
			d.awaitLog("Waiting for dfs to exit safe mode")
			return func() { d.must(d.hdfs.Run(d.ctx, peer.DFSAdmin, "-safemode", "leave")) }
		}},
	{name: "server-has-other-parent", gracePeriod: thresholds.NoServers, rule: "R8",
		wantParts: parts("/other", "zookeeper.znode.parent"), cause: func(d *deployment) func() {
			d.start(peer.Master)
			d.start(peer.RegionServer, "zookeeper.znode.parent=/other")
			d.awaitLog("No servers available")
			return func() {
				d.must(d.server.Kill())
				d.start(peer.RegionServer)
			}
		}},
	{name: "master-out-of-reach", gracePeriod: thresholds.NoServers, rule: "R8", wantParts: parts("ss -ltnp"),
		logged: serverWaits,
		cause: func(d *deployment) func() {
			d.startBoth("hbase.master.ipc.address=127.0.0.2")
			d.awaitLog(serverWaits)
			return func() {
				d.must(d.master.Kill())
				d.start(peer.Master)
			}
		}},
}

// TestDoctorNamesMistakes starts HBase with one mistake, follows the doctor's advice, and counts the earlier rows.
func TestDoctorNamesMistakes(t *testing.T) {
	suite.In(t, suite.StartOutages)
	for _, m := range mistakes {
		peer.RunSideBySide(t, m.name, m.try)
	}
}

func (m mistake) try(t *testing.T) {
	d := newDeployment(t, m.prepare)
	correct := m.cause(d)
	d.expectFirst(m.gracePeriod+time.Minute, m.rule, append(m.wantParts, m.logged)...)
	if m.logged != "" {
		d.awaitLog(m.logged)
	}
	d.expectNoBlindRepair()
	correct()
	d.expectHealthy()
}

// TestSoundStartRaisesNothing checks that there is no alarm without a mistake: before HBase starts, during a start
// whose region server is late, and after a shutdown.
func TestSoundStartRaisesNothing(t *testing.T) {
	suite.In(t, suite.StartOutages)
	d := newDeployment(t, nil)
	d.expectNoAlarm()
	d.start(peer.Master)
	d.awaitLog("Registered as active master")
	time.Sleep(5 * time.Second)
	d.start(peer.RegionServer)
	d.expectHealthy()
	d.shutDown()
	time.Sleep(20 * time.Second)
	if got := d.ask(d.views()[3], "status"); !hasAll(got, "UNCHECKED: HBase is shut down") {
		t.Errorf("status --zk: got\n%s\nwant UNCHECKED, because HBase is shut down", got)
	}
}

// useHDFS puts HBase's files on a NameNode and a DataNode.
func (d *deployment) useHDFS() {
	var err error
	d.hdfs, err = peer.StartHDFS(d.ctx, peer.Folder(d.t), nil)
	d.must(err)
	peer.EndWith(d.t, d.hdfs.Kill)
	d.hbase.Properties = d.hdfs.HBaseProperties("hbase")
}

// obeyPermissions takes away root's right to write everywhere.
func (d *deployment) obeyPermissions() {
	if os.Getuid() == 0 {
		d.hbase.Enter = []string{"setpriv", "--bounding-set=-dac_override", "--inh-caps=-dac_override"}
	}
}

// useMachines puts the quorum and the master on node0, and the region server on node1. Each machine resolves its own
// name to 127.0.1.1.
func (d *deployment) useMachines() {
	network, dir := lab.For(d.t), d.t.TempDir()
	for n := range 2 {
		m, err := network.Add()
		d.must(err)
		name := fmt.Sprint("node", n)
		hosts := filepath.Join(dir, name)
		enter := slices.Concat(m.Enter, []string{
			"unshare", "--mount", "--uts", "sh", "-c",
			`hostname ` + name + ` && mount --bind "$0" /etc/hosts && exec "$@"`, hosts,
		})
		d.nodes = append(d.nodes, node{name, m.IP, hosts})
		d.hbase.Machines = append(d.hbase.Machines, &lab.Machine{IP: name, Enter: enter})
	}
	d.writeHosts(true)
	d.hquorum.Host, d.hquorum.Enter = d.nodes[0].ip, d.hbase.Machines[0].Enter
	d.hbase.Machines = slices.Repeat(d.hbase.Machines, 2) // both servers start twice
}

// node is a machine with its own hosts file.
type node struct{ name, ip, hosts string }

func (d *deployment) writeHosts(loopback bool) {
	for _, own := range d.nodes {
		text := "127.0.0.1 localhost\n"
		for _, n := range d.nodes {
			if n == own && loopback {
				n.ip = "127.0.1.1"
			}
			text += n.ip + " " + n.name + "\n"
		}
		d.must(os.WriteFile(own.hosts, []byte(text), 0o644))
	}
}
