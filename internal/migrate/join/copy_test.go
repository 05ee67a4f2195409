package join

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/migrate/ensemble"
	"github.com/hquorum/hquorum/internal/migrate/mirror"
	"github.com/hquorum/hquorum/internal/migrate/observer"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/shim/znode"
)

func TestFirstCopyIsRetriedBriefly(t *testing.T) {
	for name, results := range map[string][]error{
		"an election":     {io.EOF, ensemble.ErrNoLeader, nil},
		"a lasting fault": {io.EOF, io.EOF, io.EOF},
		"a missing login": {observer.ErrNoGreeting},
	} {
		synctest.Test(t, func(t *testing.T) {
			attempts := 0
			join := func(context.Context, znode.Zxid) (mirror.Stream, *datatree.Tree, error) {
				attempts++
				return nil, nil, results[attempts-1]
			}
			_, _, err := retryBriefly(join, zerolog.Nop())(t.Context(), 0)
			if want := results[len(results)-1]; !errors.Is(err, want) || attempts != len(results) {
				t.Errorf("%s: got %v after %d attempts, want %v after %d", name, err, attempts, want, len(results))
			}
		})
	}
}
