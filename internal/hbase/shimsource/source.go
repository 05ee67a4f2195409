package shimsource

import (
	"cmp"
	"context"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/internal/zkserver/watch"
	"github.com/hquorum/hquorum/shim/znode"
)

// Source is the hbasemodel.Quorum of a zkserver.Server in this process.
type Source struct {
	server *zkserver.Server
	scope  zkserver.TreeScope
}

var _ hbasemodel.Quorum = (*Source)(nil)

// New returns a source that reports all znodes below roots, which need not exist yet. Without roots, it reports each
// znode that is the parent of a cluster (see znodepaths.MarkedAt), from the moment it qualifies until it is deleted.
// The error comes from znodepaths.Clean.
func New(server *zkserver.Server, roots ...string) (*Source, error) {
	clean, err := znodepaths.Clean(roots)
	if err != nil {
		return nil, err
	}
	s := &Source{server: server, scope: zkserver.TreeScope{Choose: znodepaths.Marked, Marks: znodepaths.DeepMarks()}}
	for _, r := range clean {
		s.scope.Roots = append(s.scope.Roots, znode.Path(r))
	}
	return s, nil
}

// Follow implements hbasemodel.Source. It returns when ctx ends, when the server is closed, or with the error of
// Server.Health when the store is unreachable.
func (s *Source) Follow(ctx context.Context, sink hbasemodel.Sink) error {
	if err := s.health(ctx); err != nil {
		return err
	}
	healthy, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var group supervisor.Group
	group.Go(ctx, func() { s.ail(healthy, cancel) })
	err := s.server.FollowTree(healthy, s.scope, sinkAdapter{sink})
	if ctx.Err() == nil && healthy.Err() != nil {
		err = context.Cause(healthy)
	}
	cancel(nil)
	group.Wait()
	return err
}

// Author implements sourceapi.Attributor.
func (s *Source) Author(zxid int64) (hbasemodel.Author, bool) {
	session, address, known := s.server.Author(znode.Zxid(zxid))
	return hbasemodel.Author{Session: hbasemodel.SessionID(session), Address: address}, known
}

// RequiresLogin reports whether the server refuses clients that have not logged in.
func (s *Source) RequiresLogin() bool { return s.server.Words().RequiresLogin() }

// Corrector returns a function that adds to a departure what a server has learned since that was recorded.
func Corrector(server *zkserver.Server) func(hbasemodel.Departure) hbasemodel.Departure {
	return func(d hbasemodel.Departure) hbasemodel.Departure {
		now := server.Corrected(zkserver.Departure{
			Session: znode.SessionID(d.Session), Cause: zkserver.Cause(d.Cause), Crashed: d.Crashed,
			Since: d.Since, Left: d.Left, Timeout: time.Duration(d.TimeoutMs) * time.Millisecond,
		})
		d.Crashed, d.Returned, d.Limit = now.Crashed, now.Returned, now.Limit
		d.Paused, d.MachineLost = now.Paused, now.MachineLost
		d.Exit, d.AbortReason = hbasemodel.Exit(now.Exit), now.AbortReason
		return d
	}
}

// sinkAdapter adapts an hbasemodel.Sink to zkserver.TreeSink.
type sinkAdapter struct{ hbasemodel.Sink }

func (t sinkAdapter) Put(path znode.Path, n *tree.Node) { t.Sink.Put(convertZnode(path, n)) }

func (t sinkAdapter) Delete(path znode.Path, zxid znode.Zxid) {
	t.Sink.Delete(string(path), int64(zxid))
}

func (t sinkAdapter) Departed(d zkserver.Departure) {
	t.Sink.Departed(hbasemodel.Departure{
		Path: string(d.Path), Session: hbasemodel.SessionID(d.Session), Czxid: int64(d.Czxid), Since: d.Since,
		Left:  d.Left,
		Cause: hbasemodel.Cause(d.Cause), Address: d.Address, TimeoutMs: d.Timeout.Milliseconds(),
		Heard: d.Heard, SilenceMs: d.Silence.Milliseconds(), Connection: hbasemodel.Connection(d.Connection),
		Crashed:  d.Crashed,
		Returned: d.Returned, EndedBy: d.EndedBy, Limit: d.Limit, Paused: d.Paused, MachineLost: d.MachineLost,
		By: hbasemodel.SessionID(d.By), ByAddress: d.ByAddress, Shim: d.Shim,
		Exit: hbasemodel.Exit(d.Exit), AbortReason: d.AbortReason,
	})
}

func (t sinkAdapter) Ready(zxid znode.Zxid, at time.Time) { t.Sink.Ready(int64(zxid), at) }

// convertZnode converts the znode n at path. The result shares its data with n.
func convertZnode(path znode.Path, n *tree.Node) hbasemodel.Znode {
	stat := n.Stat()
	return hbasemodel.Znode{
		Path: string(path), Data: n.Data, ACL: translatedACL(n.ACL),
		Stat: hbasemodel.Stat{
			Czxid: int64(stat.Czxid), Mzxid: int64(stat.Mzxid),
			Ctime: time.UnixMilli(stat.Ctime), Mtime: time.UnixMilli(stat.Mtime),
			Version: stat.Version, EphemeralOwner: int64(stat.EphemeralOwner), NumChildren: stat.NumChildren,
		},
	}
}

// kindNames has the names for each set of kinds. All rows share them.
var kindNames = func() (names [watch.AllKinds + 1][]string) {
	words := map[watch.Kind]string{
		watch.Data: "data", watch.Children: "children", watch.Persistent: "persistent", watch.Recursive: "recursive",
	}
	for set := range names {
		for _, k := range []watch.Kind{watch.Data, watch.Children, watch.Persistent, watch.Recursive} {
			if watch.Kinds(set).Has(k) {
				names[set] = append(names[set], words[k])
			}
		}
	}
	return names
}()

// EachWatch implements sourceapi.WatchWalker.
func (s *Source) EachWatch(ctx context.Context, f hbasemodel.WatchFilter, found func(hbasemodel.Watch)) error {
	if err := cmp.Or(f.Validate(), s.health(ctx)); err != nil {
		return err
	}
	var sessions []znode.SessionID
	for _, id := range f.Sessions {
		sessions = append(sessions, znode.SessionID(id))
	}
	s.server.EachWatch(sessions, znode.Path(f.Path), func(w watch.Watch) {
		id := hbasemodel.SessionID(w.Session)
		found(hbasemodel.Watch{Path: string(w.Path), Session: id, Kinds: kindNames[w.Kinds]})
	})
	return nil
}
