package admin

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// Users that need no account. service owns /var/lib/hquorum.
const root, service, stranger = 0, 61001, 61002

// host is a private network namespace with a private /var/lib, in which several users run hquorum.
type host struct {
	*testing.T
	dir string
	pid int // of the process that holds the namespaces
}

func newHost(t *testing.T, binary string) *host {
	t.Helper()
	dir, err := os.MkdirTemp("", "hquorum-users-") // other users cannot enter t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	peer.EndWith(t, func() error { return os.RemoveAll(dir) })
	script := fmt.Sprintf(`chmod 1777 "$1" && install "$2" "$1/hquorum" && ip link set lo up &&
		mount -t tmpfs none /var/lib && install -d -o %d /var/lib/hquorum && echo && exec sleep 3600`, service)
	holder := exec.CommandContext(t.Context(), "unshare", "--net", "--mount", "sh", "-c", script, "sh", dir, binary)
	out, err := holder.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := holder.Start(); err != nil {
		suite.Lacks(t, err)
	}
	t.Cleanup(func() { _ = holder.Wait() }) // the end of the test kills it
	if _, err := out.Read(make([]byte, 1)); err != nil {
		suite.Lacks(t, "root, ip and namespaces")
	}
	return &host{t, dir, holder.Process.Pid}
}

func (h *host) command(user int, args ...string) *exec.Cmd {
	id := strconv.Itoa(user)
	enter := []string{"-t", strconv.Itoa(h.pid), "-n", "-m", "-S", id, "-G", id, "-w" + h.dir, "./hquorum"}
	return exec.CommandContext(h.Context(), "nsenter", slices.Concat(enter, args)...)
}

// serve starts a user's server, and returns a function that kills it.
func (h *host) serve(user int, port string, args ...string) (kill func()) {
	h.Helper()
	args = append(args, "--listen", "127.0.0.1:"+port, "--data-dir", h.dataDir(user, port))
	server := h.command(user, append([]string{"serve"}, args...)...)
	if err := server.Start(); err != nil {
		h.Fatal(err)
	}
	kill = func() { _, _ = server.Process.Kill(), server.Wait() } // it may have ended before
	h.Cleanup(kill)
	eventually(h.T, func() (bool, any, any) {
		out, err := h.command(user, "zk", "--zk", "127.0.0.1:"+port, "ls", "/").CombinedOutput()
		return err == nil, string(out), "a server"
	})
	return kill
}

func (h *host) dataDir(user int, port string) string {
	return filepath.Join(h.dir, fmt.Sprint(user, "-", port))
}

// rename renames a file as the host sees it.
func (h *host) rename(from, to string) {
	h.Helper()
	inside := fmt.Sprintf("/proc/%d/root", h.pid)
	peer.Need(h, os.Rename(inside+from, inside+to))
}

// expect runs a command as a user, and checks whether it succeeds and what it prints.
func (h *host) expect(user int, ok bool, want string, args ...string) {
	h.Helper()
	if out, err := h.command(user, args...).CombinedOutput(); (err == nil) != ok ||
		!strings.Contains(string(out), want) {
		h.Errorf("user %d runs %q: got %q, %v; want success: %v, and %q", user, args, out, err, ok, want)
	}
}

// TestLocalSocketsOfStrangersAreRefused runs servers and commands as several users, and checks who may use whose
// socket: both the abstract socket and the one in the data directory.
func TestLocalSocketsOfStrangersAreRefused(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	t.Parallel()
	h := newHost(t, startHquorum(t).Binary())
	const refusal = "belongs neither to root, nor to you, nor to the service's user"

	kill := h.serve(stranger, "2181")
	h.expect(stranger, true, "ok", "health")
	h.expect(root, false, refusal, "health")
	h.expect(root, false, refusal, "zk", "create", "/from-root")
	h.expect(root, true, "zookeeper", "zk", "--zk", "127.0.0.1:2181", "ls", "/")
	h.expect(root, false, "/var/lib/hquorum", "member", "status")
	planted := filepath.Join(h.dir, "hquorum-data")
	linked := os.Symlink(h.dataDir(stranger, "2181"), planted)
	if err := errors.Join(linked, os.Lchown(planted, stranger, stranger)); err != nil {
		t.Fatal(err)
	}
	h.expect(root, false, "using /var/lib/hquorum", "member", "status")
	h.rename("/var/lib/hquorum", "/var/lib/away")
	h.expect(root, false, refusal, "member", "status")
	h.rename("/var/lib/away", "/var/lib/hquorum")
	if err := os.Remove(planted); err != nil {
		t.Fatal(err)
	}
	kill()

	kill = h.serve(stranger, "3181", "--admin-listen", "127.0.0.1:8080")
	h.expect(root, false, refusal, "health")
	h.expect(root, false, "nothing listens", "zk", "create", "/from-root")
	h.expect(root, true, "ok", "health", "--admin", "127.0.0.1:8080")

	h.serve(service, "4181")
	h.expect(root, true, "ok", "health")
	h.expect(root, true, "", "zk", "create", "/from-root")
	h.expect(root, true, "from-root", "zk", "--zk", "127.0.0.1:4181", "ls", "/")
	kill()
	h.expect(stranger, true, "ok", "health")
	data := h.dataDir(service, "4181")
	for _, user := range []int{root, service} {
		h.expect(user, true, "", "member", "status", "--data-dir", data)
	}
	h.expect(stranger, false, "permission denied", "member", "status", "--data-dir", data)
}

// TestCommandsPreferTheService saves and restores without flags, while a trial run has left ./hquorum-data behind.
func TestCommandsPreferTheService(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	t.Parallel()
	h := newHost(t, startHquorum(t).Binary())
	kill := h.serve(service, "2181")
	h.expect(root, true, "", "zk", "create", "/production")
	peer.Need(h, os.Mkdir(h.dir+"/hquorum-data", 0o700))
	h.expect(root, true, "using "+h.dataDir(service, "2181"), "snapshot", "save", "last.snap")
	h.expect(root, true, "production", "snapshot", "inspect", "last.snap", "/")
	kill()

	h.expect(root, true, "using /var/lib/hquorum", "snapshot", "restore", "last.snap")
	info, err := os.Stat(fmt.Sprintf("/proc/%d/root/var/lib/hquorum/etcd/member", h.pid))
	if err != nil || info.Sys().(*syscall.Stat_t).Uid != service {
		t.Errorf("got the restored data %+v, %v; want it to belong to the service's user", info, err)
	}
	h.expect(service, true, "intact", "check")

	h.rename("/var/lib/hquorum", "/var/lib/away")
	h.expect(root, true, "using ./hquorum-data", "snapshot", "restore", "--dry-run", "last.snap")
}
