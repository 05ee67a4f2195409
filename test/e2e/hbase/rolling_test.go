package hbase

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/manual"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestRollingRestartWaitsForEachServer follows the manual's recipe under a load of puts, and then again with a region
// server that never returns.
func TestRollingRestartWaitsForEachServer(t *testing.T) {
	suite.In(t, suite.Routine)
	peer.ShareCores(t)
	peer.RunSideBySide(t, "on a member", func(t *testing.T) {
		w := startRolling(t)
		w.rollTwice("HQUORUM_ZK=" + w.members[0].Addr())
	})
	peer.RunSideBySide(t, "own etcd", func(t *testing.T) {
		etcd, err := peer.StartEtcd(t.Context(), peer.EtcdOptions{})
		peer.Need(t, err)
		peer.Own(t, etcd)
		w := startRolling(t, etcd.Endpoint())
		w.rollTwice("HQUORUM_ADMIN=" + w.members[0].AdminAddr() + "," + w.members[1].AdminAddr())
	})
}

func startRolling(t *testing.T, etcd ...string) *watchedCluster {
	return startWatchedCluster(t, peer.HBaseOptions{
		Masters: 2, RegionServers: 2, SessionTimeout: usualTimeout,
	}, etcd...)
}

// rollTwice runs the recipe twice. quorum is the environment variable, as NAME=value, that points it at the quorum.
func (w *watchedCluster) rollTwice(quorum string) {
	recipe := manual.Read(w.t, "operations.md", "## Rolling restarts").Block()
	hosts := map[string]*peer.HBaseServer{}
	for _, server := range w.cluster.Alive() {
		names := map[peer.Role][]string{peer.Master: {"m1", "m2"}, peer.RegionServer: {"rs1", "rs2"}}[server.Role]
		hosts[names[slices.IndexFunc(names, func(name string) bool { return hosts[name] == nil })]] = server
	}
	members := map[string]*peer.Hquorum{"zk1": w.members[0], "zk2": w.members[1], "zk3": w.members[2]}
	puts, err := w.startLoad()
	w.must(err)

	asked, output, err := w.roll(recipe, quorum, 10*time.Minute, func(host string) {
		w.expectAllUp("before the restart of " + host)
		if m := members[host]; m != nil {
			w.must(m.Terminate(spare))
			w.must(m.Launch())
			return
		}
		w.terminate(hosts[host])
		hosts[host], err = w.cluster.StartAt(hosts[host].Role, hosts[host].Port)
		w.must(err)
	})
	if want := strings.Fields("m1 m2 rs1 rs2 zk1 zk2 zk3"); err != nil || !slices.Equal(asked, want) {
		w.t.Fatalf("got restarts of %q, and %v: %s; want those of %q, and success", asked, err, output, want)
	}
	w.expectAllUp("at the end")

	// The command starts while the server still runs. It must outlast the verdict's return to HEALTHY.
	servers := strings.Replace(recipe, `roll hbase-master "m1 m2" && `, "", 1)
	asked, output, err = w.roll(servers, quorum, 2*time.Minute, func(host string) {
		w.must(hosts[host].Signal(syscall.SIGTERM))
	})
	if err == nil || !slices.Equal(asked, []string{"rs1"}) || !hasAll(output, "still waiting for", "to come back") {
		w.t.Fatalf("got stops of %q, and %v: %s; want only that of rs1, and a failure that names it", asked, err,
			output)
	}
	w.stage("clear-dead")
	if _, output, err = w.roll("hquorum status --wait", quorum, 10*time.Minute, nil); err != nil {
		w.t.Errorf("after clear_deadservers, got %v: %s; want success", err, output)
	}
	puts.stop()
	w.must(puts.verdict())
}

// roll runs a script with a fake ssh that calls restart. It returns the hosts that the script has restarted, and its
// stderr.
func (w *watchedCluster) roll(
	script, quorum string, timeout time.Duration, restart func(host string),
) (hosts []string, output string, err error) {
	dir := w.t.TempDir()
	for name, text := range map[string]string{
		"ssh":     `echo "ssh $1"; read -r _`,
		"hquorum": "exec " + w.members[0].Binary() + ` "$@" --timeout ` + timeout.String(),
	} {
		w.must(os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+text+"\n"), 0o755))
	}
	var stderr strings.Builder
	sh := exec.CommandContext(w.ctx, "sh", "-c", script)
	sh.Env, sh.Stderr = append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"), quorum), &stderr
	in, err := sh.StdinPipe()
	w.must(err)
	out, err := sh.StdoutPipe()
	w.must(err)
	w.must(sh.Start())
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if host, asks := strings.CutPrefix(lines.Text(), "ssh "); asks {
			w.log("the script restarts %s", host)
			restart(host)
			hosts = append(hosts, host)
			_, err := in.Write([]byte("\n"))
			w.must(err)
		}
	}
	err = sh.Wait()
	w.log("%s", &stderr)
	return hosts, stderr.String(), err
}

// expectAllUp checks that all servers are up by asking HBase and the members directly.
func (w *watchedCluster) expectAllUp(when string) {
	s, err := w.client.Status(w.ctx)
	if err != nil || s.Active == "" || len(s.Backups) != 1 || len(s.RegionServers) != 2 {
		w.t.Errorf("%s, got %+v, %v; want two masters and two region servers", when, s, err)
	}
	for _, m := range w.members {
		if !m.Serves() {
			w.t.Errorf("%s, got no service at %s; want all members to serve", when, m.Addr())
		}
	}
}
