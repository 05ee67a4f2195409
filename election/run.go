package election

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/shim/znode"
)

const (
	// jobTimeout is a job's session timeout. With one of ZooKeeper's ticks, that is a failover within 10 s.
	jobTimeout = 8 * time.Second
	// abandonAfter is the number of session timeouts for which Run tries to resume a session.
	abandonAfter = 4
)

// Run runs work in one of all the programs that call it with the same parent, a znode of the job's own such as
// "/my-job". It waits until this program leads, through any outage of the quorum.
//
// The context of work ends with ctx and with the term. work must then return. If the quorum has fallen silent, it has a
// quarter of the session timeout for that before anybody else can lead. If the term was lost, Run ignores the result,
// and calls work again when this program leads again. Otherwise it resigns, and returns the result of work.
//
// The session timeout is 8 s unless q sets another. That is how long a killed leader keeps the others waiting. If port
// is not 0, this process must listen at it, on the address from which it connects, for as long as Run lasts. hquorum
// then notices its death within a second.
//
// Other errors are that of ctx, ErrOptions, quorum.ErrOptions, and the errors with which the quorum refuses a request.
func Run(
	ctx context.Context, q quorum.Options, parent string, port uint16, work func(context.Context, *Term) error,
) error {
	if err := znode.Path(parent).Validate(); err != nil || parent == "/" {
		return fmt.Errorf("election: %w: parent %q: want a znode of the job's own, such as /my-job", ErrOptions, parent)
	}
	q.Timeout = cmp.Or(q.Timeout, jobTimeout)
	j := job{quorum: q, parent: parent, port: port, work: work}
	for range attempts(ctx) {
		retry, err := j.inSession(ctx)
		if !retry {
			return err
		}
		q.Log.Warn().Err(err).Str("parent", parent).Msg("the job's session has ended; opening another")
	}
	return ctx.Err()
}

// job holds the arguments of Run.
type job struct {
	quorum quorum.Options
	parent string
	port   uint16
	work   func(context.Context, *Term) error
}

// inSession serves terms for as long as one session lasts. retry reports whether another session may help.
func (j job) inSession(ctx context.Context) (retry bool, err error) {
	session, err := quorum.Connect(ctx, j.quorum)
	if err != nil {
		return errors.Is(err, quorum.ErrDisconnected) || errors.Is(err, quorum.ErrExpired), err
	}
	var watching sync.WaitGroup
	defer watching.Wait()
	defer session.Close()
	watching.Go(func() { closeIfLost(session) })
	candidate, err := New(Options{
		Client: session, Parent: j.parent, Server: j.name(), Margin: session.Timeout() / 4, WaitForPredecessor: true,
		Log: j.quorum.Log,
	})
	if err != nil {
		return false, err
	}
	defer candidate.Close()
	for ctx.Err() == nil {
		term, err := candidate.Campaign(ctx)
		if err != nil {
			return errors.Is(err, quorum.ErrExpired) || errors.Is(err, quorum.ErrClosed), err
		}
		if lost, err := j.serve(ctx, term); !lost {
			return false, err
		}
	}
	return false, ctx.Err()
}

// serve runs the work for one term. lost reports whether the term was over when the work returned.
func (j job) serve(ctx context.Context, term *Term) (lost bool, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(term.Context(), func() { cancel(term.Reason()) })()
	err = j.work(ctx, term)
	if !time.Now().Before(term.Deadline()) { // after a pause, the work may notice that before the term's timer does
		term.lose(ErrDoubt)
	}
	if term.Reason() == nil || errors.Is(term.Reason(), ErrResigned) {
		return false, err
	}
	j.quorum.Log.Warn().Err(term.Reason()).AnErr("result", err).Str("parent", j.parent).Msg("the job's term has ended")
	return true, nil
}

// name returns the name under which operators see the candidate. Nothing depends on its being unique.
func (j job) name() payload.ServerName {
	host, _ := os.Hostname() // if it fails, so does the parser
	name, err := payload.ParseServerName(fmt.Sprintf("%s,%d,%d", host, j.port, time.Now().UnixMilli()))
	if err != nil {
		return payload.ServerName{Host: "localhost", Port: j.port, StartCode: time.Now().UnixMilli()}
	}
	return name
}

// closeIfLost closes a session that cannot be resumed for a long time. A quorum that has started empty would never
// report it as expired. It returns when the session has ended.
func closeIfLost(session *quorum.Session) {
	for session.Context().Err() == nil {
		var lost <-chan time.Time
		connected, changed := session.Connected()
		if !connected {
			lost = time.After(abandonAfter * session.Timeout())
		}
		select {
		case <-lost:
			session.Close()
		case <-changed:
		case <-session.Context().Done():
		}
	}
}
