package dashboard

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
)

// These constants limit the age of the cached responses that pages share, and the duration of a query to the quorum.
const (
	sessionsMaxAge = fastInterval - 200*time.Millisecond
	aboutMaxAge    = 30 * time.Second
	queryTimeout   = 2 * time.Second
)

// responseCache holds the quorum's recent responses, so that many open pages cause only one query.
type responseCache struct {
	sessions cached[*sessions]
	about    cached[hbasemodel.About]
	watches  cached[*apitypes.Watches] // the paths with the most watches first
	// watchers has a *cached[*monitor.Watchers] for each query. The whole map is replaced, so that it stays small.
	watchers cached[*sync.Map]
	// stranded has a *cached[map[string]int] for each cluster, in the same way.
	stranded cached[*sync.Map]
}

// cached is the last response to a query. When it is stale, one caller refreshes it while the others wait.
type cached[A any] struct {
	mu     sync.Mutex
	at     time.Time
	answer A
	err    error
}

func (k *cached[A]) get(v *pageView, fresh time.Duration, ask func(context.Context) (A, error)) (A, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.at.IsZero() || time.Since(k.at) >= fresh {
		// Other pages share the response, so the query must outlive this page's request.
		ctx, cancel := v.withQueryTimeout(context.WithoutCancel(v.ctx))
		defer cancel()
		if k.answer, k.err = ask(ctx); errors.Is(ctx.Err(), context.Canceled) {
			k.at = time.Time{}
		} else {
			k.at = time.Now()
		}
	}
	return k.answer, k.err
}

// cachedFor returns the entry for a key in a map of responses.
func cachedFor[A any](v *pageView, all *cached[*sync.Map], key string) *cached[A] {
	fresh := func(context.Context) (*sync.Map, error) { return new(sync.Map), nil }
	byKey, _ := all.get(v, sessionsMaxAge, fresh) // cannot fail
	entry, _ := byKey.LoadOrStore(key, &cached[A]{})
	return entry.(*cached[A])
}

// withQueryTimeout returns ctx with the timeout for a query to the quorum. A query about the past may have to read
// files, so it lasts as long as the page's request instead.
func (v *pageView) withQueryTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if v.IsPast() {
		return context.WithCancel(v.ctx)
	}
	return context.WithTimeout(ctx, queryTimeout)
}

// sessions holds the quorum's sessions, with an index by ID.
type sessions struct {
	*apitypes.Sessions
	byID map[hbasemodel.SessionID]*hbasemodel.Session
}

func (v *pageView) sessions() (*sessions, error) {
	return asCardError(v.board.answers.sessions.get(v, sessionsMaxAge, func(ctx context.Context) (*sessions, error) {
		all, err := v.board.l.Sessions(ctx)
		if err != nil {
			return nil, err
		}
		s := &sessions{all, make(map[hbasemodel.SessionID]*hbasemodel.Session, len(all.Rows))}
		for _, row := range all.Rows {
			s.byID[row.ID] = row
		}
		return s, nil
	}))
}

// knownSessions returns the sessions, or nil if the quorum does not list them.
func (v *pageView) knownSessions() []*hbasemodel.Session {
	if all, err := v.sessions(); err == nil {
		return all.Rows
	}
	return nil
}

// Session returns a session, or nil if it is unknown.
func (v *pageView) Session(id hbasemodel.SessionID) *hbasemodel.Session {
	s, err := v.sessions()
	if err != nil || id == 0 {
		return nil
	}
	return s.byID[id]
}

// WhyNoHeartbeats returns why the times of sessions are not known, or "" if they are.
func (v *pageView) WhyNoHeartbeats() string {
	if v.Gone() {
		return "no current data is arriving"
	}
	s, err := v.sessions()
	switch {
	case err != nil:
		return err.Error()
	case !s.Told:
		return s.Reason
	}
	return ""
}

// About describes the quorum. It returns whatever is known, even if the query fails.
func (v *pageView) About() hbasemodel.About {
	about, _ := v.board.answers.about.get(v, aboutMaxAge, v.board.l.About) // pages omit what is unknown
	return about
}
