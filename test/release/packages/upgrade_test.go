package packages

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/base/version"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/manual"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestUpgradeUnderHBase follows the manual from the last release's .deb to this one and back, on three machines, while
// a client puts rows. Like a script, it answers no questions.
func TestUpgradeUnderHBase(t *testing.T) {
	suite.In(t, suite.Packages)
	ctx, progress := t.Context(), func(line string) { t.Log(line) }
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	peer.NeedsContainers(t)
	released, err := peer.ReleasedPackages(ctx, peer.LastRelease, progress)
	must(err)
	must(os.CopyFS(filepath.Join(dist, "released"), os.DirFS(released)))
	folder, name := buildDist(t, latest)
	oldPackage, newPackage := "/shared/released/*.deb", folder+"/"+name+".deb"

	members, quorum := installThree(t, oldPackage)
	hbase, err := peer.StartHBase(ctx, peer.HBaseOptions{Version: peer.HBase26, Quorum: quorum, Progress: progress})
	must(err)
	peer.EndWith(t, hbase.KillAll)
	client, err := hbase.Driver(ctx)
	must(err)
	must(client.Create(ctx, "rows", "cf"))
	must(client.StartLoad(ctx, "rows", "cf:a"))

	for _, m := range members {
		m.run("tar -C /tmp -xzf " + folder + "/" + name + ".tar.gz")
		t.Log(m.run("/tmp/" + name + "/hquorum serve --config /etc/hquorum/hquorum.yaml --check"))
	}
	roll(t, members, newPackage, version.Number)
	roll(t, members, "--allow-downgrades "+oldPackage, version.Oldest)

	load, err := client.StopLoad(ctx)
	must(err)
	lost, err := client.Verify(ctx, "rows", "cf:a")
	must(err)
	t.Logf("the puts: %+v", load)
	if alive := len(hbase.Alive()); load.Acked == 0 || load.Failed > 0 || len(lost) > 0 || alive != 2 {
		t.Errorf("%+v, with %d rows lost and %d servers alive; want all rows, and 2 servers", load, len(lost), alive)
	}
}

// installThree starts a quorum of three from a package, and returns it with its connection string.
func installThree(t *testing.T, file string) ([]*machine, string) {
	t.Helper()
	members := []*machine{newMachine(t), newMachine(t), newMachine(t)}
	list := peer.OtherPorts(t, "zk0=127.0.0.1:0, zk1=127.0.0.1:0, zk2=127.0.0.1:0")
	var addresses []string
	for i, m := range members {
		m.run(apt.install + " " + file)
		m.run("test -e /shared/secret || hquorum secret /shared/secret")
		m.run("install --owner hquorum --mode 600 /shared/secret /etc/hquorum/secret")
		m.configure(fmt.Sprintf(`name: zk%d\nmembers: [%s]\nsecret-file: /etc/hquorum/secret\n`, i, list))
		m.run("echo GOGC=100 >>/etc/hquorum/hquorum.env && systemctl enable --now --no-block hquorum")
		addresses = append(addresses, m.listen)
	}
	for _, m := range members {
		m.awaitHealthy()
	}
	return members, strings.Join(addresses, ",")
}

// roll installs a package on one member after another.
func roll(t *testing.T, members []*machine, file, release string) {
	t.Helper()
	page := manual.Read(t, "upgrades.md", "Read the [changelog]")
	members[0].run("cd $(mktemp -d) && " + page.Code("hquorum snapshot save"))
	quorum := page.Code("hquorum quorum")
	page.SkipPast("and the leader last")
	leader := slices.IndexFunc(members, func(m *machine) bool {
		out, err := peer.FourLetters(m.listen, "srvr")
		return err == nil && strings.Contains(out, "Mode: leader")
	})
	if leader < 0 {
		t.Fatal("no member leads")
	}
	page.SkipPast("Install the new package there")
	for _, m := range slices.Concat(members[leader+1:], members[:leader+1]) {
		settings, before := m.run("cat /etc/hquorum/hquorum.*"), m.pid()
		m.run(apt.upgrade + " " + file)
		m.until("another process serves", func() bool { now := m.pid(); return now != before && now != "0" })
		m.until("no member is down", func() bool {
			out, err := m.debian.Run(m.Context(), "sh", "-c", quorum)
			return err == nil && strings.Contains(out, "3 of 3")
		})
		if now := m.run("cat /etc/hquorum/hquorum.*"); now != settings {
			t.Errorf("the settings have changed to %s", now)
		}
	}
	page.SkipPast("shows the new version everywhere")
	members[0].until("all run "+release, func() bool { return strings.Count(members[0].run(quorum), release) >= 3 })
	t.Log(members[0].run(quorum + "; " + page.Code("hquorum doctor") + " || true"))
}
