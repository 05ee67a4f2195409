package guard

import (
	"strings"
	"testing"

	inventory "github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// What HBase wrote, 1.x to 3.x, may be written. The recordings are payload's; see
// testdata/README.md there.
func TestHBaseIsAllowed(t *testing.T) {
	for _, version := range []string{"1.7.2", "2.2.3", "2.4.18", "2.6.4", "3.0.0-alpha-4"} {
		znodes, err := sourcetest.Recording("../../../hbasemodel/payload/testdata/" + version + ".txt")
		if err != nil {
			t.Fatal(err)
		}
		seen := map[inventory.Kind]int{}
		for _, z := range znodes {
			rel, ok := strings.CutPrefix(z.Path, "/hbase/")
			if k := inventory.KindAt(rel); ok && guarded[k] != "" {
				seen[k]++
			}
			w := Write{Op: Create, Path: z.Path, Data: z.Data, Ephemeral: z.Stat.EphemeralOwner != 0}
			if err := new(Policy).Check(w, fresh); err != nil {
				t.Errorf("%s: %v", version, err)
			}
		}
		if seen[inventory.KindMaster] == 0 || seen[inventory.KindRegionServer] == 0 || seen[inventory.KindMeta] == 0 {
			t.Errorf("%s: looked at %v only", version, seen)
		}
	}
}
