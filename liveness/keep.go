package liveness

import (
	"context"
	"errors"
	"time"

	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/quorum"
)

// A third of the timeout without an answer is suspect: at least two looks in a row brought none.
const doubts = zkclient.ReadsPerTimeout / 2

var (
	errUnanswered   = errors.New("liveness: the quorum does not answer")
	errDisconnected = errors.New("liveness: the connection to the quorum is broken")
)

// looked is what a look at the znode brought.
type looked struct {
	zkclient.Observation
	err error
}

// keep keeps the registration's state until it is lost or ctx ends. hbase ends when HBase starts.
func (r *Registration) keep(ctx, hbase context.Context) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	seen, again := make(chan looked), make(chan struct{}, 1)
	r.group.Go(func() {
		defer close(seen)
		for s, err := range zkclient.WatchWhileHeld(ctx, r.client, r.path, r.czxid, again) {
			select {
			case seen <- looked{s, err}:
			case <-ctx.Done():
			}
		}
	})
	session := r.client.Context()
	connected, turned := r.client.Connected()
	if !connected {
		r.suspect(errDisconnected)
	}
	for r.State().Phase != Lost {
		timer := time.NewTimer(time.Until(r.next()))
		select {
		case <-ctx.Done():
			return
		case <-hbase.Done():
			r.end(HBaseStarted, ErrHBase)
		case <-session.Done():
			r.ended(context.Cause(session))
		case s, there := <-seen:
			switch {
			case session.Err() != nil: // and the znode went with it
			case !there:
				r.end(Deleted, nil)
			case s.err != nil:
				r.suspect(s.err)
			default:
				r.confirm(s.Asked)
			}
		case <-turned:
			if connected, turned = r.client.Connected(); !connected {
				r.suspect(errDisconnected)
				break
			}
			select {
			case again <- struct{}{}:
			default: // it is about to look
			}
		case <-timer.C:
			r.checkSilence()
		}
		timer.Stop()
	}
}

// ended says that the session has, for a cause.
func (r *Registration) ended(cause error) {
	if errors.Is(cause, quorum.ErrClosed) {
		r.end(ClientClosed, cause)
	} else {
		r.end(Expired, cause)
	}
}
