package monitor

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"sync"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file implements the view for visitors, who may see only what a ZooKeeper client without a login could read. An
// aclCheck decides that for the znodes of one response. Findings are handled in redaction.go.

// Public returns the view of l for visitors. It has no name or data that a client without a login could not read, and
// no name that was read in HBase with credentials. HBase's masters and region servers, the verdict and the counts stay
// visible, and each response notes what is hidden. The handlers of packages api and dashboard serve only this view.
//
// With Options.OwnSession, and for the result of Unrestricted, Public returns l itself. Call Run on l, not on its
// views.
func (l *Monitor) Public() *Monitor {
	if source, polls := l.o.Quorum.(interface{ RecheckACLs() }); polls && !l.o.OwnSession {
		source.RecheckACLs()
	}
	return l.public()
}

func (l *Monitor) public() *Monitor {
	if l.o.OwnSession || l.visitor {
		return l
	}
	v := l.view((*Monitor).public)
	v.visitor = true
	v.model = v.publicView(l.model)
	return v
}

// Unrestricted returns a view of l that hides nothing because of ACLs. Give it to a handler only if all users of that
// handler have logged in. A Public view is returned unchanged.
func (l *Monitor) Unrestricted() *Monitor {
	if l.visitor {
		return l
	}
	v := l.view((*Monitor).Unrestricted)
	v.o.OwnSession = true
	return v
}

// view returns a copy of l, in which Options.Present is replaced by the same kind of view.
func (l *Monitor) view(of func(*Monitor) *Monitor) *Monitor {
	v := *l
	if l.o.Present != nil {
		v.o.Present = of(l.o.Present)
	}
	return &v
}

// publicView restricts a model of the same quorum to what l may show.
func (l *Monitor) publicView(m *hbasemodel.Model) *hbasemodel.Model {
	if !l.visitor {
		return m
	}
	v := hbasemodel.Visitor{Note: l.publicNote, Listed: func(parent string) bool {
		return l.canFind(parent, tickInterval)
	}}
	if present := l.Latest().base.model; present != m {
		v.Present = present
	}
	return m.Public(v)
}

// hiddenNote returns State.Hidden.
func (l *Monitor) hiddenNote() string {
	if !l.visitor || !l.model.HasSecrets() && !l.ancestors.anyDenied() && !l.Latest().ancestors.anyDenied() {
		return ""
	}
	return "Protected names and data are " + textfmt.HiddenFromVisitors + "; " + textfmt.VisitorAdvice()
}

// read reads a znode, unless it is hidden from this view. Every route that takes a path reads through it.
func (s *aclCheck) read(path string) (hbasemodel.Znode, []string, error) {
	if err := s.refuseUnlisted(path); err != nil {
		return hbasemodel.Znode{}, nil, err
	}
	z, children, err := s.l.o.Quorum.Read(s.ctx, path)
	if err != nil || !s.l.visitor {
		return z, children, err
	}
	if s.public[path] = z.Public() && !s.l.requiresLogin() && !s.l.hiddenNow(path); !s.public[path] {
		return hbasemodel.Znode{}, nil, errHidden(path)
	}
	return z, children, nil
}

// refuseUnlisted keeps a visitor from asking about a path below a protected znode. Even an empty response would reveal
// whether a guessed name is in use.
func (s *aclCheck) refuseUnlisted(path string) error {
	if s.l.visitor && znode.Path(path).Validate() == nil && !s.listed(path) {
		return errHidden(path)
	}
	return nil
}

func errHidden(path string) error {
	return fmt.Errorf("%s %w without a login; %s", path, hbasemodel.ErrHidden, textfmt.VisitorAdvice())
}

// hidePorts removes the information about the ports of a session's process, unless all its znodes belong to a cluster
// that l may show. Call it after Roles, and before the znodes are withheld.
func (l *Monitor) hidePorts(s *hbasemodel.Session) {
	foreign := func(at string) bool { return !znodepaths.Within(at, s.Cluster) }
	if l.visitor && (s.Cluster == "" || slices.ContainsFunc(s.Ephemerals, foreign) && l.hiddenNote() != "") {
		s.Unreachable, s.Unseen = nil, ""
	}
}

// withhold removes the rows that name a path which a visitor could not list, and counts them in t.
func withhold[R any](s *aclCheck, t *apitypes.Completeness, rows []R, pathOf func(R) string) []R {
	if !s.l.visitor {
		return rows
	}
	shown := slices.DeleteFunc(slices.Clone(rows), func(r R) bool { return !s.mayName(pathOf(r)) })
	noteHidden(t, len(rows)-len(shown))
	return shown
}

// showsChange reports whether this view may show a change: the znode was public before and after it, and still is.
func (s *aclCheck) showsChange(c *sourceapi.Change) bool {
	if !s.l.visitor {
		return true
	}
	s.usePastACLs = false // the change knows the ACLs of its own time
	if c.Before != nil && c.Before.Public() && c.After != nil && !c.After.Public() && !s.exists(c.After.Path) {
		s.public[c.After.Path] = false // it was protected when it was deleted
	}
	hidden := func(z *hbasemodel.Znode) bool {
		return z != nil && (!z.Public() || !s.readable(z.Path) || !s.listed(z.Path))
	}
	return !c.Unlisted && !hidden(c.Before) && !hidden(c.After)
}

// noteHidden notes that n more rows of a response are hidden.
func noteHidden(t *apitypes.Completeness, n int) {
	if t.Hidden += n; t.Hidden > 0 {
		t.Note = fmt.Sprintf("Protected entries are %s (%d); %s", textfmt.HiddenFromVisitors, t.Hidden,
			textfmt.VisitorAdvice())
	}
}

// access is whether a client without a login may read a znode. If two sources disagree, the higher value wins.
type access int

const (
	absent access = iota
	unknown
	granted
	denied
)

// aclTimeout bounds the time that one response spends on reading ACLs. Znodes that are not checked by then are hidden.
const aclTimeout = 2 * time.Second

// requiresLogin reports whether the quorum serves no client without a login.
func (l *Monitor) requiresLogin() bool { return requiresLogin(l.Latest().o.Quorum) }

func requiresLogin(q hbasemodel.Quorum) bool {
	source, ok := q.(interface{ RequiresLogin() bool })
	return ok && source.RequiresLogin()
}

// accessTo looks up whether a client without a login may read a znode.
func (l *Monitor) accessTo(ctx context.Context, at string) access {
	if l.requiresLogin() || l.base.model.Protects(at) {
		return denied
	}
	if l.Away() != nil {
		return unknown
	}
	switch z, err := l.peek(ctx, at); {
	case errors.Is(err, hbasemodel.ErrNoZnode), errors.Is(err, hbasemodel.ErrBadPath):
		return absent
	case errors.Is(err, hbasemodel.ErrHidden), err == nil && !z.Public():
		return denied
	case err != nil:
		return unknown
	}
	return granted
}

// protectedLater reports whether a znode of the past has been protected since. If it is still there, its ACL decides.
func (l *Monitor) protectedLater(ctx context.Context, at string) bool {
	files, knows := l.o.Quorum.(interface {
		ProtectedLater(ctx context.Context, path string, present *hbasemodel.Stat) bool
	})
	if !knows || !l.IsPast() || !l.o.Past.ReachedPoint() {
		return false
	}
	if l.o.Present != nil {
		if z, err := l.o.Present.peek(ctx, at); err == nil {
			return files.ProtectedLater(ctx, at, &z.Stat)
		}
	}
	return files.ProtectedLater(ctx, at, nil)
}

// everyAncestor reports whether the predicate is true for all ancestors of a znode.
func everyAncestor(at string, is func(dir string) bool) bool {
	dir := path.Dir(at)
	return dir == at || everyAncestor(dir, is) && is(dir)
}

// aclCheck determines, for one response, what a client without a login may read. It looks up each znode once. It is not
// safe for concurrent use.
type aclCheck struct {
	l      *Monitor
	ctx    context.Context
	until  time.Time // zero for no limit
	public map[string]bool
	// absent holds the znodes that were looked up, and do not exist.
	absent map[string]bool
	// usePastACLs means that the ACLs at the moment of a view of the past count too, besides the current ones.
	usePastACLs bool
}

func (l *Monitor) checkACLs(ctx context.Context) *aclCheck {
	s := l.checkACLsUntimed(ctx)
	if !l.IsPast() { // reading the history takes longer, but its ACLs come from this process
		s.until = time.Now().Add(aclTimeout)
	}
	return s
}

// checkACLsUntimed returns an aclCheck that only ctx limits. It is for responses that must not lose a row to
// aclTimeout.
func (l *Monitor) checkACLsUntimed(ctx context.Context) *aclCheck {
	return &aclCheck{
		l: l, ctx: ctx, public: map[string]bool{}, absent: map[string]bool{},
		usePastACLs: l.IsPast() && l.o.Past.ReachedPoint(),
	}
}

// readable reports whether a znode is public, or does not exist.
func (s *aclCheck) readable(at string) bool {
	if _, asked := s.public[at]; !asked && (s.until.IsZero() || time.Now().Before(s.until)) {
		r := s.l.Latest().accessTo(s.ctx, at)
		if s.usePastACLs && (r == granted || r == absent) {
			r = s.l.accessTo(s.ctx, at)
		}
		s.absent[at] = r == absent
		s.public[at] = (r == granted || r == absent) && !s.l.protectedLater(s.ctx, at)
	}
	return s.public[at]
}

func (s *aclCheck) exists(at string) bool { return s.l.Latest().accessTo(s.ctx, at) != absent }

// listed reports whether a client can find a znode's name, starting at the root.
func (s *aclCheck) listed(at string) bool { return everyAncestor(at, s.readable) }

// mayName reports whether a path that a client has named, as in a watch, may be shown. A missing ancestor may have been
// protected until its deletion. So below one, only the names that every HBase has are shown.
func (s *aclCheck) mayName(at string) bool {
	if !s.listed(at) {
		return false
	}
	for ; s.absent[path.Dir(at)] && at != "/"; at = path.Dir(at) {
		if name := path.Base(at); name != "hbase" && znodes.KindAt(name) == znodes.KindUnknown {
			return false
		}
	}
	return true
}

// ancestors caches the access to the znodes above clusters, for when the quorum is unreachable or they have been
// deleted.
type ancestors struct {
	mu    sync.Mutex
	known map[string]datedAccess
}

type datedAccess struct {
	access
	at time.Time
}

const maxAncestors = 10_000

func (a *ancestors) get(dir string) datedAccess {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.known[dir]
}

func (a *ancestors) set(dir string, r access) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.known == nil || len(a.known) >= maxAncestors {
		a.known = map[string]datedAccess{}
	}
	a.known[dir] = datedAccess{r, time.Now()}
}

func (a *ancestors) anyDenied() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, r := range a.known {
		if r.access == denied {
			return true
		}
	}
	return false
}

// canFind reports whether a client without a login can find a cluster's parent znode. It rereads ACLs that are older
// than maxAge.
func (l *Monitor) canFind(parent string, maxAge time.Duration) bool {
	return everyAncestor(parent, func(dir string) bool {
		return max(l.ancestorAccess(dir, maxAge), l.Latest().ancestorAccess(dir, maxAge)) == granted
	})
}

// ancestorAccess returns the last known access to an ancestor of a cluster.
func (l *Monitor) ancestorAccess(dir string, maxAge time.Duration) access {
	last := l.ancestors.get(dir)
	if time.Since(last.at) < maxAge {
		return last.access
	}
	ctx, cancel := context.WithTimeout(context.Background(), aclTimeout)
	defer cancel()
	r := l.accessTo(ctx, dir)
	if r < granted {
		r = last.access
	}
	if r >= granted {
		l.ancestors.set(dir, r)
	}
	return r
}

// cacheAncestors reads the ACLs above a cluster while they can be read. That is not needed for an HBase directly below
// the root.
func (l *Monitor) cacheAncestors(c *hbasemodel.Cluster) {
	if !l.o.OwnSession && !l.IsPast() && (path.Dir(c.Parent) != "/" || !c.HasHBase()) {
		l.canFind(c.Parent, slowPollInterval)
	}
}
