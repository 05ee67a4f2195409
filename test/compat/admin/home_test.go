package admin

import (
	"fmt"
	"os"
	"syscall"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestCommandsPreferTheService saves and restores without flags, beside a leftover trial.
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
