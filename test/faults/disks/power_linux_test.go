package disks

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

var cuts = flag.Int("cuts", 12, "how many times TestPowerCuts cuts the power of each quorum")

func needLoopDevices(t *testing.T) {
	t.Helper()
	if os.Geteuid() != 0 {
		suite.Lacks(t, "root")
	}
	for _, device := range []string{"/dev/fuse", "/dev/loop-control"} {
		if _, err := os.Stat(device); err != nil {
			suite.Lacks(t, err)
		}
	}
}

// TestPowerCutLosesOnlyUnflushedWrites shows that the disk of TestPowerCuts keeps what was flushed, and loses what was
// not.
func TestPowerCutLosesOnlyUnflushedWrites(t *testing.T) {
	suite.In(t, suite.Disks)
	needLoopDevices(t)
	d := newCachedDisk(t, "ext4", filepath.Join(t.TempDir(), "disk"))
	const size = 1 << 20
	write := func(name, letter, how string) {
		t.Helper()
		const script = "head -c %d /dev/zero | tr '\\0' %s | dd of=%s bs=%[1]d iflag=fullblock conv=notrunc %[4]s"
		if _, err := run("sh", "-c", fmt.Sprintf(script, size, letter, filepath.Join(d.dir, name), how)); err != nil {
			t.Fatal(err)
		}
	}
	write("flushed", "o", "conv=fsync")
	write("cached", "o", "conv=fsync")
	write("flushed", "n", "oflag=direct,dsync")
	write("cached", "n", "oflag=direct")
	if err := errors.Join(d.cutPower(*seed), d.powerOn()); err != nil {
		t.Fatal(err)
	}
	for name, whole := range map[string]bool{"flushed": true, "cached": false} {
		text, err := run("cat", filepath.Join(d.dir, name))
		if n := strings.Count(text, "n"); err != nil || (n == size) != whole {
			t.Errorf("the %s file has %d of %d new bytes (%v); want all of them: %v", name, n, size, err, whole)
		}
	}
}

// TestPowerCuts cuts the power of all servers while clients write, while the servers recover, and during their
// very first start. They must start without help, have every acknowledged write, and answer from their history.
func TestPowerCuts(t *testing.T) {
	suite.In(t, suite.Disks, suite.RareCommits)
	needLoopDevices(t)
	if err := peer.EnsureProgram(t.Context(), nil, "mkfs.xfs", "xfsprogs"); err != nil {
		t.Fatal(err)
	}
	for _, kind := range []string{"ext4", "xfs"} {
		for _, size := range []int{1, 3} {
			t.Run(fmt.Sprintf("%d on %s", size, kind), func(t *testing.T) {
				q := &powerQuorum{
					t: t, random: rand.New(rand.NewPCG(*seed, uint64(size))), servers: startQuorum(t, size),
				}
				each(t, q.servers, (*peer.Hquorum).Kill)
				for _, s := range q.servers {
					q.disks = append(q.disks, newCachedDisk(t, kind, s.DataDir()))
					peer.EndWith(t, func() error { return s.Kill() }) // before its disk is unmounted
				}
				for round := range *cuts {
					q.round(round)
				}
				if t.Logf("%d writes were acknowledged", q.writes); q.writes < *cuts {
					t.Errorf("got %d acknowledged writes; want at least %d to prove anything", q.writes, *cuts)
				}
			})
		}
	}
}

// powerQuorum is a quorum with a disk for each server.
type powerQuorum struct {
	t       *testing.T
	random  *rand.Rand
	servers []*peer.Hquorum
	disks   []*cachedDisk

	mu     sync.Mutex
	want   tree
	writes int
}

func (q *powerQuorum) round(number int) {
	if number%4 == 0 {
		q.cutFirstStart()
	} else {
		q.cutWrites(number)
	}
	if number%4 == 2 {
		each(q.t, q.servers, (*peer.Hquorum).Launch)
		q.cutWithin(500 * time.Millisecond)
	}
	each(q.t, q.servers, (*peer.Hquorum).Launch)
	for _, s := range q.servers {
		got, err := readTree(q.t.Context(), s)
		if err == nil {
			err = errors.Join(got.lacks(q.want), runHistory(q.t.Context(), s))
		}
		if err != nil {
			q.t.Fatalf("seed %d, round %d, %s: %v; its log ends with\n%s", *seed, number, s.Name, err, s.LogTail(8))
		}
	}
}

// cutFirstStart wipes the disks, and cuts the power during the first start.
func (q *powerQuorum) cutFirstStart() {
	each(q.t, q.servers, (*peer.Hquorum).Kill)
	each(q.t, q.servers, func(s *peer.Hquorum) error {
		_, err := run("sh", "-c", `rm -rf "$0"/* && sync -f "$0"`, s.DataDir())
		return err
	})
	q.want = tree{}
	each(q.t, q.servers, (*peer.Hquorum).Launch)
	q.cutWithin(400 * time.Millisecond)
}

func (q *powerQuorum) cutWrites(round int) {
	ctx, stop := context.WithCancel(q.t.Context())
	var writing sync.WaitGroup
	defer writing.Wait()
	defer stop()
	for i, size := range []int{10, 3000, 200_000} {
		s := q.servers[i%len(q.servers)]
		writing.Go(func() {
			_ = withClientOnce(s, func(conn *zk.Conn) error { // the power cut makes it fail
				return q.write(ctx, conn, fmt.Sprintf("/t/%d-%d-", round, i), size)
			})
		})
	}
	q.cutWithin(2 * time.Second)
}

// write creates znodes at no more than about a megabyte per second, and records the acknowledged ones.
func (q *powerQuorum) write(ctx context.Context, conn *zk.Conn, prefix string, size int) error {
	err := ensure(conn, "/t", "")
	for n := 0; err == nil && ctx.Err() == nil; n++ {
		path := fmt.Sprint(prefix, n)
		data := path + strings.Repeat("x", size/2) + strings.Repeat("\x00", size/2)
		if err = ensure(conn, path, data); err == nil {
			q.mu.Lock()
			q.want[path] = data
			q.writes++
			q.mu.Unlock()
		}
		time.Sleep(time.Duration(size) * time.Microsecond)
	}
	return err
}

// cutWithin cuts the power of all servers at a random moment, and brings it back.
func (q *powerQuorum) cutWithin(limit time.Duration) {
	time.Sleep(time.Duration(q.random.Int64N(int64(limit))))
	errs := make([]error, len(q.disks))
	var cutting sync.WaitGroup
	for i, d := range q.disks {
		seed := q.random.Uint64()
		cutting.Go(func() { errs[i] = errors.Join(d.cutPower(seed), q.servers[i].Kill(), d.powerOn()) })
	}
	cutting.Wait()
	if err := errors.Join(errs...); err != nil {
		q.t.Fatal(err)
	}
}
