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

// job runs one process of a candidate that calls election.Run with a port. All processes of a candidate have the same
// address.
func (a *Arena) job(b *body, port uint16) {
	dial := func(ctx context.Context) (net.Conn, error) {
		c, err := b.net.dial(ctx)
		if err != nil {
			return nil, err
		}
		return &tap{Conn: c, b: b}, nil
	}
	defer context.AfterFunc(b.ctx, func() { // Run deletes any znode that it may have created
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

// work is the function that the job passes to election.Run. It may use all the time that it is given to stop, and its
// term counts as lost only after that.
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

// tap wraps a connection to find out what election.Run does not expose: the session ID and the candidate's name.
type tap struct {
	net.Conn
	b         *body
	handshake []byte
	session   atomic.Int64
}

// sessionEnd is where the session's id ends in a ConnectResponse, after its length, a version and a timeout.
const sessionEnd = 20

var backupName = regexp.MustCompile(`/backup-masters/([^,]+,\d+,\d+)`)

func (t *tap) Read(p []byte) (int, error) {
	n, err := t.Conn.Read(p)
	if len(t.handshake) < sessionEnd {
		if t.handshake = append(t.handshake, p[:n]...); len(t.handshake) >= sessionEnd {
			t.session.Store(int64(binary.BigEndian.Uint64(t.handshake[sessionEnd-8:])))
		}
	}
	return n, err
}

func (t *tap) Write(p []byte) (int, error) {
	life, _, _ := t.b.session()
	if name, id := backupName.FindSubmatch(p), t.session.Load(); name != nil && (life == nil || life.Session != id) {
		// Each life gets a unique address, so that package judge allows no other life to depose it.
		born := t.b.c.a.rec.born(judge.Life{Name: string(name[1]), Address: fmt.Sprint(id), Session: id})
		t.b.set(func() { t.b.life = born })
	}
	return t.Conn.Write(p)
}
