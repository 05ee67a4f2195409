package monitor

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
)

// ErrAway: the quorum is away, so that nothing can be asked of it. The error says
// why; what was seen last is still shown.
var ErrAway = errors.New("the quorum is away")

// Sessions asks for the quorum's sessions. Where the quorum does not tell them
// that is no error. The error matches ErrAway, or says why the quorum could not
// answer; so do those of Watches, Traffic and About.
func (l *Monitor) Sessions(ctx context.Context) (*apitypes.Sessions, error) {
	rows, told, err := ask(ctx, l, l.o.Quorum.Sessions)
	if err != nil {
		return nil, err
	}
	if rows == nil {
		rows = []*hbasemodel.Session{}
	}
	if l.o.PeerStatus != nil {
		told.Missing = l.o.PeerStatus.AddSessions(ctx, rows)
	}
	l.model.Roles(rows)
	acls := l.checkACLs(ctx)
	for _, s := range rows {
		l.hidePorts(s)
		s.Ephemerals = withhold(acls, &told, s.Ephemerals, func(at string) string { return at })
	}
	return &apitypes.Sessions{Completeness: told, Rows: rows}, nil
}

// Origins returns the host:port from which the sessions of HBase's servers connect, if the quorum tells them apart
// from Sessions.
func (l *Monitor) Origins(ctx context.Context) map[hbasemodel.SessionID]string {
	source, ok := l.o.Quorum.(interface {
		Origins(context.Context) (map[hbasemodel.SessionID]string, error)
	})
	if !ok {
		return nil
	}
	origins, _ := source.Origins(ctx) // ZooKeeper has none
	return origins
}

// Watches asks who waits for what.
func (l *Monitor) Watches(ctx context.Context) (*apitypes.Watches, error) {
	w, told, err := ask(ctx, l, l.o.Quorum.Watches)
	if err != nil {
		return nil, err
	}
	answer := &apitypes.Watches{Completeness: told}
	if w != nil {
		answer.Watches = *w
	}
	if l.o.PeerStatus != nil {
		answer.Missing = l.o.PeerStatus.AddWatches(ctx, &answer.Watches)
	}
	pathOf := func(c hbasemodel.PathCount) string { return c.Path }
	answer.ByPath = withhold(l.checkACLs(ctx), &answer.Completeness, answer.ByPath, pathOf)
	return answer, nil
}

// Traffic asks what clients did.
func (l *Monitor) Traffic(ctx context.Context) (*apitypes.Traffic, error) {
	t, told, err := ask(ctx, l, l.allTraffic)
	if err != nil {
		return nil, err
	}
	answer := &apitypes.Traffic{Completeness: told}
	if t != nil {
		answer.Traffic = *t
		// A server that starts looks for znodes that its own cluster does not have yet.
		answer.Misses = slices.DeleteFunc(slices.Clone(t.Misses), func(m hbasemodel.Miss) bool {
			_, err := l.model.Cluster(path.Dir(m.Path))
			return err == nil
		})
		acls, told := l.checkACLs(ctx), &answer.Completeness
		answer.Misses = withhold(acls, told, answer.Misses, func(m hbasemodel.Miss) string { return m.Path })
		answer.Mistakes = withhold(acls, told, t.Mistakes, func(m hbasemodel.Mistake) string { return m.Cluster })
	}
	return answer, nil
}

// About asks what answers.
func (l *Monitor) About(ctx context.Context) (hbasemodel.About, error) {
	if err := l.away(); err != nil {
		return hbasemodel.About{}, err
	}
	return l.o.Quorum.About(ctx)
}

// ask asks the quorum, unless it is away.
func ask[A any](
	ctx context.Context, l *Monitor, question func(context.Context) (A, error),
) (answer A, told apitypes.Completeness, err error) {
	if err := l.away(); err != nil {
		return answer, told, err
	}
	answer, err = question(ctx)
	switch {
	case errors.Is(err, hbasemodel.ErrNotTold):
		return answer, apitypes.Completeness{Reason: err.Error()}, nil
	case err != nil:
		return answer, told, err
	}
	return answer, apitypes.Completeness{Told: true}, nil
}

// away gives why the quorum cannot be asked, nil if it can.
func (l *Monitor) away() error {
	if err := l.Away(); err != nil {
		return fmt.Errorf("%w: %w", ErrAway, err)
	}
	return nil
}

// Away says why the quorum is away, nil if it is not.
func (l *Monitor) Away() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.cause
}
