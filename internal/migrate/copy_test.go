package migrate

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/migrate/mirror"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zkclient/ensemble"
	"github.com/hquorum/hquorum/internal/zkclient/observer"
	"github.com/hquorum/hquorum/shim/znode"
)

func TestCopyIsRetried(t *testing.T) {
	for name, row := range map[string]struct {
		options CopyOptions
		proven  bool
		results []error
	}{
		"an election":      {results: []error{io.EOF, ensemble.ErrNoLeader, nil}},
		"a lasting fault":  {results: []error{io.EOF, io.EOF, io.EOF}},
		"a missing login":  {results: []error{observer.ErrNoGreeting}},
		"unreadable files": {options: CopyOptions{Dir: "data"}, results: []error{datatree.ErrDamaged}},
		"a later copy":     {proven: true, results: []error{observer.ErrNoGreeting, io.EOF, io.EOF, io.EOF, nil}},
	} {
		results := row.results
		synctest.Test(t, func(t *testing.T) {
			attempts := 0
			join := func(context.Context, znode.Zxid) (mirror.Stream, *datatree.Tree, error) {
				attempts++
				return nil, nil, results[attempts-1]
			}
			_, _, err := row.options.retry(join, row.proven, zerolog.Nop())(t.Context(), 0)
			if want := results[len(results)-1]; !errors.Is(err, want) || attempts != len(results) {
				t.Errorf("%s: got %v after %d attempts, want %v after %d", name, err, attempts, want, len(results))
			}
		})
	}
}
