package admin

import (
	"slices"

	"github.com/hquorum/hquorum/shim/znode"
)

// This file hides the paths that ACLs protect from the admin port, which has no login.

// RequireLogin declares that the server serves no client without a login. Call it before the first answer.
func (w *Words) RequireLogin() { w.closed.Store(true) }

// RequiresLogin reports whether RequireLogin was called.
func (w *Words) RequiresLogin() bool { return w.closed.Load() }

// Public returns a view of w whose answers name only the paths that a client without a login can list.
func (w *Words) Public() *Words { return &Words{answerer: w.answerer, public: true} }

// readable reports whether a client without a login may read a znode and all its ancestors.
func (w *Words) readable(p znode.Path) bool {
	return !w.public || !w.RequiresLogin() && !w.source.Protected(p)
}

// hides reports whether a path must not be named.
func (w *Words) hides(p znode.Path) bool { return p != znode.Root && !w.readable(p.Parent()) }

// visiblePaths returns the paths that may be named, and adds the number of the others to hidden.
func (w *Words) visiblePaths(all []znode.Path, hidden *int) []znode.Path {
	shown := slices.DeleteFunc(slices.Clone(all), w.hides)
	*hidden += len(all) - len(shown)
	return shown
}

// withHidden adds the number of hidden paths to an answer, unless it is 0.
func withHidden(o object, hidden int) object {
	if hidden == 0 {
		return o
	}
	const note = "ACLs may protect these paths; hquorum serve --admin-show-protected shows them"
	return append(o, member{"hidden_paths", hidden}, member{"hidden_note", note})
}

// figures returns the source's Figures without the quotas that ACLs protect.
func (w *Words) figures() Figures {
	f := w.source.Figures()
	f.Quotas = slices.DeleteFunc(slices.Clone(f.Quotas), func(q Quota) bool {
		return !w.readable(znode.Path("/zookeeper/quota/" + q.Namespace + "/zookeeper_limits"))
	})
	return f
}
