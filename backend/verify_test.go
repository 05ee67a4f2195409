package backend

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/etcd/files"
	"github.com/hquorum/hquorum/internal/shim/record"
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
	c.stop("n3")
	name := files.DatabaseFile(filepath.Join(c.configs["n3"].Dir, "etcd"))
	db, err := os.ReadFile(name)
	if err == nil {
		err = os.WriteFile(name, bytes.ReplaceAll(db, []byte("amount=1000"), []byte("amount=9000")), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	b, err := Open(t.Context(), Options{Embedded: c.configs["n3"]})
	if err == nil { // the others were too busy to answer at its start
		c.running["n3"] = b
		for end := time.Now().Add(together); err == nil && time.Now().Before(end); {
			err = b.Verify(t.Context())
		}
	}
	if !errors.Is(err, record.ErrDamaged) || !strings.Contains(err.Error(), "member remove n3") {
		t.Errorf("Open and Verify = %v; want ErrDamaged with advice", err)
	}
	for _, name := range []string{"n1", "n2"} {
		if err := c.running[name].Verify(t.Context()); err != nil {
			t.Errorf("Verify of %s = %v; want nil", name, err)
		}
	}
}
