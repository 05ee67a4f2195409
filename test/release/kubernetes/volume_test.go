//go:build linux

package kubernetes

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// TestVolumeMissing checks that two members do not bootstrap a quorum while the third waits for its volume, and that
// they log the reason.
func TestVolumeMissing(t *testing.T) {
	suite.In(t, suite.Kubernetes)
	t.Parallel()
	q := deploy(t, "", members[:2]...)
	q.until("a member says for whom it waits", func() bool {
		out, _ := kubectl("", "logs", members[0], "--namespace", q.namespace)
		return strings.Contains(out, "must meet to found the quorum, but "+members[2])
	})
	if phase := q.podField(members[2], ".status.phase"); phase != "Pending" {
		t.Errorf("%s has no volume and is %s", members[2], phase)
	}
	q.addVolumes(members[2])
	q.awaitReady()
	q.startWriter()
	q.checkWrites()
}

// TestVolumeFull fills a member's volume. The member must stop being ready while the others serve,
// and must recover once there is space.
func TestVolumeFull(t *testing.T) {
	suite.In(t, suite.Kubernetes)
	t.Parallel()
	q := deploy(t, "", members...)
	q.awaitReady()
	q.startWriter()
	full := members[1]
	if err := q.disks[full].Fill(); err != nil {
		t.Fatal(err)
	}
	q.kubectl("wait", "pod/"+full, "--for=condition=Ready=false", "--timeout=5m")
	if err := q.disks[full].Free(); err != nil {
		t.Fatal(err)
	}
	q.awaitReady()
	q.checkWrites()
}

// TestVolumeLost checks that a member whose volume was wiped gets the data from the others.
func TestVolumeLost(t *testing.T) {
	suite.In(t, suite.Kubernetes)
	t.Parallel()
	q := deploy(t, "", members...)
	q.awaitReady()
	q.startWriter()
	lost := members[2]
	q.kubectl("scale", "statefulset/hquorum", "--replicas=2")
	q.kubectl("wait", "pod/"+lost, "--for=delete", "--timeout=5m")
	files, err := filepath.Glob(filepath.Join(q.disks[lost].dir, "*"))
	if err != nil || len(files) == 0 {
		t.Fatalf("%s has %v, %v", lost, files, err)
	}
	for _, file := range files {
		if err := os.RemoveAll(file); err != nil {
			t.Fatal(err)
		}
	}
	q.kubectl("scale", "statefulset/hquorum", "--replicas=3")
	q.awaitReady()
	q.checkWrites()
}
