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
	"time"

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

// No checksum covers this key, so only the other members can detect that it is wrong.
func TestMemberThatDiffersDoesNotStart(t *testing.T) {
	c := newTrio(t, nil)
	c.start("n1", "n2", "n3")
	for _, kv := range [][2]string{{"balance", "amount=1000"}, {"later", "1"}, {"last", "2"}} {
		if err := put(t.Context(), c.running["n3"], kv[0], kv[1]); err != nil {
			t.Fatal(err)
		}
	}
	c.wantOutvoted()
}

// flipBalance stops a member, and flips a bit in its database.
func (c *trio) flipBalance(member string) {
	c.t.Helper()
	c.stop(member)
	name := files.DatabaseFile(filepath.Join(c.configs[member].Dir, "etcd"))
	db, err := os.ReadFile(name)
	if err == nil {
		err = os.WriteFile(name, bytes.ReplaceAll(db, []byte("amount=1000"), []byte("amount=9000")), 0o600)
	}
	if err != nil {
		c.t.Fatal(err)
	}
}

// wantOutvoted damages the balance on n3, and checks that n1 and n2 make it stop.
func (c *trio) wantOutvoted() {
	t := c.t
	t.Helper()
	c.flipBalance("n3")
	b, err := Open(t.Context(), Options{Embedded: c.configs["n3"]})
	if err == nil { // the others were too busy to answer at its start
		c.running["n3"] = b
		for end := time.Now().Add(together); err == nil && time.Now().Before(end); {
			err = b.Verify(t.Context())
		}
	}
	if !errors.Is(err, record.ErrDamaged) || !errors.Is(err, ErrRestart) {
		t.Errorf("Open and Verify = %v; want ErrDamaged and ErrRestart", err)
	}
	for _, name := range []string{"n1", "n2"} {
		if err := c.running[name].Verify(t.Context()); err != nil {
			t.Errorf("Verify of %s = %v; want nil", name, err)
		}
	}
}

// trioBeforeCopy returns members with a balance. n2 is down, and will be sent the leader's whole database.
func trioBeforeCopy(t *testing.T) *trio {
	c := newTrio(t, nil)
	c.start("n1", "n2", "n3")
	if err := put(t.Context(), c.running["n3"], "balance", "amount=1000"); err != nil {
		t.Fatal(err)
	}
	c.stop("n2")
	for range 3 * clusterEntries {
		c.write("n3", "later")
	}
	return c
}

// n1 and n3 differ. Whichever of them n2 copies, the other one must not count as damaged.
func TestCopyIsNoSecondVoter(t *testing.T) {
	c := trioBeforeCopy(t)
	c.flipBalance("n3")
	c.start("n3")
	for _, when := range []string{"after the copy", "after the copy's restart"} {
		c.start("n2")
		for _, name := range []string{"n2", "n1", "n3"} {
			if err := c.running[name].Verify(t.Context()); err != nil {
				t.Fatalf("Verify of %s %s = %v; want nil", name, when, err)
			}
		}
		c.stop("n2")
	}
}

func TestConfirmedCopyIsAVoter(t *testing.T) {
	c := trioBeforeCopy(t)
	c.start("n2")
	c.await("n2", "confirmed", func(Cluster) bool {
		verified := c.running["n2"].Verify(t.Context())
		_, err := os.Stat(filepath.Join(c.configs["n2"].Dir, "etcd", "COPIED"))
		return verified == nil && errors.Is(err, os.ErrNotExist)
	})
	c.wantOutvoted()
}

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
		if _, damage, err := dir.PrepareMember(); err != nil || (damage != "") != want {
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
