package dashboard

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
)

// How old an answer of the quorum may be that pages share, and how long it may
// take.
const (
	freshSessions = lively - 200*time.Millisecond
	freshAbout    = 30 * time.Second
	answerTimeout = 2 * time.Second
)

// answers are what was asked of the quorum, so that many pages ask once.
type answers struct {
	sessions cached[*sessions]
	about    cached[hbasemodel.About]
	// watchers has a *cached[*monitor.Watchers] for each filter. The whole map is replaced, so that it stays small.
	watchers cached[*sync.Map]
}

// cached is the last answer to a question. Whoever asks for it while it is old waits
// for the one who asks the quorum.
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
		// The answer is for others too, so it does not end with this page.
		ctx, cancel := v.asking(context.WithoutCancel(v.ctx))
		defer cancel()
		if k.answer, k.err = ask(ctx); errors.Is(ctx.Err(), context.Canceled) {
			k.at = time.Time{}
		} else {
			k.at = time.Now()
		}
	}
	return k.answer, k.err
}

// asking returns ctx with the timeout for a question to the quorum. One about the past may have to read files, and
// lasts as long as the page's request instead.
func (v *pageView) asking(ctx context.Context) (context.Context, context.CancelFunc) {
	if v.IsPast() {
		return context.WithCancel(v.ctx)
	}
	return context.WithTimeout(ctx, answerTimeout)
}

// sessions are the quorum's, by id.
type sessions struct {
	*apitypes.Sessions
	byID map[hbasemodel.SessionID]*hbasemodel.Session
}

func (v *pageView) sessions() (*sessions, error) {
	return answered(v.board.answers.sessions.get(v, freshSessions, func(ctx context.Context) (*sessions, error) {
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

// Session gives what is known of a session, nil for nothing.
func (v *pageView) Session(id hbasemodel.SessionID) *hbasemodel.Session {
	s, err := v.sessions()
	if err != nil || id == 0 {
		return nil
	}
	return s.byID[id]
}

// untold gives why the times of sessions are not known, "" if they are.
func (v *pageView) untold() string {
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

// About says what answers, as far as it does.
func (v *pageView) About() hbasemodel.About {
	about, _ := v.board.answers.about.get(v, freshAbout, v.board.l.About) // shown where it is known
	return about
}
