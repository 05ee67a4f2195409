package backend

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/etcd/files"
	"github.com/hquorum/hquorum/internal/storage/record"
)

// No checksum covers this key, so only the other members can tell that it is wrong.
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
func TestCopyIsNoSecondWitness(t *testing.T) {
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

func TestConfirmedCopyIsAWitness(t *testing.T) {
	c := trioBeforeCopy(t)
	c.start("n2")
	c.await("n2", "confirmed", func(Cluster) bool {
		verified := c.running["n2"].Verify(t.Context())
		_, err := os.Stat(filepath.Join(c.configs["n2"].Dir, "etcd", "COPIED"))
		return verified == nil && errors.Is(err, os.ErrNotExist)
	})
	c.wantOutvoted()
}
