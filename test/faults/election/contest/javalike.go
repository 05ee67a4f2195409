package contest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/test/faults/election/judge"
)

const (
	parent  = "/hbase"
	master  = parent + "/master"
	backups = parent + "/backup-masters"
)

// javalike is a life that takes the steps of HBase's HMaster.
type javalike struct {
	b    *body
	conn *zk.Conn
	life *judge.Life
	gone chan struct{} // closed when the session has expired
	data []byte
}

func (a *Arena) javalike(ctx context.Context, b *body) {
	j := &javalike{b: b, gone: make(chan struct{}), data: payload.Encode(fmt.Sprintf("master:%d", b.server.Port), payload.Master{Server: b.server})}
	conn, ready, err := a.client(b.ctx, b.net.dial, func() { close(j.gone) })
	if err != nil {
		return
	}
	j.conn = conn
	defer func() {
		if b.ctx.Err() != nil && ctx.Err() == nil { // killed
			a.running.Go(conn.Close)
			return
		}
		conn.Close()
	}()
	select {
	case <-ready:
	case <-b.ctx.Done():
		b.net.kill()
		return
	}
	j.life = b.born(conn.SessionID(), false, true)
	epoch, won := j.blockUntilActive(ctx)
	if won {
		j.serve(epoch)
	}
	switch {
	case b.ctx.Err() != nil && ctx.Err() == nil: // killed
	case !j.expired():
		a.rec.mark(&j.life.Closed)
	}
}

// client is a client of go-zookeeper, for one session.
func (a *Arena) client(ctx context.Context, dial func(context.Context) (net.Conn, error), expired func()) (*zk.Conn, <-chan struct{}, error) {
	ready := make(chan struct{})
	started, over := false, false
	conn, _, err := zk.Connect([]string{"contest"}, a.o.Timeout, zk.WithLogger(log.New(io.Discard, "", 0)), zk.WithLogInfo(false), zk.WithHostProvider(&provider{}),
		zk.WithDialer(func(_, _ string, timeout time.Duration) (net.Conn, error) {
			if over {
				return nil, errUnreachable // HBase aborts: there is no second session
			}
			ctx, cancel := context.WithTimeout(ctx, timeout)
			defer cancel()
			return dial(ctx)
		}),
		zk.WithEventCallback(func(e zk.Event) {
			switch {
			case e.State == zk.StateHasSession && !started:
				started = true
				close(ready)
			case e.State == zk.StateExpired && !over:
				over = true
				expired()
			}
		}))
	return conn, ready, err
}

// provider has one server, and no patience.
type provider struct{ tried int }

func (*provider) Init([]string) error { return nil }
func (*provider) Len() int            { return 1 }
func (p *provider) Connected()        { p.tried = 0 }
func (p *provider) Next() (string, bool) {
	p.tried++
	return "contest", p.tried > 1
}

func (j *javalike) expired() bool {
	select {
	case <-j.gone:
		return true
	default:
		return false
	}
}

// over says that the life is.
func (j *javalike) over() bool { return j.b.ctx.Err() != nil || j.expired() }

// again is of a request that is made again (RecoverableZooKeeper).
func (j *javalike) again(err error) bool {
	if errors.Is(err, zk.ErrConnectionClosed) || errors.Is(err, zk.ErrNoServer) {
		_ = timeouts.Sleep(j.b.ctx, 20*time.Millisecond)
		return !j.over()
	}
	return false
}

// create makes an ephemeral; a request that was lost may have been carried out,
// which the data tell, as RecoverableZooKeeper finds out by its id.
func (j *javalike) create(path string) error {
	retry := false
	for {
		_, err := j.conn.Create(path, j.data, zk.FlagEphemeral, zk.WorldACL(zk.PermAll))
		if errors.Is(err, zk.ErrNodeExists) && retry {
			if data, _, getErr := j.conn.Get(path); getErr == nil && string(data) == string(j.data) {
				return nil
			}
		}
		if !j.again(err) {
			return err
		}
		retry = true
	}
}

func (j *javalike) get(path string, watch bool) (data []byte, stat *zk.Stat, changed <-chan zk.Event, err error) {
	for {
		if watch {
			data, stat, changed, err = j.conn.GetW(path)
		} else {
			data, stat, err = j.conn.Get(path)
		}
		if !j.again(err) {
			return data, stat, changed, err
		}
	}
}

func (j *javalike) exists(path string) (bool, *zk.Stat, <-chan zk.Event, error) {
	for {
		there, stat, changed, err := j.conn.ExistsW(path)
		if !j.again(err) {
			return there, stat, changed, err
		}
	}
}

func (j *javalike) remove(path string) {
	for j.again(j.conn.Delete(path, -1)) {
	}
}

// most is how often a master may be told that a znode exists that then does not,
// before its stack is taken to overflow.
const most = 200

// blockUntilActive is HMaster's way into office (startActiveMasterManager,
// ActiveMasterManager.blockUntilBecomingActiveMaster).
func (j *javalike) blockUntilActive(ctx context.Context) (epoch int64, won bool) {
	b := j.b
	for _, p := range []string{parent, backups} {
		for {
			if _, err := j.conn.Create(p, []byte{}, 0, zk.WorldACL(zk.PermAll)); !j.again(err) {
				break
			}
		}
	}
	backup := backups + "/" + b.server.String()
	if err := j.create(backup); err != nil {
		return 0, false
	}
	b.set(func() { b.waiting = true })
	defer b.set(func() { b.waiting = false })
	for contradicted := 0; !j.over(); {
		err := j.create(master)
		if err != nil && !errors.Is(err, zk.ErrNodeExists) {
			return 0, false
		}
		there, stat, changed, existsErr := j.exists(master)
		if existsErr != nil {
			return 0, false
		}
		if !there { // at once, and again
			if contradicted++; contradicted > most {
				b.c.a.rec.problem(fmt.Sprintf("%s was told %d times that a znode exists that does not", b.server, most))
			}
			continue
		}
		contradicted = 0
		if err == nil && stat.EphemeralOwner == j.life.Session {
			b.set(func() { b.waiting = false })
			j.remove(backup)
			return stat.Czxid, true
		}
		data, _, changedToo, err := j.get(master, true)
		switch {
		case errors.Is(err, zk.ErrNoNode):
			continue
		case err != nil:
			return 0, false
		}
		if frame, openErr := payload.Open(data); openErr == nil {
			m, _, decodeErr := payload.DecodeMaster(frame.Body)
			if decodeErr == nil && m.Server.Host == b.server.Host && m.Server.Port == b.server.Port {
				over := b.c.a.rec.act(judge.Delete, j.life.Session)
				j.remove(master) // "master was restarted"
				over(!j.over())
				continue
			}
		}
		t := time.NewTimer(b.c.a.o.Timeout)
		select {
		case <-changed:
		case <-changedToo:
		case <-t.C:
		case <-b.ctx.Done():
		case <-j.gone:
		}
		t.Stop()
	}
	return 0, false
}

// serve is the term. A master of HBase does not look after its znode.
func (j *javalike) serve(epoch int64) {
	b, a := j.b, j.b.c.a
	b.set(func() { b.office = true })
	defer b.set(func() { b.office = false })
	t := a.rec.win(j.life, epoch)
	office := time.NewTimer(b.c.span(a.o.Office))
	defer office.Stop()
	for quit := false; !quit; {
		select {
		case <-j.gone:
			a.rec.lose(t, judge.Session)
			return
		case <-b.ctx.Done():
			return
		case <-office.C:
			if quit = !b.net.frozen() && !a.resting.Load(); b.net.frozen() {
				office.Reset(a.o.Timeout / 10)
			}
		case <-b.orders:
			quit = true
		}
	}
	if b.c.dice(2) == 0 { // its process ends
		a.rec.lose(t, judge.Resigned)
		return
	}
	// It deletes whatever is there by then, as HBase does.
	over := a.rec.act(judge.Resign, j.life.Session)
	overToo := a.rec.act(judge.Delete, j.life.Session)
	a.rec.lose(t, judge.Resigned)
	data, _, _, err := j.get(master, false)
	if err == nil && string(data) == string(j.data) {
		j.remove(master)
	}
	over(!j.over())
	overToo(!j.over())
}
