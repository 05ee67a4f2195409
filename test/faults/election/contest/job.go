package contest

import (
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"regexp"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/test/faults/election/judge"
)

// job is the life of a copy that calls election.Run with a port. All lives of a candidate have the same address.
func (a *Arena) job(b *body, port uint16) {
	dial := func(ctx context.Context) (net.Conn, error) {
		c, err := b.net.dial(ctx)
		if err != nil {
			return nil, err
		}
		return &tap{Conn: c, b: b}, nil
	}
	defer context.AfterFunc(b.ctx, func() { // it takes back what it may have made
		if life, _, _ := b.session(); life != nil {
			a.rec.act(judge.Resign, life.Session)
		}
	})()
	b.set(func() { b.waiting = true })
	resigned := func(bool) {}
	q := quorum.Options{Dial: dial, Timeout: a.o.Timeout, Log: a.o.Log}
	err := election.Run(b.ctx, q, parent, port, func(ctx context.Context, term *election.Term) error {
		resigned(true)
		life, _, _ := b.session()
		b.work(ctx, term, life)
		resigned = a.rec.act(judge.Resign, life.Session)
		return nil
	})
	if err != nil && b.ctx.Err() == nil {
		a.rec.problem(fmt.Sprintf("Run of %s ended: %v", b.c.host, err))
	}
}

// work is a job's. It takes up to all the time that it has to stop, and its term counts as lost only then.
func (b *body) work(ctx context.Context, term *election.Term, life *judge.Life) {
	a := b.c.a
	if n := a.working.Add(1); n > 1 {
		a.rec.problem(fmt.Sprintf("%d copies work at once, the last in epoch %#x", n, term.Epoch()))
	}
	defer a.working.Add(-1)
	b.set(func() { b.waiting, b.office = false, true })
	defer b.set(func() { b.waiting, b.office = true, false })
	t := a.rec.win(life, term.Epoch())
	select {
	case <-ctx.Done():
		_ = timeouts.Sleep(b.ctx, a.o.Timeout/8+b.c.span(a.o.Timeout/8-time.Millisecond))
	case <-b.orders:
	}
	if why := term.Reason(); why != nil {
		a.rec.lose(t, cause(why))
	} else {
		a.rec.lose(t, judge.Resigned)
	}
}

// tap reads off a connection what Run keeps to itself: its session and its name.
type tap struct {
	net.Conn
	b        *body
	greeting []byte
	session  atomic.Int64
}

// sessionEnd is where the session's id ends in a ConnectResponse, after its length, a version and a timeout.
const sessionEnd = 20

var backupName = regexp.MustCompile(`/backup-masters/([^,]+,\d+,\d+)`)

func (t *tap) Read(p []byte) (int, error) {
	n, err := t.Conn.Read(p)
	if len(t.greeting) < sessionEnd {
		if t.greeting = append(t.greeting, p[:n]...); len(t.greeting) >= sessionEnd {
			t.session.Store(int64(binary.BigEndian.Uint64(t.greeting[sessionEnd-8:])))
		}
	}
	return n, err
}

func (t *tap) Write(p []byte) (int, error) {
	life, _, _ := t.b.session()
	if name, id := backupName.FindSubmatch(p), t.session.Load(); name != nil && (life == nil || life.Session != id) {
		// With an address of its own, the judge lets no other life depose it.
		born := t.b.c.a.rec.born(judge.Life{Name: string(name[1]), Address: fmt.Sprint(id), Session: id})
		t.b.set(func() { t.b.life = born })
	}
	return t.Conn.Write(p)
}
