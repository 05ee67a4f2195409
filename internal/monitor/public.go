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

// Public returns the view of l for visitors. It has no name or data that a client without a login could not read, and
// no name that was read in HBase with credentials. HBase's masters and region servers, the verdict and the counts
// stay, and each answer says what it lacks. The handlers of packages api and dashboard serve only this view.
//
// With Options.OwnSession, and for the result of Unrestricted, Public returns l itself. Run l, not its views.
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

// Unrestricted returns a view of l that hides nothing because of ACLs. Give it to a handler only if all who can reach
// that have logged in. A Public view stays as it is.
func (l *Monitor) Unrestricted() *Monitor {
	if l.visitor {
		return l
	}
	v := l.view((*Monitor).Unrestricted)
	v.o.OwnSession = true
	return v
}

// view returns a copy of l that has the same kind of view of the present.
func (l *Monitor) view(of func(*Monitor) *Monitor) *Monitor {
	v := *l
	if l.o.Present != nil {
		v.o.Present = of(l.o.Present)
	}
	return &v
}

// publicView returns what the reader of l may see of a model of the same quorum.
func (l *Monitor) publicView(m *hbasemodel.Model) *hbasemodel.Model {
	if !l.visitor {
		return m
	}
	v := hbasemodel.Visitor{Note: l.publicNote, Listed: func(parent string) bool { return l.lists(parent, period) }}
	if present := l.Latest().whole.model; present != m {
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

// read reads a znode for the reader of the survey. Every route that takes a path reads through it.
func (s *survey) read(path string) (hbasemodel.Znode, []string, error) {
	if err := s.refuseUnlisted(path); err != nil {
		return hbasemodel.Znode{}, nil, err
	}
	z, children, err := s.l.o.Quorum.Read(s.ctx, path)
	if err != nil || !s.l.visitor {
		return z, children, err
	}
	if s.known[path] = z.Public() && !s.l.requiresLogin() && !s.l.hiddenNow(path); !s.known[path] {
		return hbasemodel.Znode{}, nil, errHidden(path)
	}
	return z, children, nil
}

// refuseUnlisted keeps a visitor from asking about a path below a protected znode. Even an empty answer would tell
// whether a guessed name is in use.
func (s *survey) refuseUnlisted(path string) error {
	if s.l.visitor && znode.Path(path).Validate() == nil && !s.listed(path) {
		return errHidden(path)
	}
	return nil
}

func errHidden(path string) error {
	return fmt.Errorf("%s %w without a login; %s", path, hbasemodel.ErrHidden, textfmt.VisitorAdvice())
}

// hidePorts removes what a session says about the ports of its process, unless all its znodes belong to a cluster
// that the reader of l sees. Call it after Roles, and before the znodes are withheld.
func (l *Monitor) hidePorts(s *hbasemodel.Session) {
	foreign := func(at string) bool { return !znodepaths.Within(at, s.Cluster) }
	if l.visitor && (s.Cluster == "" || slices.ContainsFunc(s.Ephemerals, foreign) && l.hiddenNote() != "") {
		s.Unreachable, s.Unseen = nil, ""
	}
}

// withhold removes the rows that name a path which the reader of l cannot list, and counts them in t.
func withhold[R any](s *survey, t *apitypes.Completeness, rows []R, pathOf func(R) string) []R {
	if !s.l.visitor {
		return rows
	}
	shown := slices.DeleteFunc(slices.Clone(rows), func(r R) bool { return !s.mayName(pathOf(r)) })
	noteHidden(t, len(rows)-len(shown))
	return shown
}

// showsChange reports whether the reader of l may see a change: the znode was public before and after it, and still is.
func (s *survey) showsChange(c *sourceapi.Change) bool {
	if !s.l.visitor {
		return true
	}
	s.then = false // the change knows the ACLs of its own time
	if c.Before != nil && c.Before.Public() && c.After != nil && !c.After.Public() && !s.exists(c.After.Path) {
		s.known[c.After.Path] = false // it was protected when it was deleted
	}
	hidden := func(z *hbasemodel.Znode) bool {
		return z != nil && (!z.Public() || !s.readable(z.Path) || !s.listed(z.Path))
	}
	return !c.Unlisted && !hidden(c.Before) && !hidden(c.After)
}

// noteHidden notes that an answer lacks n more rows.
func noteHidden(t *apitypes.Completeness, n int) {
	if t.Hidden += n; t.Hidden > 0 {
		t.Note = fmt.Sprintf("Protected entries are %s (%d); %s", textfmt.HiddenFromVisitors, t.Hidden, textfmt.VisitorAdvice())
	}
}

// right says whether a client without a login may read a znode. Of two opinions, the higher one counts.
type right int

const (
	absent right = iota
	unknown
	granted
	denied
)

// rightsTimeout bounds the time that one answer spends on reading ACLs. What is not known by then is hidden.
const rightsTimeout = 2 * time.Second

// requiresLogin reports whether the quorum serves no client without a login.
func (l *Monitor) requiresLogin() bool { return requiresLogin(l.Latest().o.Quorum) }

func requiresLogin(q hbasemodel.Quorum) bool {
	teller, tells := q.(interface{ RequiresLogin() bool })
	return tells && teller.RequiresLogin()
}

// rightTo asks the quorum.
func (l *Monitor) rightTo(ctx context.Context, at string) right {
	if l.requiresLogin() || l.whole.model.Protects(at) {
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
	if !knows || !l.IsPast() || !l.o.Past.There() {
		return false
	}
	if l.o.Present != nil {
		if z, err := l.o.Present.peek(ctx, at); err == nil {
			return files.ProtectedLater(ctx, at, &z.Stat)
		}
	}
	return files.ProtectedLater(ctx, at, nil)
}

// everyAncestor reports whether is holds for all ancestors of a znode.
func everyAncestor(at string, is func(dir string) bool) bool {
	dir := path.Dir(at)
	return dir == at || everyAncestor(dir, is) && is(dir)
}

// survey finds out for one answer what a client without a login may read. It asks once for each znode.
type survey struct {
	l     *Monitor
	ctx   context.Context
	until time.Time // zero for no limit
	known map[string]bool
	// absent holds the znodes that were asked about, and do not exist.
	absent map[string]bool
	// then means that the ACLs of the moment that a view of the past shows count, too.
	then bool
}

func (l *Monitor) survey(ctx context.Context) *survey {
	s := l.patientSurvey(ctx)
	if !l.IsPast() { // reading the history takes longer, but its ACLs come from this process
		s.until = time.Now().Add(rightsTimeout)
	}
	return s
}

// patientSurvey returns a survey that only ctx limits, for an answer that cannot do without a row.
func (l *Monitor) patientSurvey(ctx context.Context) *survey {
	return &survey{
		l: l, ctx: ctx, known: map[string]bool{}, absent: map[string]bool{}, then: l.IsPast() && l.o.Past.There(),
	}
}

// readable reports whether a znode is public, or does not exist.
func (s *survey) readable(at string) bool {
	if _, asked := s.known[at]; !asked && (s.until.IsZero() || time.Now().Before(s.until)) {
		r := s.l.Latest().rightTo(s.ctx, at)
		if s.then && (r == granted || r == absent) {
			r = s.l.rightTo(s.ctx, at)
		}
		s.absent[at] = r == absent
		s.known[at] = (r == granted || r == absent) && !s.l.protectedLater(s.ctx, at)
	}
	return s.known[at]
}

func (s *survey) exists(at string) bool { return s.l.Latest().rightTo(s.ctx, at) != absent }

// listed reports whether a client can find a znode's name, starting at the root.
func (s *survey) listed(at string) bool { return everyAncestor(at, s.readable) }

// mayName reports whether a path that a client has named, as in a watch, may be shown. A missing ancestor may have been
// protected until its deletion. So below one, only the names that every HBase has are shown.
func (s *survey) mayName(at string) bool {
	if !s.listed(at) {
		return false
	}
	for ; s.absent[path.Dir(at)] && at != "/"; at = path.Dir(at) {
		if name := path.Base(at); name != "hbase" && znodes.Decode(name, nil).Kind == znodes.KindUnknown {
			return false
		}
	}
	return true
}

// ancestors remembers the rights to the znodes above clusters, for when the quorum is away or they are deleted.
type ancestors struct {
	mu    sync.Mutex
	known map[string]datedRight
}

type datedRight struct {
	right
	at time.Time
}

const maxAncestors = 10_000

func (a *ancestors) get(dir string) datedRight {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.known[dir]
}

func (a *ancestors) set(dir string, r right) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.known == nil || len(a.known) >= maxAncestors {
		a.known = map[string]datedRight{}
	}
	a.known[dir] = datedRight{r, time.Now()}
}

func (a *ancestors) anyDenied() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, r := range a.known {
		if r.right == denied {
			return true
		}
	}
	return false
}

// lists reports whether a client without a login can find a cluster's parent, by ACLs that are no older than maxAge.
func (l *Monitor) lists(parent string, maxAge time.Duration) bool {
	return everyAncestor(parent, func(dir string) bool {
		return max(l.rightAbove(dir, maxAge), l.Latest().rightAbove(dir, maxAge)) == granted
	})
}

// rightAbove returns the last known right to an ancestor of a cluster.
func (l *Monitor) rightAbove(dir string, maxAge time.Duration) right {
	last := l.ancestors.get(dir)
	if time.Since(last.at) < maxAge {
		return last.right
	}
	ctx, cancel := context.WithTimeout(context.Background(), rightsTimeout)
	defer cancel()
	r := l.rightTo(ctx, dir)
	if r < granted {
		r = last.right
	}
	if r >= granted {
		l.ancestors.set(dir, r)
	}
	return r
}

// noteAncestors reads the ACLs above a cluster while they can be read. HBase below the root needs none.
func (l *Monitor) noteAncestors(c *hbasemodel.Cluster) {
	if !l.o.OwnSession && !l.IsPast() && (path.Dir(c.Parent) != "/" || !c.HasHBase()) {
		l.lists(c.Parent, askAgain)
	}
}
