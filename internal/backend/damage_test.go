package backend

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/etcd/files"
	"github.com/hquorum/hquorum/internal/etcd/verify"
	"github.com/hquorum/hquorum/internal/member"
	"github.com/hquorum/hquorum/internal/storage/checksum"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/store/etcd"
)

// sealedTrio starts three members that hold "amount=1000" under a checksum.
func sealedTrio(t *testing.T) *trio {
	t.Helper()
	c := newTrio(t, nil)
	c.start("n1", "n2", "n3")
	c.whole("n1")
	st, err := etcd.New(c.running["n1"].Conn, etcd.Options{Prefix: verify.DefaultPrefix})
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	head := store.Op{Key: record.HeadKey, Value: []byte("amount=1000")}
	if _, err := checksum.New(st).Commit(t.Context(), store.Txn{Ops: []store.Op{head}}); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"n1", "n2", "n3"} {
		c.write(name, "after "+name)
	}
	return c
}

// spoilSum writes a well-formed seal with a wrong total, as a writer with a flipped bit does.
func (c *trio) spoilSum() {
	c.t.Helper()
	seal := append([]byte{1}, make([]byte, 32)...)
	seal = binary.BigEndian.AppendUint32(seal, crc32.Checksum(seal, crc32.MakeTable(crc32.Castagnoli)))
	request := &pb.PutRequest{Key: []byte(verify.DefaultPrefix + record.SumKey), Value: seal}
	if _, err := c.running["n1"].KV.Put(c.t.Context(), request); err != nil {
		c.t.Fatal(err)
	}
	for name := range c.running {
		c.see(name, verify.DefaultPrefix+record.SumKey)
	}
}

// edit overwrites bytes in a member's database in place.
func (c *trio) edit(name, from, to string) {
	c.t.Helper()
	file, err := os.OpenFile(files.DatabaseFile(filepath.Join(c.configs[name].Dir, "etcd")), os.O_RDWR, 0)
	if err != nil {
		c.t.Fatal(err)
	}
	defer file.Close()
	db, err := os.ReadFile(file.Name())
	if err != nil || !bytes.Contains(db, []byte(from)) {
		c.t.Fatalf("reading the database of %s: got %v; want it to contain %q", name, err, from)
	}
	for at := bytes.Index(db, []byte(from)); at >= 0; at = bytes.Index(db, []byte(from)) {
		if _, err = file.WriteAt([]byte(to), int64(at)); err == nil {
			db, err = os.ReadFile(file.Name()) // a running etcd may just have copied the page
		}
		if err != nil {
			c.t.Fatal(err)
		}
	}
}

// editRunning is edit for a member that runs. A commit in progress may write the old bytes again, so the edit has held
// only if a later write has reached the file without them.
func (c *trio) editRunning(name, from, to string) {
	c.t.Helper()
	has := func(text string) bool {
		db, err := os.ReadFile(files.DatabaseFile(filepath.Join(c.configs[name].Dir, "etcd")))
		return err == nil && bytes.Contains(db, []byte(text))
	}
	for again := true; again; again = has(from) {
		c.edit(name, from, to)
		later := rand.Text()
		c.write(name, later)
		poll.Until(c.t, together, "a commit of "+name, func() bool { return has(later) })
	}
}

func (c *trio) restartAll(meanwhile func(name string)) {
	c.t.Helper()
	names := []string{"n1", "n2", "n3"}
	for _, name := range names {
		c.stop(name)
		meanwhile(name)
	}
	c.start(names...)
}

func (c *trio) wantIntact(names ...string) {
	c.t.Helper()
	for _, name := range names {
		if err := c.running[name].Verify(c.t.Context()); err != nil {
			c.t.Errorf("Verify of %s = %v; want nil", name, err)
		}
	}
}

func TestWrongChecksumStopsNobody(t *testing.T) {
	c := sealedTrio(t)
	c.spoilSum()
	c.wantIntact("n2", "n1", "n3")
	withdrawn := func(err error) bool { return errors.Is(err, member.ErrWithdrawn) }
	if got := c.running["n2"].Warnings(); !slices.ContainsFunc(got, withdrawn) {
		t.Errorf("Warnings = %v; want the alarm", got)
	}

	c.spoilSum()
	c.restartAll(func(name string) { c.edit(name, `"name":"n1"`, `"zone":"n1"`) }) // as a later etcd might write
	c.wantIntact("n1", "n2", "n3")

	c.write("n1", "still serving")
}

func TestDamagedPairDoesNotOutvote(t *testing.T) {
	c := sealedTrio(t)
	c.restartAll(func(string) {}) // the value is now in the files
	c.editRunning("n2", "amount=1000", "amount=9000")
	c.editRunning("n3", "amount=1000", "amount=9000")
	c.wantIntact("n1")
	if err := c.running["n2"].Verify(t.Context()); !errors.Is(err, ErrRestart) {
		t.Errorf("Verify of a damaged member = %v, with warnings %v; want ErrRestart", err, c.running["n2"].Warnings())
	}
	_ = c.running["n2"].Close() // it reports the damage again
	delete(c.running, "n2")
}

func TestMarkIsRevised(t *testing.T) {
	c := sealedTrio(t)
	c.stop("n2")
	dir := datadir.Dir{Path: c.configs["n2"].Dir, Listed: 3}
	stands := func(what string, finding error, want bool) {
		t.Helper()
		if err := datadir.MarkDamaged(dir.Path, finding); err != nil {
			t.Fatal(err)
		}
		if _, damage, err := dir.Examine(); err != nil || (damage != "") != want {
			t.Errorf("Examine of %s = %q, %v; want damage: %t", what, damage, err, want)
		}
	}
	c.edit("n2", "amount=1000", "amount=9000")
	stands("damaged data", record.ErrDamaged, true)
	c.edit("n2", "amount=9000", "amount=1000")
	stands("data that is intact again", record.ErrDamaged, false)
	differs := fmt.Errorf("%w from that of n1 and n3", datadir.ErrDiffers)
	stands("data that differs", differs, true)
	c.stop("n1")
	c.stop("n3")
	if err := Survive(t.Context(), c.configs["n2"]); err != nil {
		t.Fatal(err)
	}
	stands("the survivor's data", differs, false)
}
