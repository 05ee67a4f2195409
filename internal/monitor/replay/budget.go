package replay

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/hquorum/hquorum/internal/zk/datatree"
)

// errTooLarge means that a question needs more memory than Options.MaxBytes.
var errTooLarge = errors.New("the answer needs too much memory")

// budget ends a reading that nobody awaits, or whose tree has grown too large.
type budget struct {
	ctx context.Context
	o   *Options
}

// Check implements datatree.Scope.
func (b budget) Check(t *datatree.Tree) error { return b.allow(t.Bytes()) }

func (b budget) allow(bytes int64) error {
	if b.o.MaxBytes > 0 && bytes > b.o.MaxBytes {
		return fmt.Errorf("%w, over %d MiB: on this server's machine, use --zk-data %s instead",
			errTooLarge, b.o.MaxBytes>>20, b.o.Dir)
	}
	return b.ctx.Err()
}

// spare returns how much a reading may hold of znodes that it has not proved to need.
func (o *Options) spare() int64 { return cmp.Or(o.MaxBytes/4, 256<<20) }
