package crash

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/acked"
	"github.com/hquorum/hquorum/test/harness/peer"
)

func serveOnSmallDisk(t *testing.T) (*peer.Hquorum, *peer.SmallDisk) {
	t.Helper()
	quorum := peer.Serve(t, 1, peer.HquorumOptions{Admin: true})[0]
	if err := quorum.Terminate(20 * time.Second); err != nil {
		t.Fatal(err)
	}
	disk, err := peer.NewSmallDisk(quorum.DataDir(), 512)
	peer.Need(t, err)
	peer.EndWith(t, func() error { return errors.Join(quorum.Kill(), disk.Close()) })
	if err := quorum.Restart(); err != nil {
		t.Fatal(err)
	}
	return quorum, disk
}

// TestFullDiskIsReported fills the disk of an idle server, which keeps running in the space that it has preallocated.
func TestFullDiskIsReported(t *testing.T) {
	suite.In(t, suite.Faults)
	quorum, disk := serveOnSmallDisk(t)
	s := &site{members: []*peer.Hquorum{quorum}}
	await := func(finding string) {
		t.Helper()
		poll.UntilNil(t, 30*time.Second, finding, func() error {
			output := s.query(0, "doctor")
			if !strings.Contains(output, finding) || !strings.Contains(output, "Free some space on the disk") {
				return errors.New(output)
			}
			return nil
		})
	}
	// Once the server's probe file exists, its writes succeed even on a full disk.
	poll.Until(t, 30*time.Second, "the first flush of the probe", func() bool {
		return strings.Contains(s.query(0, "quorum", "-o", "json"), `"flushMs"`)
	})
	check(t, disk.Fill())
	await("the disk has no space left")
	check(t, disk.Free())
	await("the disk has only")
}

// TestFullDiskLosesNoWrite fills a server's data disk while clients write. The server must exit and log why. Once there
// is space again, it must start with every acknowledged write and every session.
func TestFullDiskLosesNoWrite(t *testing.T) {
	suite.In(t, suite.Faults)
	quorum, disk := serveOnSmallDisk(t)
	reader := connect(t, quorum.Addr())
	load := acked.Start(t, 6, quorum.Addr())
	load.Await(1000)

	much := bytes.Repeat([]byte("x"), 1_000_000)
	for quorum.Alive() {
		if err := disk.Fill(); err != nil {
			t.Fatal(err)
		}
		_, _ = reader.Set(load.Parent, much, -1) // uses up the space that etcd has preallocated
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
	load.Await(1000)
	load.Check(quorum.Addr())
}
