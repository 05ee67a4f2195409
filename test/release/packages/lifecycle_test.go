package packages

import (
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/base/version"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// manager holds the package manager's commands for one kind of package.
type manager struct{ kind, install, upgrade, remove string }

var (
	apt = manager{"deb", "apt-get install --yes --no-install-recommends", "apt-get install --yes --no-install-recommends", "apt-get purge --yes hquorum"}
	// On Debian, rpm does not know which .deb packages are installed, hence --nodeps.
	rpm = manager{"rpm", "rpm --install --nodeps", "rpm --upgrade --nodeps", "rpm --erase hquorum"}
)

// TestDataSurvivesUpgradeAndRemoval installs a package, starts it by hand, upgrades it while clients are connected, and
// removes it. The data must stay.
func TestDataSurvivesUpgradeAndRemoval(t *testing.T) {
	suite.In(t, suite.Packages)
	for _, by := range []manager{apt, rpm} {
		t.Run(by.kind, func(t *testing.T) {
			m := newMachine(t)
			out := m.install(by.install, by.kind, former)
			if !strings.Contains(out, "/etc/hquorum/hquorum.yaml") {
				t.Errorf("it does not say what to do next: %s", out)
			}
			if state := m.run("systemctl is-active hquorum; systemctl is-enabled hquorum; id --name --user hquorum"); state != "inactive\ndisabled\nhquorum" {
				t.Errorf("nobody has configured it, and it is %s", state)
			}
			m.run("bash -c '. /usr/share/bash-completion/completions/hquorum && complete -p hquorum' && test -s /usr/share/man/man1/hquorum-serve.1")
			m.configure("")
			m.run("systemctl enable --now hquorum")

			client := peer.Client(t, m.listen, 30*time.Second)
			create(t, client, "/kept", 0)
			create(t, client, "/session", zk.FlagEphemeral)
			before := m.pid()
			m.install(by.upgrade, by.kind, latest)
			m.until("another process serves", func() bool { now := m.pid(); return now != before && now != "0" })
			m.awaitHealthy()
			running := m.run("readlink /proc/" + m.pid() + "/exe; hquorum version")
			if !strings.HasPrefix(running, "/usr/bin/hquorum\nhquorum "+version.Number+" ") ||
				!strings.HasSuffix(running, " "+latest) {
				t.Errorf("it runs %s", running)
			}
			checkZnode(t, client, "/kept")
			checkZnode(t, client, "/session")

			if out = m.run(by.remove); !strings.Contains(out, "/var/lib/hquorum") {
				t.Errorf("it does not say where the data is: %s", out)
			}
			if left := m.run("pidof hquorum || echo none; systemctl is-enabled hquorum 2>/dev/null || echo no"); left != "none\nno" {
				t.Errorf("removed, and there is still %s", left)
			}
			m.install(by.install, by.kind, latest)
			m.configure("require-data: true\n")
			m.run("systemctl start hquorum")
			checkZnode(t, client, "/kept")
		})
	}
}

func create(t *testing.T, client *zk.Conn, path string, flags int32) {
	t.Helper()
	if _, err := client.Create(path, []byte("mine"), flags, zk.WorldACL(zk.PermAll)); err != nil {
		t.Fatal(err)
	}
}

// checkZnode checks that a znode is as it was created.
func checkZnode(t *testing.T, client *zk.Conn, path string) {
	t.Helper()
	if data, _, err := client.Get(path); err != nil || string(data) != "mine" {
		t.Errorf("%s: %q, %v", path, data, err)
	}
}
