package hbase

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const (
	// meshRules send all of a machine's connections through its sidecar, as Istio's do.
	meshRules = `table ip mesh {
	chain in { type nat hook prerouting priority -100; meta l4proto tcp redirect to 15001; }
	chain out { type nat hook output priority -100; meta skgid 1337 accept; oif lo accept
		meta l4proto tcp redirect to 15001; }
}`
	// sidecarConfig makes HAProxy pass each connection on to its original destination.
	sidecarConfig = `global
 gid 1337
 maxconn 500
listen mesh
 mode tcp
 timeout connect 1s
 timeout client 1h
 timeout server 1h
 bind :15001
 server original 0.0.0.0
`
)

// startDefaultCluster starts three members with default options on a host, and an HBase without HDFS.
func startDefaultCluster(t *testing.T, host string, options peer.HBaseOptions) *watchedCluster {
	t.Helper()
	w := &watchedCluster{scenario: &scenario{t: t, ctx: t.Context(), begun: time.Now()}}
	w.members = peer.Serve(t, 3, peer.HquorumOptions{Host: host, Admin: true})
	var addresses []string
	for _, m := range w.members {
		addresses = append(addresses, m.Addr())
	}
	w.quorum, options.Quorum = w.members[0], strings.Join(addresses, ",")
	options.Version, options.Masters, options.RegionServers, options.SessionTimeout = peer.HBase26, 1, 2, usualTimeout
	w.startCluster(options)
	return w
}

// startSidecar puts a machine into a service mesh.
func startSidecar(t *testing.T, m *lab.Machine) *peer.Process {
	t.Helper()
	for program, from := range map[string]string{"nft": "nftables", "haproxy": "haproxy"} {
		peer.Need(t, peer.EnsureProgram(t.Context(), func(line string) { t.Log(line) }, program, from))
	}
	dir := t.TempDir()
	config := filepath.Join(dir, "haproxy.cfg")
	peer.Need(t, os.WriteFile(config, []byte(sidecarConfig), 0o600))
	if output, err := m.Command("nft", meshRules).CombinedOutput(); err != nil {
		t.Fatalf("nft: got %v and %s; want the mesh's rules", err, output)
	}
	sidecar, err := peer.Start(filepath.Join(dir, "haproxy.log"), m.Command("haproxy", "-db", "-f", config).Args...)
	peer.Need(t, err)
	peer.EndWith(t, sidecar.Kill)
	return sidecar
}

// TestSidecarRestartIsNoCrash restarts the sidecar of one region server, which must live on. Another one has a firewall
// that drops packets to all low ports. After the test has opened port 4 as the doctor advises, that server's crash must
// be known at once.
func TestSidecarRestartIsNoCrash(t *testing.T) {
	suite.In(t, suite.HBase)
	network := lab.For(t)
	meshed, err := network.Add()
	peer.Need(t, err)
	walled, err := network.Add()
	peer.Need(t, err)
	sidecar := startSidecar(t, meshed)
	peer.Need(t, walled.Filter("tcp dport < 1024 drop", ""))
	machine, err := os.Hostname()
	peer.Need(t, err)
	hosts := filepath.Join(t.TempDir(), "hosts") // so that Java asks no name server
	peer.Need(t, os.WriteFile(hosts, []byte("127.0.0.1 localhost "+machine+"\n"), 0o644))
	t.Setenv("JAVA_TOOL_OPTIONS", "-Djdk.net.hosts.file="+hosts)
	w := startDefaultCluster(t, network.IP, peer.HBaseOptions{
		Machines: []*lab.Machine{{IP: network.IP}, meshed, walled},
	})
	w.run(createTable)
	w.run(putGetScan)
	w.awaitDoctor(w.views()[0], "the advice for the firewall", func(output string) bool {
		return strings.Contains(output, walled.IP+" does not refuse connections at the unused port 4")
	})
	w.must(walled.Filter("tcp dport < 1024 tcp dport != 4 drop", ""))
	w.expectProxy(meshed, walled)

	client := peer.Client(t, w.quorum.Addr(), usualTimeout)
	registered := func(m *lab.Machine) bool {
		names, _, err := client.Children("/hbase/rs")
		w.must(err)
		return slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, m.IP+",") })
	}
	behind, direct := w.cluster.Servers[1], w.cluster.Servers[2]
	for _, member := range w.members[1:] {
		w.must(sidecar.Kill())
		time.Sleep(8 * time.Second) // longer than crash detection ever takes
		w.must(member.Kill())       // the server may have to move, and this member forgets what it knew
		w.must(member.Restart())
		sidecar, err = sidecar.Again()
		w.must(err)
		peer.EndWith(t, sidecar.Kill)
		w.expectProxy(meshed, walled)
		if !registered(meshed) || !behind.Alive() {
			t.Fatalf("got %s; want no departure", w.ask(w.views()[0], "rs", "--dead"))
		}
	}
	w.must(w.readable())

	time.Sleep(7 * time.Second) // a verdict waits a second for a killed member, until its lease has ended
	w.must(direct.Kill())
	killed := time.Now()
	poll.Until(t, usualTimeout/9, "the verdict", func() bool { return !registered(walled) })
	w.log("the crash was known after %v", time.Since(killed))
}

// awaitDoctor waits until the doctor's open findings, on one line, are as wanted. Unlike awaitFinding, it sees notices.
func (w *watchedCluster) awaitDoctor(view []string, what string, wanted func(output string) bool) {
	w.t.Helper()
	w.must(w.await(spare, what, func(context.Context) (bool, error) {
		time.Sleep(time.Second)
		open, _, _ := strings.Cut(w.ask(view, "doctor"), "Resolved")
		if output := strings.Join(strings.Fields(open), " "); !wanted(output) {
			return false, fmt.Errorf("got %s", output)
		}
		return true, nil
	}))
}

// expectProxy waits until each member's doctor reports a proxy in front of meshed, and nothing about direct.
func (w *watchedCluster) expectProxy(meshed, direct *lab.Machine) {
	w.t.Helper()
	for _, view := range w.views()[:len(w.members)] {
		w.awaitDoctor(view, "R9", func(output string) bool {
			return hasAll(output, "R9", "a proxy accepts connections to "+meshed.IP+" ") &&
				!strings.Contains(output, "A crash of "+direct.IP+":")
		})
	}
}
