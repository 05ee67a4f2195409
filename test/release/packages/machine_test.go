package packages

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/base/version"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// commits maps the commits that have packages to their build times.
var commits = map[string]string{former: "1000000000", latest: "1000000001"}

const former, latest = "former", "latest"

// dist has a folder with the output of `make dist` for each commit.
var dist string

func TestMain(m *testing.M) {
	var err error
	if dist, err = os.MkdirTemp("", "hquorum-packages-"); err != nil {
		panic(err)
	}
	code := m.Run()
	_ = os.RemoveAll(dist) // only a temporary directory
	os.Exit(code)
}

// buildDist returns a commit's folder, and the prefix of its file names. It builds the files if they do not exist yet.
func buildDist(t *testing.T, commit string) (folder, name string) {
	t.Helper()
	name = "hquorum-" + version.Number + "-linux-" + runtime.GOARCH
	if _, err := os.Stat(filepath.Join(dist, commit, "SHA256SUMS")); err != nil {
		build := exec.CommandContext(t.Context(), "go", "run", "./deploy/dist", "--targets", "linux/"+runtime.GOARCH, "--commit", commit, "--epoch", commits[commit], "--out", filepath.Join(dist, commit))
		build.Dir = "../../.."
		if out, err := build.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	return "/shared/" + commit, name
}

// machine is a fresh machine with nothing installed.
type machine struct {
	*testing.T
	debian        *peer.Debian
	listen, admin string
}

func newMachine(t *testing.T) *machine {
	t.Helper()
	peer.NeedsContainers(t)
	debian, err := peer.StartDebian(t.Context(), dist, func(line string) { t.Log(line) })
	if err != nil {
		t.Fatal(err)
	}
	m := &machine{t, debian, peer.FreeAddress(t), peer.FreeAddress(t)}
	peer.EndWith(t, func() error {
		if t.Failed() {
			log, err := debian.Run(context.Background(), "journalctl", "--unit=hquorum", "--lines=30", "--no-pager", "--output=cat")
			t.Logf("the journal ends with %s (%v)", log, err)
		}
		return debian.Stop()
	})
	return m
}

// install runs a package manager's command to install, or upgrade to, the package of a commit.
func (m *machine) install(command, kind, commit string) string {
	m.Helper()
	folder, name := buildDist(m.T, commit)
	return m.run(command + " " + folder + "/" + name + "." + kind)
}

// run runs a shell command on the machine.
func (m *machine) run(command string) string {
	m.Helper()
	out, err := m.debian.Run(m.Context(), "sh", "-c", command)
	if err != nil {
		m.Fatal(err)
	}
	return out
}

// configure edits hquorum.yaml as the package asks: it sets free addresses, and appends more.
func (m *machine) configure(more string) {
	m.Helper()
	m.run("sed -i 's/^[# ]*listen: .*/listen: " + m.listen + "/; " +
		"s/^admin-listen: .*/admin-listen: " + m.admin + "/' /etc/hquorum/hquorum.yaml")
	m.run("printf '" + more + "' >>/etc/hquorum/hquorum.yaml")
}

// until waits up to a minute for condition to return true.
func (m *machine) until(what string, condition func() bool) {
	m.Helper()
	poll.Until(m.T, time.Minute, what, condition)
}

// awaitHealthy waits until `hquorum health` succeeds.
func (m *machine) awaitHealthy() {
	m.Helper()
	m.until("hquorum health says ok", func() bool {
		_, err := m.debian.Run(m.Context(), "hquorum", "health", "--admin", "http://"+m.admin)
		return err == nil
	})
}

// pid returns the server's process id according to systemd.
func (m *machine) pid() string {
	m.Helper()
	return m.run("systemctl show --value --property=MainPID hquorum")
}

// awaitLogged waits until the unit's journal contains text.
func (m *machine) awaitLogged(text string) {
	m.Helper()
	m.until("the journal has "+text, func() bool {
		return strings.Contains(m.run("journalctl --unit=hquorum --no-pager --output=cat"), text)
	})
}
