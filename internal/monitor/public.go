package monitor

import (
	"fmt"
	"slices"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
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
