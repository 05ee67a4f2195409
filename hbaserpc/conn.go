package hbaserpc

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/hquorum/hquorum/internal/base/supervisor"
)

// inFlight is how many calls of a connection may be under way; more of them wait.
const inFlight = 256

// conn is one connection of a Client: one server, one service.
type conn struct {
	net     net.Conn
	addr    string
	service Service
	most    int
	proved  bool // by Kerberos who calls

	slots   chan struct{} // one for each call under way
	writing sync.Mutex
	done    chan struct{} // closed when the connection is over; err says why

	mu      sync.Mutex
	err     error
	last    uint32
	waiting map[uint32]chan answer // each of size 1, and sent to once at most
	silent  time.Time              // since when somebody waits and nothing was heard; zero: not at all
}

type answer struct {
	header responseHeader
	rest   []byte // message and block
}

// open sends what is left of what a connection begins with, hello and the header.
// Nothing is answered to it.
func open(ctx context.Context, n net.Conn, to target, hello []byte, user string, most int) (*conn, error) {
	header := connectionHeader{User: user, Service: to.service, Codec: keyValueCodec}
	at := len(hello)
	hello = header.Append(append(hello, 0, 0, 0, 0))
	binary.BigEndian.PutUint32(hello[at:], uint32(len(hello)-at-4))
	if deadline, ok := ctx.Deadline(); ok {
		if err := n.SetWriteDeadline(deadline); err != nil {
			return nil, err
		}
	}
	if _, err := n.Write(hello); err != nil {
		return nil, err
	}
	return &conn{
		net: n, addr: to.addr, service: to.service, most: most,
		slots: make(chan struct{}, inFlight), done: make(chan struct{}), waiting: map[uint32]chan answer{},
	}, nil
}

// read hands answers out until the connection ends.
func (c *conn) read() {
	in := bufio.NewReader(c.net)
	if c.proved {
		if err := lateRefusal(in); err != nil {
			c.end(err)
			return
		}
	}
	for {
		frame, err := readFrame(in, c.most)
		if err != nil {
			c.end(err)
			return
		}
		var a answer
		a.rest, err = decodeFirst(frame, &a.header)
		if err == nil && a.header.CallID == noCall && a.header.Exception != nil {
			err = a.header.Exception
		}
		if err != nil {
			c.end(err)
			return
		}
		c.mu.Lock()
		waiting := c.waiting[a.header.CallID]
		delete(c.waiting, a.header.CallID)
		if c.silent = (time.Time{}); len(c.waiting) > 0 {
			c.silent = time.Now()
		}
		c.mu.Unlock()
		if waiting != nil { // else nobody waits any more
			waiting <- a
		}
	}
}

// end closes the connection, for the first reason that it is given.
func (c *conn) end(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err == nil {
		c.err = err
		close(c.done)
		_ = c.net.Close() // there is nothing left to lose
	}
}

// over gives why the connection ended, nil while it has not.
func (c *conn) over() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err
}

// call does one call; ctx has a deadline.
func (c *conn) call(ctx context.Context, method string, in Message, cells []Cell, out Message) (Block, error) {
	select {
	case c.slots <- struct{}{}:
		defer func() { <-c.slots }()
	case <-c.done:
		return nil, c.lost(method, c.over())
	case <-ctx.Done():
		return nil, c.lost(method, ctx.Err())
	}
	id, answered, err := c.register()
	if err != nil {
		return nil, c.lost(method, err)
	}
	defer c.forget(id)
	if err := c.write(ctx, id, method, in, cells); err != nil {
		if errors.Is(err, ErrTooLarge) {
			return nil, err
		}
		if errors.Is(err, errUnsent) {
			return nil, c.lost(method, err)
		}
		if errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ECONNRESET) {
			select { // the server is gone, and may have said why
			case <-c.done:
			case <-ctx.Done():
			}
		}
		c.end(err) // a part of a frame may be out
		return nil, c.lost(method, c.over())
	}
	select {
	case a := <-answered:
		return a.decode(out)
	case <-c.done:
		select {
		case a := <-answered: // it came before the end
			return a.decode(out)
		default:
			return nil, c.lost(method, c.over())
		}
	case <-ctx.Done():
		if c.deaf() {
			c.end(errSilent) // the next call finds out whether there is still a server
		}
		return nil, c.lost(method, ctx.Err())
	}
}

// errSilent is a timeout, also for the other calls that it ends.
var errSilent = fmt.Errorf("nothing was heard of the server: %w", os.ErrDeadlineExceeded)

// deaf says that the server has been silent for so long that it may be gone. That one
// caller had no time to wait says nothing, and others may wait on the same connection.
func (c *conn) deaf() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return !c.silent.IsZero() && time.Since(c.silent) >= silentAfter
}

func (c *conn) register() (uint32, chan answer, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err != nil {
		return 0, nil, c.err
	}
	c.last = (c.last + 1) & (1<<31 - 1)
	answered := make(chan answer, 1)
	c.waiting[c.last] = answered
	if c.silent.IsZero() {
		c.silent = time.Now()
	}
	return c.last, answered, nil
}

func (c *conn) forget(id uint32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.waiting, id)
}

func (c *conn) write(ctx context.Context, id uint32, method string, in Message, cells []Cell) error {
	header := requestHeader{CallID: id, Method: method, HasParam: true, Block: -1}
	deadline, ok := ctx.Deadline()
	if ok {
		header.Timeout = uint32(min(max(time.Until(deadline).Milliseconds(), 1), 1<<31-1))
	}
	var block []byte
	if len(cells) > 0 {
		block = appendBlock(nil, cells)
		header.Block = len(block)
	}
	frame := appendFrame(nil, &header, in, block)
	if len(frame)-4 > c.most {
		return fmt.Errorf("%w: a call of %d bytes, allowed are %d", ErrTooLarge, len(frame)-4, c.most)
	}
	c.writing.Lock()
	defer c.writing.Unlock()
	if err := c.net.SetWriteDeadline(deadline); err != nil { // the zero time is none
		return err
	}
	n, err := c.net.Write(frame)
	if n == 0 && errors.Is(err, os.ErrDeadlineExceeded) {
		return fmt.Errorf("%w: %w", errUnsent, context.DeadlineExceeded)
	}
	return err
}

// errUnsent: the caller's time was over before anything was sent.
var errUnsent = errors.New("not sent")

func (a *answer) decode(out Message) (Block, error) {
	if a.header.Exception != nil {
		return nil, a.header.Exception
	}
	rest, err := decodeFirst(a.rest, out)
	if err != nil {
		return nil, err
	}
	return behind(rest, a.header.Block)
}

// lost says that a call is over without an answer. A server that refused the
// connection itself said why.
func (c *conn) lost(method string, err error) error {
	supervisor.Rethrow(err) // a panic of the reader belongs to the callers
	return fmt.Errorf("%w: %s.%s at %s: %w", ErrLost, c.service, method, c.addr, err)
}
