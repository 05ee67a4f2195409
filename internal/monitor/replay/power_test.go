package replay

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/shim/znode"
)

// threeRuns returns the history of a server that started after the transactions 10, 20 and 30. There is one
// transaction per second.
func threeRuns(t *testing.T) (dir string) {
	t.Helper()
	dir = t.TempDir()
	tree := datatree.New()
	for zxid := range znode.Zxid(10) {
		tree.Apply(created(1+zxid, int(1+zxid)))
	}
	for _, first := range []znode.Zxid{10, 20, 30} {
		must(t, persistence.Keep(dir, first, func(out io.Writer) (znode.Zxid, error) { return tree.Zxid, tree.Write(out) }))
		log, err := persistence.NewLog(dir, 0, first)
		must(t, err)
		must(t, log.Write((&datatree.Txn{Zxid: first, Time: second(int(first)).UnixMilli()}).Append(nil)))
		for zxid := first + 1; zxid <= first+10; zxid++ {
			must(t, log.Write(created(zxid, int(zxid)).Append(nil)))
			tree.Apply(created(zxid, int(zxid)))
		}
		must(t, log.Close())
	}
	return dir
}

// The last run can be read, whatever a power failure did to the files of earlier runs.
func TestAfterPowerCuts(t *testing.T) {
	for how, damage := range map[string]func([]byte) []byte{
		"empty":      func([]byte) []byte { return nil },
		"zeros":      func(b []byte) []byte { return make([]byte, len(b)) },
		"no head":    func(b []byte) []byte { clear(b[:60]); return b },
		"a hole":     func(b []byte) []byte { clear(b[100:200]); return b },
		"a bit":      func(b []byte) []byte { b[2] ^= 1; return b },
		"cut in two": func(b []byte) []byte { return b[:len(b)/2] },
	} {
		for _, names := range [][]string{{"log.a"}, {"log.14"}, {"log.a", "log.14"}, {"snapshot.a"}} {
			t.Run(fmt.Sprint(names, " ", how), func(t *testing.T) {
				dir := threeRuns(t)
				for _, name := range names {
					name = filepath.Join(dir, "version-2", name)
					b, err := os.ReadFile(name)
					must(t, err)
					must(t, os.WriteFile(name, damage(b), 0o600))
				}
				tree, _, err := Tree(t.Context(), Options{Dir: dir, At: Point{Time: second(35)}})
				if err != nil || tree.Zxid != 35 {
					t.Fatalf("got %v; want the tree after transaction 35", err)
				}
				q, err := New(Options{Dir: dir})
				must(t, err)
				q.end, q.last = second(40), 40
				var last int64
				all := sourceapi.Changed{Path: "/", Below: true, Since: began}
				_, err = q.Changes(t.Context(), all, func(c sourceapi.Change) { last = c.Zxid })
				if err != nil || last != 40 {
					t.Errorf("got changes up to %d and %v; want them up to 40", last, err)
				}
			})
		}
	}
}
