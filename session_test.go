package hquorum_test

import (
	"runtime"
	"testing"
	"time"
	"weak"

	"github.com/hquorum/hquorum"
	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/liveness"
	"github.com/hquorum/hquorum/quorum"
)

func TestASessionKeepsOnlyWhatIsAtWork(t *testing.T) {
	q, ctx := start(t, hquorum.Options{}), t.Context()
	s := must[*quorum.Session](t)(q.Session(ctx))
	candidate := func() *election.Election {
		return must[*election.Election](t)(q.Election(s, election.Options{Server: name(1)}))
	}
	term := must[*election.Term](t)(candidate().Campaign(ctx))
	e, r := candidate(), must[*liveness.Registration](t)(q.Register(ctx, s, liveness.Options{Server: name(2)}))
	e.Close()
	is(t, r.Close(ctx), nil)
	closed, unregistered := weak.Make(e), weak.Make(r)
	poll.Until(t, time.Minute, "what was closed to be collected", func() bool {
		runtime.GC()
		return closed.Value() == nil && unregistered.Value() == nil
	})
	is(t, q.Close(), nil)
	is(t, term.Reason(), election.ErrResigned) // its candidate was closed before the session
}
