package backend

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/member/peers"
)

// TestEtcdGone checks that a directory that has lost only etcd/ does not become an empty quorum, unless the caller
// brings data, or other members may have it.
func TestEtcdGone(t *testing.T) {
	for _, trace := range []string{"ZXID", "journal/0", "history/version-2/log.1"} {
		s := stopped{t, t.TempDir()}
		name := filepath.Join(s.dir, trace)
		s.must(errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, nil, 0o600)))
		_, err := Embedded(t.Context(), EmbeddedConfig{Dir: s.dir})
		if !errors.Is(err, ErrDir) || !strings.Contains(err.Error(), "put etcd/ back") {
			t.Errorf("with %s: got %v; want ErrDir, with advice", trace, err)
		}
		if _, err := os.Stat(s.etcd()); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("with %s: etcd/ gives %v; want it not to be made", trace, err)
		}
		member := peers.Options{List: []string{"a", "b"}}
		for _, c := range []EmbeddedConfig{{Dir: s.dir, Replace: true}, {Dir: s.dir, Member: member}} {
			if err := c.life().Dir.Suits(); err != nil {
				t.Errorf("with %s and %+v: got %v; want no error", trace, c, err)
			}
		}
	}
}
