package packages

import (
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestArchiveInstallsWithoutGo checks that the archive is all that a machine without Go needs. A package that is
// installed over it must name the conflicting files, and serve the same data.
func TestArchiveInstallsWithoutGo(t *testing.T) {
	suite.In(t, suite.Packages)
	m := newMachine(t)
	folder, name := buildDist(t, former)
	m.run("cd " + folder + " && sha256sum --check SHA256SUMS && ! command -v go && tar --extract --gzip --directory=/root --file=" + name + ".tar.gz")
	m.run("cd /root/" + name + ` &&
		install -m 755 hquorum /usr/local/bin/ &&
		install -m 644 -D systemd/hquorum.sysusers /usr/lib/sysusers.d/hquorum.conf && systemd-sysusers &&
		install -m 644 -D hquorum.yaml /etc/hquorum/hquorum.yaml &&
		install -m 600 systemd/hquorum.env /etc/hquorum/ &&
		install -m 644 systemd/hquorum.service /etc/systemd/system/`)
	m.configure("")
	m.run("hquorum check-backend --config /etc/hquorum/hquorum.yaml && hquorum serve --config /etc/hquorum/hquorum.yaml --check")
	m.run("systemctl daemon-reload && systemctl enable --now hquorum")
	client := peer.Client(t, m.listen, 10*time.Second)
	create(t, client, "/kept", 0)
	checkZnode(t, client, "/kept")

	out := m.install(apt.install+" --option=Dpkg::Options::=--force-confold", apt.kind, latest)
	for _, own := range []string{"/usr/local/bin/hquorum", "/etc/systemd/system/hquorum.service"} {
		if !strings.Contains(out, own+" is used") {
			t.Errorf("nothing of %s in %s", own, out)
		}
		m.run("rm " + own)
	}
	m.run("systemctl daemon-reload && systemctl reenable hquorum && systemctl restart hquorum")
	if program := m.run("readlink /proc/" + m.pid() + "/exe"); program != "/usr/bin/hquorum" {
		t.Errorf("%s runs", program)
	}
	checkZnode(t, client, "/kept")
}
