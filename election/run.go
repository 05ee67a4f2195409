package election

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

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
// A paused process may go on working after its term. Send Term.Epoch with each write, and let the store refuse lower
// epochs. The term has no Fence: for that, use Job or package hquorum.
//
// Other errors are that of ctx, ErrOptions, quorum.ErrOptions, and the errors with which the quorum refuses a request.
func Run(
	ctx context.Context, q quorum.Options, parent string, port uint16, work func(context.Context, *Term) error,
) error {
	return Job{Quorum: q, Parent: parent, Port: port}.Run(ctx, work)
}

// Job holds the arguments of Run, for a job that also has a client of the quorum's etcd.
type Job struct {
	Quorum quorum.Options
	Parent string
	Port   uint16
	// Etcd and Prefix are as in Options. With Etcd, the copies queue on its leases, and each term has a Fence.
	Etcd   *clientv3.Client
	Prefix string
}

// Run is like the function Run. It may also return ErrForeignEtcd, and the errors with which etcd refuses a request.
func (j Job) Run(ctx context.Context, work func(context.Context, *Term) error) error {
	if err := znode.Path(j.Parent).Validate(); err != nil || j.Parent == "/" {
		return fmt.Errorf("election: %w: parent %q: want a znode of the job's own, such as /my-job",
			ErrOptions, j.Parent)
	}
	j.Quorum.Timeout = cmp.Or(j.Quorum.Timeout, jobTimeout)
	for range attempts(ctx) {
		retry, err := j.inSession(ctx, work)
		if !retry {
			return err
		}
		j.Quorum.Log.Warn().Err(err).Str("parent", j.Parent).Msg("the job's session has ended; opening another")
	}
	return ctx.Err()
}

// inSession serves terms for as long as one session lasts. retry reports whether another session may help.
func (j Job) inSession(ctx context.Context, work func(context.Context, *Term) error) (retry bool, err error) {
	session, err := quorum.Connect(ctx, j.Quorum)
	if err != nil {
		return errors.Is(err, quorum.ErrDisconnected) || errors.Is(err, quorum.ErrExpired), err
	}
	var watching sync.WaitGroup
	defer watching.Wait()
	defer session.Close()
	watching.Go(func() { closeIfLost(session) })
	candidate, err := New(Options{
		Client: session, Parent: j.Parent, Server: j.name(), Margin: session.Timeout() / 4, WaitForPredecessor: true,
		Etcd: j.Etcd, Prefix: j.Prefix, Log: j.Quorum.Log,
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
		if lost, err := j.serve(ctx, term, work); !lost {
			return false, err
		}
	}
	return false, ctx.Err()
}

// serve runs the work for one term. lost reports whether the term was over when the work returned.
func (j Job) serve(ctx context.Context, term *Term, work func(context.Context, *Term) error) (lost bool, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(term.Context(), func() { cancel(term.Reason()) })()
	err = work(ctx, term)
	if !time.Now().Before(term.Deadline()) { // after a pause, the work may notice that before the term's timer does
		term.lose(ErrDoubt)
	}
	if term.Reason() == nil || errors.Is(term.Reason(), ErrResigned) {
		return false, err
	}
	j.Quorum.Log.Warn().Err(term.Reason()).AnErr("result", err).Str("parent", j.Parent).Msg("the job's term has ended")
	return true, nil
}

// name returns the name under which operators see the candidate. Nothing depends on its being unique.
func (j Job) name() payload.ServerName {
	host, _ := os.Hostname() // if it fails, so does the parser
	name, err := payload.ParseServerName(fmt.Sprintf("%s,%d,%d", host, j.Port, time.Now().UnixMilli()))
	if err != nil {
		return payload.ServerName{Host: "localhost", Port: j.Port, StartCode: time.Now().UnixMilli()}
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
