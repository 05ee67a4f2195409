package replay

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/history"
	"github.com/hquorum/hquorum/shim/znode"
)

// Options select the files and the point in time. Dir is required.
type Options struct {
	// Dir is the data directory. Logs is the directory of the logs (dataLogDir), if that is a different one.
	Dir, Logs string
	At        Point
	// Since, if set, makes the replay begin no later than that. It always covers the day before At.
	Since time.Time
	// PointOnly makes Follow call the sink's Ready only at the start and at the point. That saves running the doctor in
	// between, for a question that is not about its findings.
	PointOnly bool
	// KeepDepartures is how far back from At departures are listed, even if they precede the replay. The default is a
	// week.
	KeepDepartures time.Duration
	// Roots are the parent znodes of the clusters. If it is empty, the clusters are discovered.
	Roots []string
	// Kind names the program that wrote the files: "zookeeper" (the default) or "hquorum".
	Kind string
	// Corrected, if set, adds to a departure what has become known since the files were written.
	Corrected func(hbasemodel.Departure) hbasemodel.Departure
	// MaxBytes, if set, limits the memory for the znodes of one query. A query that needs more fails.
	MaxBytes int64
	// Log receives debug messages about unreadable data that did not prevent an answer.
	Log zerolog.Logger
}

// Quorum is an hbasemodel.Quorum that is frozen at a point in time. Follow replays the changes that led to that point.
type Quorum struct {
	o Options

	excerptLock chan struct{} // a semaphore of capacity 1, held while an excerpt is looked up or read
	excerpt     *excerpt      // the last one, or nil; a writer holds both excerptLock and mu

	laterACLs laterACLs

	// mu guards the fields below. Only Follow changes tree, and it holds mu while it applies a transaction.
	mu    sync.Mutex
	tree  *datatree.Tree // nil until the replay begins
	scope *clusterScope  // the scope of tree
	now   time.Time      // the replay's clock
	end   time.Time      // the point in time, as soon as it is known
	last  znode.Zxid     // the last transaction at or before end; 0 if the logs have none
	// completeSince is the time at which the replay began if it had to leave out earlier changes, and otherwise zero.
	completeSince time.Time
	// children holds the names below each znode. It is nil until the first Read after the replay.
	children     map[znode.Path][]string
	reachedPoint bool              // Follow has reached end
	author       hbasemodel.Author // the author of the last transaction applied to tree
	revision     int64             // see Revision
}

var _ hbasemodel.Quorum = (*Quorum)(nil)

// New returns a Quorum, or an error if there are no files.
func New(o Options) (*Quorum, error) {
	clean, err := znodepaths.Clean(o.Roots)
	if err != nil {
		return nil, err
	}
	o.Roots = clean
	_, err = persistence.Open(o.Dir, persistence.Options{Logs: o.Logs, Log: o.Log})
	return &Quorum{o: o, excerptLock: make(chan struct{}, 1)}, err
}

// Now returns the time that Follow has reached. It stops at the point that q shows.
func (q *Quorum) Now() time.Time {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.now
}

// ReachedPoint reports whether Follow has reached the point in time.
func (q *Quorum) ReachedPoint() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.reachedPoint
}

// Point returns the time at which Follow will stop. It is known when Follow first calls its sink.
func (q *Quorum) Point() time.Time {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.end
}

// Revision returns a number that changes whenever the sessions, or the znodes that they own, may have.
func (q *Quorum) Revision() int64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.revision
}

// resumeAtPoint makes r end at the point that Follow has reached.
func (q *Quorum) resumeAtPoint(r *reading) (err error) {
	q.set(func() { r.end, r.last = q.end, q.last })
	r.runs, err = history.Covered(q.o.historyDir())
	return err
}

// Bytes estimates the memory of the znodes that q holds.
func (q *Quorum) Bytes() (bytes int64) {
	q.set(func() {
		if q.tree != nil {
			bytes = q.tree.Bytes()
		}
		if q.excerpt != nil {
			bytes += q.excerpt.tree.Bytes()
		}
	})
	return bytes
}

// CompleteSince returns the time before which Follow has left out changes, because they were too many or damaged. It is
// zero if there are none.
func (q *Quorum) CompleteSince() time.Time {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.completeSince
}

// FindingLog implements incident.LogHolder.
func (q *Quorum) FindingLog() *incident.FindingLog {
	return incident.NewFindingLog(incident.LogOptions{Dir: q.o.historyDir()})
}

// About implements hbasemodel.Quorum.
func (q *Quorum) About(context.Context) (hbasemodel.About, error) {
	return hbasemodel.About{Kind: cmp.Or(q.o.Kind, "zookeeper"), KeepsDepartures: true}, nil
}

// Author implements sourceapi.Attributor. It knows only the transaction that is being published.
func (q *Quorum) Author(zxid int64) (hbasemodel.Author, bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.author, q.tree != nil && int64(q.tree.Zxid) == zxid
}

// Read implements hbasemodel.Quorum. For a znode outside the clusters, it may read the files again.
func (q *Quorum) Read(ctx context.Context, path string) (hbasemodel.Znode, []string, error) {
	return q.read(ctx, path, true)
}

// Peek is like Read, without the data and the children. It seldom has to read the files again.
func (q *Quorum) Peek(ctx context.Context, path string) (hbasemodel.Znode, error) {
	z, _, err := q.read(ctx, path, false)
	z.Data = nil
	return z, err
}

// read is Read if whole is set, and otherwise Peek.
func (q *Quorum) read(ctx context.Context, path string, whole bool) (hbasemodel.Znode, []string, error) {
	p := znode.Path(path)
	if err := p.Validate(); err != nil {
		return hbasemodel.Znode{}, nil, fmt.Errorf("%q: %w: %w", path, hbasemodel.ErrBadPath, err)
	}
	if !q.ReachedPoint() {
		return hbasemodel.Znode{}, nil, fmt.Errorf("%s: %w yet: the files are being read", path, hbasemodel.ErrNotTold)
	}
	n, names, held := q.lookUp(p, whole)
	if !held {
		e, err := q.excerptWith(ctx, p, whole)
		if err != nil {
			return hbasemodel.Znode{}, nil, err
		}
		if n = e.tree.Node(p); whole {
			names = e.children[p]
		}
	}
	if n == nil {
		return hbasemodel.Znode{}, nil, fmt.Errorf("%s: %w", path, hbasemodel.ErrNoZnode)
	}
	return Znode(p, n, len(names)), names, nil
}

// lookUp returns the znode at p, or nil, from Follow's tree. held is false if p is outside that tree's scope.
func (q *Quorum) lookUp(p znode.Path, whole bool) (n *datatree.Node, names []string, held bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !whole {
		return q.tree.Node(p), nil, q.scope.covers(p) || q.scope.ancestors[p]
	}
	if q.children == nil {
		q.children = q.tree.Children()
	}
	return q.tree.Node(p), q.children[p], q.scope.covers(p)
}

// Sessions implements hbasemodel.Quorum. The files provide each session's timeout and ephemeral znodes, and
// sometimes its address.
func (q *Quorum) Sessions(context.Context) ([]*hbasemodel.Session, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.tree == nil {
		return nil, fmt.Errorf("%w yet: the files are being read", hbasemodel.ErrNotTold)
	}
	var all []*hbasemodel.Session
	for id, timeout := range q.tree.Sessions {
		s := &hbasemodel.Session{
			ID: hbasemodel.SessionID(id), TimeoutMs: int64(timeout), Address: q.tree.Clients[id].Address,
		}
		for p := range q.tree.Ephemerals(id) {
			s.Ephemerals = append(s.Ephemerals, string(p))
		}
		slices.Sort(s.Ephemerals)
		all = append(all, s)
	}
	slices.SortFunc(all, func(a, b *hbasemodel.Session) int { return cmp.Compare(uint64(a.ID), uint64(b.ID)) })
	return all, nil
}

// Watches implements hbasemodel.Quorum.
func (q *Quorum) Watches(context.Context) (*hbasemodel.Watches, error) {
	return nil, fmt.Errorf("%w: the history does not record watches", hbasemodel.ErrNotTold)
}

// Traffic implements sourceapi.TrafficRecorder.
func (q *Quorum) Traffic(context.Context) (*hbasemodel.Traffic, error) {
	return nil, fmt.Errorf("%w: the history does not record reads", hbasemodel.ErrNotTold)
}

// Znode converts the znode n at p for an hbasemodel.Sink.
func Znode(p znode.Path, n *datatree.Node, children int) hbasemodel.Znode {
	z := hbasemodel.Znode{
		Path: string(p), Data: n.Data, ACL: make([]hbasemodel.ACLEntry, 0, len(n.ACL)),
		Stat: hbasemodel.Stat{
			Czxid: int64(n.Czxid), Mzxid: int64(n.Mzxid),
			Ctime: time.UnixMilli(n.Ctime), Mtime: time.UnixMilli(n.Mtime),
			Version: n.Version, NumChildren: int32(children),
		},
	}
	if n.Owner.Kind() == znode.Ephemeral {
		z.Stat.EphemeralOwner = int64(n.Owner.Session())
	}
	for _, a := range n.ACL {
		z.ACL = append(z.ACL, hbasemodel.ACLEntry{Scheme: a.ID.Scheme, ID: a.ID.ID, Perms: a.Perms.String()})
	}
	return z
}

// Was implements sourceapi.Historian.
func (q *Quorum) Was(ctx context.Context, at time.Time, sink hbasemodel.Sink) error {
	o := q.o
	o.At = Point{Time: at}
	scope := newClusterScope(ctx, &o)
	var tree *datatree.Tree
	err := o.readPoint(ctx, func(r *reading) (err error) {
		tree, err = r.tree(ctx, scope.loader(r))
		return err
	})
	if err != nil {
		return err
	}
	sink.Reset()
	newPublisher(tree, scope, sink).publishAll()
	sink.Ready(int64(tree.Zxid), at)
	return nil
}

// Tree returns the whole tree at the point o.At, and the time of that point.
func Tree(ctx context.Context, o Options) (all *datatree.Tree, end time.Time, err error) {
	err = o.readPoint(ctx, func(r *reading) (err error) {
		end = r.end
		all, err = r.tree(ctx, r.loader(nil))
		return err
	})
	return all, end, err
}

// tree returns the tree at the end of r.
func (r *reading) tree(ctx context.Context, load loader) (last *datatree.Tree, err error) {
	err = r.fromSnapshot(r.last, load, func(tree *datatree.Tree) error {
		if tree.Whole() {
			if _, err := r.treeTime(tree); err != nil {
				return err
			}
		}
		last = tree
		return r.apply(ctx, tree, func(txn *datatree.Txn) { tree.Apply(txn) })
	})
	return last, err
}

// laterACLs tracks the znodes that got a restrictive ACL after the point in time. mu guards all fields, and is locked
// before Quorum.mu.
type laterACLs struct {
	mu         sync.Mutex
	paths      map[znode.Path]bool
	lastZxid   znode.Zxid // the last transaction that has been read
	lastReadAt time.Time  // when the logs were last read
}

// ProtectedLater reports whether, after the point in time, path got an ACL that keeps visitors out. It also reports
// true if it cannot read the logs. Call it only after Follow has reached that point.
//
// present describes the znode that is at path now, or is nil. If that znode already existed at the point in time, its
// current ACL decides, and the result is false.
func (q *Quorum) ProtectedLater(ctx context.Context, path string, present *hbasemodel.Stat) bool {
	var stayed bool
	q.set(func() { stayed = present != nil && present.Czxid <= int64(q.tree.Zxid) && !present.Ctime.After(q.end) })
	if stayed {
		return false
	}
	p := &q.laterACLs
	p.mu.Lock()
	defer p.mu.Unlock()
	if time.Since(p.lastReadAt) > pollInterval {
		q.set(func() { p.lastZxid = max(p.lastZxid, q.last) })
		// The caller may already be reading the files, and hold the last of readSlots.
		if q.o.readWithoutSlot(ctx, func(r *reading) error { return p.catchUp(ctx, r.files) }) != nil {
			return true
		}
		p.lastReadAt = time.Now()
	}
	return p.paths[znode.Path(path)]
}

// catchUp reads the transactions after p.lastZxid. ACLs that were set in a gap or in a damaged file stay unknown.
func (p *laterACLs) catchUp(ctx context.Context, files *persistence.Archive) error {
	if p.paths == nil {
		p.paths = map[znode.Path]bool{}
	}
	setsACL := func(txn *datatree.Txn) bool { return txn.Op == proto.OpSetACL || txn.Op == proto.OpMulti }
	for {
		err := files.Scan(p.lastZxid, setsACL, func(txn *datatree.Txn) bool {
			for at, acl := range txn.NewACLs() {
				if !withoutChildren(at, &datatree.Node{Node: record.Node{ACL: acl}}).Public() {
					p.paths[znode.Path(strings.Clone(string(at)))] = true
				}
			}
			p.lastZxid = txn.Zxid
			return ctx.Err() == nil
		})
		var gap *persistence.Gap
		switch {
		case errors.As(err, &gap) && gap.Next.Zxid > p.lastZxid:
			p.lastZxid = gap.Next.Zxid
		case err == nil, errors.Is(err, datatree.ErrDamaged):
			return ctx.Err()
		default:
			return err
		}
	}
}
