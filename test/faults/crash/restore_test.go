package crash

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestRestoredBackupRaisesZxids puts an etcd back to an earlier snapshot, with
// its name and URLs as they were, and checks that no client sees time go back.
func TestRestoredBackupRaisesZxids(t *testing.T) {
	suite.In(t, suite.Faults)
	ctx := t.Context()
	etcd, err := peer.StartEtcd(ctx, peer.EtcdOptions{})
	if err != nil {
		t.Fatal(err)
	}
	peer.Own(t, etcd)
	quorum := peer.Serve(t, 1, peer.HquorumOptions{EtcdEndpoints: []string{etcd.Endpoint()}})[0]

	client := connect(t, quorum.Addr())
	create := func(path string) {
		t.Helper()
		if _, err := client.Create(path, nil, 0, zk.WorldACL(zk.PermAll)); err != nil {
			t.Fatal(err)
		}
	}
	create("/before")
	snapshot := filepath.Join(t.TempDir(), "snapshot")
	if err := etcd.Snapshot(ctx, snapshot); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{"/after", "/after/1", "/after/2"} {
		create(path)
	}
	_, last, err := client.Exists("/after/2")
	if err != nil {
		t.Fatal(err)
	}

	session := client.SessionID()
	if err := quorum.Terminate(time.Minute); err != nil {
		t.Fatal(err)
	}
	if err := etcd.Restore(ctx, snapshot); err != nil {
		t.Fatal(err)
	}
	if err := etcd.Restart(); err != nil {
		t.Fatal(err)
	}
	if err := quorum.Restart(); err != nil {
		t.Fatal(err)
	}

	// The same client, which has seen a zxid that the restored etcd never had. It gets a new session.
	poll.Until(t, time.Minute, "a new session", func() bool {
		return client.State() == zk.StateHasSession && client.SessionID() != session
	})
	ok, _, err := client.Exists("/after")
	if err != nil || ok {
		t.Errorf("/after is in the restored tree: %v, %v", ok, err)
	}
	create("/since")
	_, stat, err := client.Exists("/since")
	if err != nil {
		t.Fatal(err)
	}
	if stat.Czxid <= last.Czxid {
		t.Errorf("zxid %#x was followed by %#x", last.Czxid, stat.Czxid)
	}
}
