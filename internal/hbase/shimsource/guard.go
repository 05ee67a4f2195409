package shimsource

import (
	"errors"
	"fmt"

	"github.com/hquorum/hquorum/internal/hbase/guard"
	"github.com/hquorum/hquorum/internal/zkserver/conn"
	"github.com/hquorum/hquorum/shim/znode"
)

// Guard makes p a zkserver.Config.Guard.
func Guard(p *guard.Policy) func(conn.Guarded) error {
	return func(g conn.Guarded) error {
		if !p.Concerns(string(g.Path)) {
			return nil
		}
		w := guard.Write{
			Op: guard.Op(g.Op), Path: string(g.Path), Data: g.Data, Ephemeral: g.Ephemeral, Session: int64(g.Session),
		}
		if g.Node != nil {
			w.Found = &guard.Found{Data: g.Node.Data, Owner: int64(g.Node.Stat().EphemeralOwner), OwnerConnected: g.OwnerConnected}
		}
		err := p.Check(w, guardedTree{g})
		if errors.Is(err, guard.ErrMalformed) {
			return fmt.Errorf("%w: %w", conn.ErrMalformed, err)
		}
		return err
	}
}

// guardedTree is the guard.Tree of a write.
type guardedTree struct{ conn.Guarded }

func (t guardedTree) Exists(path string) bool { return t.Look(znode.Path(path)) != nil }

func (t guardedTree) OwnEphemerals() []string {
	var paths []string
	for _, p := range t.Guarded.OwnEphemerals() {
		paths = append(paths, string(p))
	}
	return paths
}
