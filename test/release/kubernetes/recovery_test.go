//go:build linux

package kubernetes

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestRestoreNeedsAWholeSnapshot follows the manual from a scheduled backup to its restore. A truncated snapshot must
// start no member.
func TestRestoreNeedsAWholeSnapshot(t *testing.T) {
	suite.In(t, suite.Kubernetes)
	t.Parallel()
	q := deploy(t, "", members...)
	q.fill()
	q.backUp()
	q.wantFailure("hquorum/deploy/kubernetes/offline hbase hquorum-0 snapshot restore - <last.snap", "0 replicas")
	old := q.kubectl("get", "pvc", "--output=jsonpath={..volumeName}")
	page := q.page("## Recovery")
	q.paste(page.Block())
	restore := page.Block()

	q.addVolumes(members...)
	q.paste("head -c 1500000 last.snap >short.snap")
	q.wantFailure(strings.Replace(restore, "last.snap", "short.snap", 1), "standard input")
	replicas := q.kubectl("get", "statefulset/hquorum", "--output=jsonpath={.spec.replicas}")
	if replicas != "0" {
		t.Fatalf("got %s replicas after a failed restore; want 0", replicas)
	}

	q.addVolumes(members[0])
	q.paste(restore)
	q.wantFilled(members...)
	q.wantQuorum("3 of 3")
	for name := range strings.FieldsSeq(old) {
		got := q.kubectl("get", "pv", name, "--output=jsonpath={.status.phase} {..persistentVolumeReclaimPolicy}")
		if want := "Released Retain"; got != want {
			t.Errorf("the old volume %s: got %q; want %q", name, got, want)
		}
	}
}

// TestRestoreToEtcd follows the same recipes with servers on an external etcd.
func TestRestoreToEtcd(t *testing.T) {
	suite.In(t, suite.Kubernetes)
	t.Parallel()
	q := prepare(t)
	q.base = "kubernetes-etcd"
	etcd, err := peer.StartEtcd(t.Context(), peer.EtcdOptions{Addr: "10.0.0.1:12379"})
	peer.Need(t, err)
	peer.Own(t, etcd)
	q.addVolumes(members...)
	q.apply(former, `configMapGenerator: [{name: hquorum-etcd, literals: ["HQUORUM_ETCD_ENDPOINTS=10.0.0.1:12379"]}]`)
	q.fill()
	q.backUp()
	q.paste(q.page("### Stopping the quorum").Block())
	q.paste(q.page("### Restoring to your own etcd").Block())
	q.wantFilled(members...)
}

// TestFromZooKeeper brings the znodes of a ZooKeeper into a new installation.
func TestFromZooKeeper(t *testing.T) {
	suite.In(t, suite.Kubernetes)
	t.Parallel()
	q := deploy(t, "", members...)
	source, err := peer.StartZooKeeper(t.Context(),
		peer.ZooKeeperOptions{Config: map[string]string{"clientPortAddress": "10.0.0.1"}})
	peer.Need(t, err)
	peer.Own(t, source)
	q.fillThrough(peer.Client(t, source.Addr(), time.Minute))
	q.create(admitTests)
	q.awaitReady()
	q.paste(strings.Replace(q.page("## Coming from ZooKeeper").Code("kubectl"), "ZOOKEEPER", source.Addr(), 1))
	page := q.page("## Recovery")
	q.paste(page.Block())
	q.addVolumes(members...)
	q.paste(page.Block())
	q.wantFilled(members...)
}

// TestTwoVolumesLost follows the manual when only the second member has its data.
func TestTwoVolumesLost(t *testing.T) {
	suite.In(t, suite.Kubernetes)
	t.Parallel()
	q := deploy(t, "", members...)
	q.fill()
	q.wantFilled(members[1])
	for _, lost := range []string{members[0], members[2]} {
		q.paste("rm -r " + q.disks[lost].dir + "/*")
		q.addVolumes(lost)
	}
	q.kubectl("delete", "pod", members[0], members[2], "--now")
	q.kubectl("wait", "pod/"+members[1], "--for=condition=Ready=false", "--timeout=5m")
	page := q.page("## Recovery")
	q.paste(page.Block())
	page.SkipPast("only if two volumes are lost")
	q.paste(page.Block())
	q.wantFilled(members...)
	q.wantQuorum("3 of 3")
}

// backUp runs the manual's script, and names its snapshot last.snap. It then deletes a znode, which only a restore
// brings back.
func (q *quorum) backUp() {
	q.Helper()
	q.paste(strings.Replace(q.page("## Backups").Block(), "/backup", q.home, 1))
	q.paste("mv hquorum-??.snap last.snap")
	file, err := os.Stat(filepath.Join(q.home, "last.snap"))
	peer.Need(q, err)
	if file.Size() <= 1<<20 {
		q.Fatalf("got a snapshot of %d bytes; want more than a Secret holds", file.Size())
	}
	client := q.connect(members[0])
	defer client.Close()
	peer.Need(q, client.Delete("/kept/0", -1))
}

func (q *quorum) wantFailure(commands, reason string) {
	q.Helper()
	err := q.try(commands)
	if err == nil || !strings.Contains(err.Error(), reason) {
		q.Fatalf("got the error %v; want one with %q", err, reason)
	}
}
