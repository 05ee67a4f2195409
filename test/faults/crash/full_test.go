package crash

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestFullDisk fills a server's data disk while clients write. The server must exit and say why.
// Once there is space again, it must start with every acknowledged write and every session.
func TestFullDisk(t *testing.T) {
	suite.In(t, suite.Faults)
	quorum := startHquorum(t, peer.HquorumOptions{})
	if err := quorum.Terminate(20 * time.Second); err != nil {
		t.Fatal(err)
	}
	disk, err := peer.NewSmallDisk(quorum.DataDir(), 512)
	if errors.Is(err, errors.ErrUnsupported) {
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	peer.EndWith(t, func() error { return errors.Join(quorum.Kill(), disk.Close()) })
	if err := quorum.Restart(); err != nil {
		t.Fatal(err)
	}
	reader := connect(t, quorum.Addr())
	if _, err := reader.Create("/crash", nil, 0, zk.WorldACL(zk.PermAll)); err != nil {
		t.Fatal(err)
	}
	writers, told, stop := startWriters(t, quorum.Addr(), 6)
	await(t, "writes", func() bool { return told.acknowledged.Load() > 1000 })

	much := bytes.Repeat([]byte("x"), 1_000_000)
	for quorum.Alive() {
		if err := disk.Fill(); err != nil {
			t.Fatal(err)
		}
		_, _ = reader.Set("/crash", much, -1) // uses up the space that etcd has preallocated
	}
	if last := quorum.LogTail(1); !strings.Contains(last, "is full: free at least") {
		t.Errorf("the server ends with %s", last)
	}
	if err := disk.Free(); err != nil {
		t.Fatal(err)
	}
	if err := quorum.Restart(); err != nil {
		t.Fatal(err)
	}
	target := told.acknowledged.Load() + 1000
	await(t, "writes when there is room", func() bool { return told.acknowledged.Load() >= target })
	stop()
	for _, w := range writers {
		w.check(t, reader)
	}
}
