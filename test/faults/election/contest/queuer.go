package contest

import (
	"context"
	"errors"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/test/faults/election/judge"
)

// queuer is the life of a candidate of package election.
func (a *Arena) queuer(ctx context.Context, b *body) {
	session, err := quorum.Connect(b.ctx, quorum.Options{Dial: b.net.dial, Timeout: a.o.Timeout})
	if err != nil {
		return
	}
	life := b.born(session.ID(), true, false)
	etcdCtx, end := context.WithCancel(b.ctx)
	defer end()
	etcd, err := a.ground.Etcd(etcdCtx, true)
	if err != nil {
		a.rec.problem(err.Error())
		return
	}
	options := election.Options{Client: session, Server: b.server, Parent: parent, Etcd: etcd, Prefix: a.prefix, Log: a.o.Log}
	if a.o.Mutant.Options != nil {
		options = a.o.Mutant.Options(options)
	}
	e, err := election.New(options)
	if err != nil {
		a.rec.problem(err.Error())
		return
	}
	for b.campaign(ctx, e, life, etcd) && b.c.dice(3) > 0 {
	}
	if b.ctx.Err() != nil && ctx.Err() == nil { // killed: what is left of it takes its time, and nobody sees it
		a.running.Go(func() {
			e.Close()
			session.Close()
		})
		return
	}
	if b.c.dice(4) > 0 {
		a.rec.act(judge.Resign, life.Session)
		e.Close()
	}
	a.rec.mark(&life.Closed)
	session.Close()
	e.Close()
}

// campaign is one campaign and the term after it. It returns false when the life
// is over.
func (b *body) campaign(ctx context.Context, e *election.Election, life *judge.Life, etcd *clientv3.Client) bool {
	a := b.c.a
	b.set(func() { b.waiting = true })
	term, err := e.Campaign(b.ctx)
	b.set(func() { b.waiting = false })
	if err != nil {
		a.rec.act(judge.Resign, life.Session) // what it may have made it takes back
		switch {
		case b.ctx.Err() != nil, errors.Is(err, election.ErrSession), errors.Is(err, election.ErrDoubt):
		default:
			a.rec.problem(fmt.Sprintf("the campaign of %s (session %x) ended: %v", b.server, life.Session, err))
		}
		return b.ctx.Err() == nil && !errors.Is(err, election.ErrSession)
	}
	b.set(func() { b.office = true })
	defer b.set(func() { b.office = false })
	t := a.rec.win(life, term.Epoch())
	a.running.Go(func() {
		<-term.Lost()
		why := cause(term.Reason())
		a.rec.lose(t, why)
		if why == judge.Doubt {
			a.rec.act(judge.Resign, life.Session)
		}
	})
	b.write(term, etcd)
	office := time.NewTimer(b.c.span(a.o.Office))
	defer office.Stop()
	for term.Context().Err() == nil {
		select {
		case <-term.Lost():
		case <-b.ctx.Done():
			return false
		case <-office.C:
			switch {
			case a.resting.Load():
			case b.net.frozen(): // who is paused does not resign
				office.Reset(a.o.Timeout / 10)
			default:
				b.resign(term, life)
			}
		case <-b.orders:
			if b.c.dice(2) == 0 {
				return false
			}
			b.resign(term, life)
		}
	}
	return !errors.Is(term.Reason(), election.ErrSession)
}

func (b *body) resign(term *election.Term, life *judge.Life) {
	a := b.c.a
	over := a.rec.act(judge.Resign, life.Session)
	ctx, cancel := context.WithTimeout(b.ctx, a.o.Timeout)
	defer cancel()
	if term.Resign(ctx) == nil {
		over(true)
	}
}

func cause(err error) judge.Cause {
	for which, name := range map[error]judge.Cause{
		election.ErrResigned: judge.Resigned, election.ErrDeposed: judge.Deposed, election.ErrSession: judge.Session, election.ErrDoubt: judge.Doubt,
	} {
		if errors.Is(err, which) {
			return name
		}
	}
	return judge.Cause(fmt.Sprint(err))
}

// write lets two writers write under the fence, until a while after the term:
// one that has the holder's own way to etcd, and one that nothing stops.
func (b *body) write(term *election.Term, own *clientv3.Client) {
	a := b.c.a
	fence, err := term.Fence()
	if err != nil {
		if a.o.Mutant.Options == nil {
			a.rec.problem(fmt.Sprintf("%s has no fence: %v", b.server, err))
		}
		return
	}
	if a.o.Mutant.Fence != nil {
		fence = a.o.Mutant.Fence(fence)
	}
	free, err := a.ground.Etcd(context.WithoutCancel(a.ctx), false)
	if err != nil {
		a.rec.problem(err.Error())
		return
	}
	for i, etcd := range []*clientv3.Client{own, free} {
		rest := b.c.span(a.o.Timeout/20) + a.o.Timeout/50
		a.running.Go(func() {
			key := fmt.Sprintf("%s%d/%d-", a.app, term.Epoch(), i)
			n := 0
			for ; term.Context().Err() == nil; n++ {
				b.writeOne(etcd, term.Epoch(), fence, fmt.Sprintf("%s%d", key, n))
				time.Sleep(rest)
			}
			for late := range 6 {
				b.writeOne(etcd, term.Epoch(), fence, fmt.Sprintf("%s%d", key, n+late))
				_ = timeouts.Sleep(a.ctx, rest*time.Duration(late+1))
			}
		})
	}
}

func (b *body) writeOne(etcd *clientv3.Client, epoch int64, fence []clientv3.Cmp, key string) {
	a := b.c.a
	ctx, cancel := context.WithTimeout(context.Background(), a.o.Timeout)
	defer cancel()
	w := judge.Write{Epoch: epoch, Key: key, Value: b.server.String(), Answer: judge.Unknown}
	resp, err := etcd.Txn(ctx).If(fence...).Then(clientv3.OpPut(key, w.Value)).Commit()
	if err == nil {
		w.Answer, w.Rev = judge.Refused, resp.Header.Revision
		if resp.Succeeded {
			w.Answer = judge.Landed
		}
	}
	a.rec.do(func(h *judge.History, _ time.Duration) { h.Writes = append(h.Writes, w) })
}
