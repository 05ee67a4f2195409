package dashboard

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/hquorum/hquorum/internal/memberstatus"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

func TestBannerSaysWhoIsAtFault(t *testing.T) {
	for why, want := range map[error]string{
		fmt.Errorf("%w, and etcd is silent", memberstatus.ErrAside): "This server has been behind the others",
		errors.New("etcd is silent"):                                "The quorum is unreachable",
	} {
		var quorum *sourcetest.Quorum
		staged(t, func(q *sourcetest.Quorum) { quorum = q }, func(r *rig) {
			quorum.Go(why)
			synctest.Wait()
			if got := r.page("/"); !strings.Contains(got, want) {
				t.Errorf("after %q: got\n%s\nwant %q in it", why, got, want)
			}
		})
	}
}
