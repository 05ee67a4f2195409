package hbase

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

var healthyFor = flag.Duration("healthy-for", time.Hour, "how long TestDoctorStaysQuiet runs")

// unknownHost resolves for HBase only. It is too long for DNS, so Go's resolver does not ask the network for it.
var unknownHost = strings.Repeat("x", 64)

// watchedCluster is an HBase on HDFS, and three hquorum servers that watch it.
type watchedCluster struct {
	*scenario
	hdfs    *peer.HDFS
	hdfsDir string
	members []*peer.Hquorum
}

// startWatchedCluster starts three members or, with the endpoints of an etcd, three servers on that.
func startWatchedCluster(t *testing.T, options peer.HBaseOptions, etcd ...string) *watchedCluster {
	t.Helper()
	w := &watchedCluster{scenario: &scenario{t: t, ctx: t.Context(), begun: time.Now()}}
	machine, err := os.Hostname()
	w.must(err)
	hosts := filepath.Join(t.TempDir(), "hosts")
	w.must(os.WriteFile(hosts, []byte("127.0.0.1 localhost "+machine+" "+unknownHost+"\n"), 0o644))
	t.Setenv("JAVA_TOOL_OPTIONS", "-Djdk.net.hosts.file="+hosts)
	t.Setenv("HQUORUM_HBASE_COUNTERS", "true")
	t.Setenv("GODEBUG", "netdns=go")
	w.hdfsDir = peer.Folder(t)
	w.hdfs, err = peer.StartHDFS(w.ctx, w.hdfsDir, nil)
	w.must(err)
	peer.EndWith(t, w.hdfs.Kill)
	startQuorum := peer.StartHquorumCluster
	if len(etcd) > 0 {
		startQuorum = peer.StartHquorums
	}
	w.members, err = startQuorum(w.ctx, 3, peer.HquorumOptions{
		Admin: true, Args: []string{"--max-session-timeout", "10m", "--hbase-counters"}, EtcdEndpoints: etcd,
	})
	w.must(err)
	var addresses []string
	for _, m := range w.members {
		peer.Own(t, m)
		addresses = append(addresses, m.Addr())
	}
	w.quorum, options.Quorum = w.members[0], strings.Join(addresses, ",")
	own := options.Properties
	options.Version, options.Properties = cmp.Or(options.Version, peer.HBase26), w.hdfs.HBaseProperties("hbase")
	options.Properties["hbase.regionserver.handler.count"] = "30" // HBase's defaults, which matter to the doctor
	options.Properties["hbase.regionserver.msginterval"] = "3000"
	options.Properties["hbase.procedure.retry.max.sleep.time.ms"] = "10000" // so that a repair works soon
	options.Properties["hbase.regionserver.info.port"] = "0"                // any free one
	options.Properties["hbase.regionserver.info.bindAddress"] = "127.0.0.1"
	maps.Copy(options.Properties, own)
	w.startCluster(options)
	for _, class := range []string{"Stage", "Export", "Judge", "Repair", "Mixed", "Ledger"} {
		w.must(w.cluster.AddClass(w.ctx, "testdata/"+class+".java"))
	}
	w.run(createTable)
	w.run(putGetScan)
	return w
}

func (w *watchedCluster) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// ask returns what a command prints, whatever its exit code.
func ask(ctx context.Context, binary string, args ...string) string {
	out, err := exec.CommandContext(ctx, binary, args...).Output()
	if exit := (*exec.ExitError)(nil); len(out) == 0 && errors.As(err, &exit) {
		return string(exit.Stderr)
	}
	return string(out)
}

// views returns the flags for each way to query the cluster: one entry for each member's admin port, and finally --zk,
// with which the command calls HBase itself.
func (w *watchedCluster) views() (all [][]string) {
	for _, m := range w.members {
		all = append(all, []string{"--admin", "http://" + m.AdminAddr()})
	}
	return append(all, []string{"--zk", w.quorum.Addr()})
}

func (w *watchedCluster) ask(view []string, args ...string) string {
	return ask(w.ctx, w.members[0].Binary(), append(args, view...)...)
}

// findings returns the current and the resolved findings. It omits informational and early ones.
func (w *watchedCluster) findings(view []string) (now, resolved []string) {
	w.t.Helper()
	var found doctor.Anomalies
	if out := w.ask(view, "doctor", "-o", "json"); json.Unmarshal([]byte(out), &found) != nil {
		w.t.Fatalf("doctor %s: got %s, want JSON", view, out)
	}
	add := func(list *[]string, a doctor.Anomaly) {
		if a.Severity != doctor.Info && !a.Early {
			*list = append(*list, a.Rule+" "+a.Message+" "+a.Advice)
		}
	}
	for _, a := range found.Rows {
		add(&now, a)
	}
	for _, a := range found.Ended {
		if a.Cluster != "" { // the members may have started one after the other
			add(&resolved, a.Anomaly)
		}
	}
	return now, resolved
}

// expectFinding waits until every view shows a finding that contains all parts. The members must show it no later than
// limit after since.
func (w *watchedCluster) expectFinding(since time.Time, limit time.Duration, parts ...string) {
	w.t.Helper()
	for i, view := range w.views() {
		if i == len(w.members) {
			w.log("the members say %q after %.0f s", parts, time.Since(since).Seconds())
			since = time.Now()
		}
		for {
			now, _ := w.findings(view)
			if slices.ContainsFunc(now, func(finding string) bool { return hasAll(finding, parts...) }) {
				break
			}
			if time.Since(since) > limit {
				w.t.Fatalf("doctor %s: got %q after %s, want %q", view, now, limit, parts)
			}
			time.Sleep(time.Second)
		}
	}
	w.log("%s", w.ask(w.views()[1], "doctor"))
}

func hasAll(text string, parts ...string) bool {
	return !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(text, part) })
}

// expectNoFindings waits until no view has a finding.
func (w *watchedCluster) expectNoFindings() {
	w.t.Helper()
	for _, view := range w.views() {
		w.must(w.await(2*spare, "no problems", func(context.Context) (bool, error) {
			now, _ := w.findings(view)
			flapping := func(finding string) bool { return strings.HasPrefix(finding, "M6") } // the test kills masters
			if now = slices.DeleteFunc(now, flapping); len(now) > 0 {
				time.Sleep(time.Second)
				return false, fmt.Errorf("doctor %s: got %q, want nothing", view, now)
			}
			return true, nil
		}))
	}
}

// expectOutput fails unless a command prints all these parts in every view.
func (w *watchedCluster) expectOutput(command []string, parts ...string) {
	w.t.Helper()
	for _, view := range w.views() {
		if got := w.ask(view, command...); !hasAll(got, parts...) {
			w.t.Errorf("%s %s: got\n%s\nwant %q", command, view, got, parts)
		}
	}
}

// startActiveMaster starts a master, waits until it is active, and returns that time.
func (w *watchedCluster) startActiveMaster() time.Time {
	w.t.Helper()
	master, err := w.cluster.Start(peer.Master)
	w.must(err)
	w.must(w.await(spare, "an active master", func(context.Context) (bool, error) {
		return master.Said("Registered as active master"), nil
	}))
	return time.Now()
}

// region returns the first region of a table, and its server.
func (w *watchedCluster) region(table string) (peer.Region, *peer.HBaseServer) {
	w.t.Helper()
	regions, err := w.client.Regions(w.ctx, table)
	w.must(err)
	server, err := w.cluster.ByName(regions[0].Server)
	w.must(err)
	return regions[0], server
}

// TestDoctorNamesOutages stages outages in which the znodes look fine, and follows the doctor's advice.
//
// The outages of region servers need a cluster of their own. A master that has lost its data uses procedure IDs again,
// and a region server ignores a procedure with an ID that it has seen.
func TestDoctorNamesOutages(t *testing.T) {
	suite.In(t, suite.Doctor)
	peer.ShareCores(t)
	options := peer.HBaseOptions{Masters: 1, RegionServers: 2, SessionTimeout: 10 * time.Minute}
	peer.RunSideBySide(t, "master", func(t *testing.T) {
		w := startWatchedCluster(t, options)
		w.stage("create")
		w.loseNamespace()
		w.startMasterInSafeMode()
		w.countRows(table + " unflushed")
	})
	peer.RunSideBySide(t, "region-servers", func(t *testing.T) {
		w := startWatchedCluster(t, options)
		w.stage("create")
		w.writeRows()
		w.hangRegionServer()
		w.countRows()
		w.startUnreachableServers()
	})
}

func (w *watchedCluster) killMaster() {
	w.t.Helper()
	for _, s := range w.cluster.Alive() {
		if s.Role == peer.Master {
			w.must(s.Kill())
		}
	}
}

// restartAllBut restarts the other one of two region servers, and returns its new name.
func (w *watchedCluster) restartAllBut(kept *peer.HBaseServer, keptName string) (name string) {
	for _, s := range w.cluster.Alive() {
		if s.Role == peer.RegionServer && s != kept {
			w.terminate(s)
			w.must(w.cluster.AwaitRecovery(w.ctx, spare))
			_, err := w.cluster.StartAt(s.Role, s.Port)
			w.must(err)
		}
	}
	w.must(w.cluster.AwaitStatus(w.ctx, spare, "two region servers", func(s peer.Status) bool {
		name = cmp.Or(slices.DeleteFunc(s.RegionServers, func(n string) bool { return n == keptName })...)
		return name != ""
	}))
	return name
}

// loseNamespace leaves hbase:namespace on a dead server, whose WALs are deleted with the master's data. That
// destroys the unflushed rows of the table.
func (w *watchedCluster) loseNamespace() {
	meta, other := w.region("hbase:meta")
	otherName := meta.Server
	keeperName := w.restartAllBut(other, otherName) // so that it knows none of the first procedure IDs
	w.stage("drain", otherName, keeperName)
	w.writeFlushedRows()
	w.stage("drain", otherName, keeperName)
	namespace, _ := w.region("hbase:namespace")
	halves, err := w.client.Regions(w.ctx, table)
	w.must(err)
	for _, r := range append(halves, namespace) {
		w.must(w.client.Move(w.ctx, r.Encoded, otherName))
	}
	w.writeUnflushedRows()
	w.expectNoFindings()

	w.killMaster()
	w.must(other.Kill())
	w.must(w.hdfs.Run(w.ctx, peer.FsShell, "-rm", "-r", "/hbase/WALs/"+otherName, "/hbase/MasterData"))
	w.expectFinding(w.startActiveMaster(), time.Minute, "A1", "still initializing", "hbase:namespace", otherName,
		"-s scheduleRecoveries "+otherName)
	w.expectOutput([]string{"status"}, "A1", "not ready")
	w.expectOutput([]string{"masters"}, "not ready")
	w.expectFindingElsewhere("A1", "master-not-ready", "still initializing")
	w.followAdvice("-s scheduleRecoveries")
	w.must(w.client.AwaitInitialised(w.ctx))
	w.awaitFinding("R13", "start them again")
	_, err = w.cluster.StartAt(other.Role, other.Port)
	w.must(err)
	w.expectNoFindings()
}

// startMasterInSafeMode starts a master while HDFS is in safe mode.
func (w *watchedCluster) startMasterInSafeMode() {
	w.killMaster()
	w.must(w.hdfs.Run(w.ctx, peer.DFSAdmin, "-safemode", "enter"))
	w.expectFinding(w.startActiveMaster(), time.Minute, "A1", "not running yet", "safe mode")
	w.must(w.hdfs.Run(w.ctx, peer.DFSAdmin, "-safemode", "leave"))
	w.must(w.client.AwaitInitialised(w.ctx))
	w.expectNoFindings()
}

// expectFindingElsewhere checks that a finding also appears in the incident report, the dashboard and the metrics.
func (w *watchedCluster) expectFindingElsewhere(rule, name, words string) {
	w.t.Helper()
	if got := w.ask(w.views()[2], "incident"); !strings.Contains(strings.Join(strings.Fields(got), " "), words) {
		w.t.Errorf("incident: got\n%s\nwant %q", got, words)
	}
	series := fmt.Sprintf(`hquorum_doctor_problem_subjects{cluster="/hbase",name=%q,rule=%q,severity="critical"} 1`,
		name, rule)
	w.expectPages(map[string]string{"/": words, "/metrics": series})
}

// expectPages fails unless a member's pages, by path, contain these texts.
func (w *watchedCluster) expectPages(pages map[string]string) {
	w.t.Helper()
	for path, want := range pages {
		answer, err := http.Get("http://" + w.members[2].AdminAddr() + path)
		w.must(err)
		got, err := io.ReadAll(answer.Body)
		w.must(err)
		if answer.Body.Close(); !strings.Contains(string(got), want) {
			w.t.Errorf("%s: got %d bytes without %q", path, len(got), want)
		}
	}
}

// hangRegionServer pauses a region server that keeps its session, and tries to move its region away.
func (w *watchedCluster) hangRegionServer() {
	rows, _ := w.region(table)
	meta, _ := w.region("hbase:meta")
	server, err := w.cluster.Start(peer.RegionServer)
	w.must(err)
	_, err = w.loadOn(server)
	w.must(err)
	_, err = w.client.StopLoad(w.ctx)
	w.must(err)
	w.must(server.Signal(syscall.SIGSTOP))
	address := fmt.Sprint("localhost:", server.Port)
	w.expectFinding(time.Now(), time.Minute, "C1", address+" does not answer. It holds its session")
	w.expectOutput([]string{"locate", table, "0"}, "not answering")
	moving, cancel := context.WithTimeout(w.ctx, time.Second)
	defer cancel()
	_ = w.client.Move(moving, rows.Encoded, meta.Server) // it cannot finish
	w.expectFinding(time.Now(), 100*time.Second, "A2", rows.Encoded+" of t (CLOSING)")
	w.expectPages(map[string]string{"/metrics": `name="server-not-answering",rule="C1",severity="critical"} 1`})
	w.log("%s", w.ask(w.views()[2], "masters"))
	w.must(server.Signal(syscall.SIGCONT))
	w.expectNoFindings()
}

// startUnreachableServers starts two region servers that clients cannot connect to.
func (w *watchedCluster) startUnreachableServers() {
	start := func(property string) (port int, registered time.Time) {
		port, err := peer.FreePort()
		w.must(err)
		server, err := w.cluster.StartAt(peer.RegionServer, port, property)
		w.must(err)
		w.must(w.await(spare, "the server to register", func(context.Context) (bool, error) {
			return server.Said("Serving as"), nil
		}))
		return port, time.Now()
	}
	port, registered := start("hbase.regionserver.ipc.address=127.0.0.2")
	w.expectFinding(registered, time.Minute, "C2", fmt.Sprintf("127.0.0.1:%d refuses it", port))
	_, registered = start("hbase.unsafe.regionserver.hostname=" + unknownHost)
	w.expectFinding(registered, time.Minute, "C3", unknownHost, "there is no such host")
	w.expectFinding(registered, time.Minute, "C4", "has registered as localhost")
}

// terminate stops a server as its init script does.
func (w *watchedCluster) terminate(server *peer.HBaseServer) {
	const sigterm = 128 + 15 // a JVM exits with this after its shutdown hooks have run
	var exit *exec.ExitError
	if err := server.Terminate(spare); !errors.As(err, &exit) || exit.ExitCode() != sigterm {
		w.must(err)
	}
}

// TestDoctorStaysQuiet restarts servers, and splits, merges and balances regions under load. No member may report a
// finding.
func TestDoctorStaysQuiet(t *testing.T) {
	suite.In(t, suite.Soak)
	w := startWatchedCluster(t, peer.HBaseOptions{Masters: 2, RegionServers: 2, SessionTimeout: usualTimeout})
	w.stage("create")
	w.startClients(judgeTable, mixedLoad)
	w.startClients(table, "250 get batch")
	h := w.startAudit()
	for round, began := 0, time.Now(); time.Since(began) < *healthyFor; round++ {
		status, err := w.client.Status(w.ctx)
		w.must(err)
		switch round % 8 {
		case 0, 4:
			w.restart(slices.Sorted(slices.Values(status.RegionServers))[round/4%2])
		case 2, 6:
			w.log("balance: %v", w.tryStage("balance")) // it waits for all moves, which may take long
			w.stage("compact", table)
		case 7:
			regions, err := w.client.Regions(w.ctx, table)
			w.must(err)
			w.log("merge of 2 of %d regions: %v", len(regions), w.tryStage("merge", regions[0].Name, regions[1].Name))
		case 1, 5:
			// A daughter region that still has references to its parent refuses to split. A later round tries again.
			w.log("split: %v", w.client.Split(w.ctx, table, fmt.Sprintf("row%05d", 1+round*7%rows)))
		case 3:
			w.restart(status.Active)
		}
		time.Sleep(time.Duration(30+round*11%30) * time.Second) // so that calls meet every phase
		for _, view := range w.views() {
			if now, resolved := w.findings(view); len(now)+len(resolved) > 0 {
				t.Errorf("doctor %s: got %q and the resolved %q, want nothing", view, now, resolved)
			}
		}
	}
	if got := h.now().criticalHeadline; got != "" {
		t.Errorf("got the critical verdict %q, want none", got)
	}
	w.awaitHealthy()
	w.stopClients()
	w.log("%s", w.ask(w.views()[1], "masters"))
}
