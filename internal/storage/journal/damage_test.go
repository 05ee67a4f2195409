package journal_test

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"math/rand/v2"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/journal"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/shim/znode"
)

const block = 4096

// written returns a rig with two records in each file, which create 44 znodes. The last record spans several sectors.
func written(t *testing.T) *rig {
	r := newRig(t)
	r.append(1)
	r.append(2)
	r.server.Turn()
	r.append(1)
	r.append(40)
	return r
}

// recoverTwice recovers twice and returns the error. Both runs must agree: the first must not destroy the evidence.
func (r *rig) recoverTwice() error {
	r.t.Helper()
	var errs [2]error
	for i := range errs {
		files, _ := r.disk.Open()
		head, err := r.store.Get(r.t.Context(), record.HeadKey)
		if err != nil {
			r.t.Fatal(err)
		}
		var checked error
		if m := meta(r.t, r.store); journal.InUse(m) {
			checked = journal.Check(files, m, head.Value)
		}
		if _, errs[i] = journal.Recover(r.t.Context(), files, r.store); (checked == nil) != (errs[i] == nil) {
			r.t.Errorf("Check returns %v, and Recover %v; want the same", checked, errs[i])
		}
	}
	if (errs[0] == nil) != (errs[1] == nil) {
		r.t.Errorf("the first recovery returns %v, and the second %v; want the same", errs[0], errs[1])
	}
	return errs[0]
}

// No flipped bit causes a record to be lost silently.
func TestFlippedBits(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace, suite.Seeds)
	random := rand.New(rand.NewPCG(1, 1))
	for i := range suite.Size(48, 240) {
		file, at := i%2, int64(i/2%4*block+random.IntN([]int{24, 512, block}[i/8%3]))
		r := written(t)
		r.disk.Flip(file, at, 1<<random.IntN(8))
		err := r.recoverTwice()
		if got := r.stored(); err == nil && got != 44 || err != nil && !errors.Is(err, journal.ErrDamaged) {
			t.Errorf("file %d, byte %d: got %d znodes and %v; want 44 or ErrDamaged", file, at, got, err)
		}
	}
}

// Damage is harmless where no needed record can have been.
func TestHarmlessDamage(t *testing.T) {
	r := written(t)
	r.disk.Damage(0, 3*block)
	r.disk.Flip(1, 4*block, 1)
	if err := r.recoverTwice(); err != nil || r.stored() != 44 {
		t.Errorf("got %d znodes and %v; want 44", r.stored(), err)
	}
}

// The loss of the last records is detected, although no later record reveals a gap.
func TestLastRecordsLost(t *testing.T) {
	for name, damage := range map[string]func(*rig){
		"a block of zeros":           func(r *rig) { r.disk.Damage(1, 2*block) },
		"a file of zeros":            func(r *rig) { r.disk.Damage(1, block); r.disk.Damage(1, 2*block) },
		"the first block":            func(r *rig) { r.disk.Damage(1, 0) },
		"cut before the last record": func(r *rig) { r.disk.Truncate(1, 2*block) },
		"cut within the last record": func(r *rig) { r.disk.Truncate(1, 2*block+600) },
		"an empty file":              func(r *rig) { r.disk.Truncate(1, 0) },
	} {
		r := written(t)
		damage(r)
		if err := r.recoverTwice(); !errors.Is(err, journal.ErrDamaged) || r.stored() < 3 {
			t.Errorf("%s: got %d znodes and %v; want the first 3 and ErrDamaged", name, r.stored(), err)
		}
	}
}

// An unreadable block is not treated as an empty one. Once the disk works again, all records are recovered.
func TestReadErrors(t *testing.T) {
	for _, from := range []int64{0, block, 2 * block, 2*block + 512} {
		r, failures := written(t), 0
		r.disk.FailRead = func(file int, at int64, length int) error {
			if (file == 1 || from == 0) && at+int64(length) > from {
				failures++
				return syscall.EIO
			}
			return nil
		}
		if err := r.recoverTwice(); !errors.Is(err, journal.ErrDamaged) || !errors.Is(err, syscall.EIO) {
			t.Errorf("from byte %d: got %v; want ErrDamaged with its cause", from, err)
		}
		if failures > 8 {
			t.Errorf("from byte %d: got %d failed reads; want at most one for each file and attempt", from, failures)
		}
		r.disk.FailRead = nil
		if n, err := r.recover(); n != 44 || err != nil {
			t.Errorf("from byte %d, repaired: got %d znodes and %v; want 44", from, n, err)
		}
	}
}

// Append does not return while the disk hangs, so a power loss at that time loses nothing that was acknowledged.
func TestAppendWaitsForAHangingDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := written(t)
		r.disk.Latency = func() time.Duration { return time.Hour }
		rec := record.Record{Before: r.last.Zxid, Head: r.last, Txns: []record.Txn{{}}}
		rec.Zxid++
		appended := make(chan error, 1)
		go func() { appended <- r.server.Append(rec.Append(nil)) }()
		synctest.Wait()
		if len(appended) > 0 {
			t.Fatalf("Append returns %v while the disk hangs; want it to wait", <-appended)
		}
		r.disk.LosePower(rand.New(rand.NewPCG(1, 1)))
		if err := <-appended; err == nil {
			t.Error("Append succeeds after the power has failed; want an error")
		}
		if n, err := r.recover(); n != 44 || err != nil {
			t.Errorf("got %d znodes and %v; want 44", n, err)
		}
	})
}

// The unwritten sectors of a torn record may still hold parts of earlier records.
func TestTornOverOldRecords(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	for seed := range uint64(30) {
		r := written(t)
		if _, err := r.recover(); err != nil {
			t.Fatal(err)
		}
		r.begin()
		r.server.Turn()
		r.disk.Latency = func() time.Duration {
			r.disk.LosePower(rand.New(rand.NewPCG(seed, 1)))
			return 0
		}
		if err := r.server.Append([]byte(strings.Repeat("torn", 3*block))); err == nil {
			t.Fatal("Append succeeds without power; want an error")
		}
		if err := r.recoverTwice(); err != nil {
			t.Errorf("seed %d: got %v; want no error", seed, err)
		}
	}
}

// Files can be reused only if they are intact.
func TestOnlyIntactFilesArePrepared(t *testing.T) {
	r := written(t)
	r.disk.Truncate(1, journal.Size-1)
	files, _ := r.disk.Open()
	if whole, short := journal.Prepared(files[0]), journal.Prepared(files[1]); !whole || short {
		t.Errorf("got %v for a whole file and %v for a short one; want true and false", whole, short)
	}
}

// formerEntry returns an entry as hquorum 1.0 wrote it.
func formerEntry(magic string, id, content []byte) []byte {
	rest := append(binary.BigEndian.AppendUint32(append([]byte{}, id...), uint32(len(content))), content...)
	sum := crc32.Checksum(rest, crc32.MakeTable(crc32.Castagnoli))
	return append(binary.BigEndian.AppendUint32([]byte(magic), sum), rest...)
}

// The files of hquorum 1.0 can be recovered, but must be blanked before they are written to.
func TestFormerFiles(t *testing.T) {
	r := newRig(t)
	files, _ := r.disk.Open()
	write := func(file int, at int64, b []byte) {
		t.Helper()
		if _, err := files[file].WriteAt(b, at); err != nil {
			t.Fatal(err)
		}
	}
	m := meta(t, r.store)
	id := m[len(m)-8:]
	for i := range files {
		write(i, 0, make([]byte, 8*block))
		write(i, 0, formerEntry("hqjf", id, []byte("/hquorum/")))
	}
	for i, path := range []znode.Path{"/a", "/b"} {
		create := record.Change{Kind: record.ZnodeCreated, Path: path, Data: make([]byte, 5000), ACL: znode.OpenACL}
		rec := record.Record{Before: r.last.Zxid, Head: r.last, Txns: []record.Txn{{Changes: []record.Change{create}}}}
		rec.Zxid++
		r.last = rec.Head
		write(0, int64(1+2*i)*block, formerEntry("hqjr", id, rec.Append(nil)))
	}
	if journal.Prepared(files[0]) {
		t.Error("the file counts as prepared; want it to be filled again")
	}
	if n, err := r.recover(); n != 2 || err != nil {
		t.Errorf("got %d znodes and %v; want 2", n, err)
	}
}
