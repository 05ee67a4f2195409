package conn

import (
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hquorum/hquorum/internal/zk/proto"
)

// outKeep is the largest buffer that is kept for reuse.
const outKeep = 128 << 10

// output gathers what is to be sent. Anybody appends whole frames between lock and
// unlock; one at a time writes them to the socket: the reader after a burst of
// reads, a flusher for everything else, and while the socket is full a goroutine
// that waits for it.
type output struct {
	nc    net.Conn
	limit int             // bytes that others than the reader may leave
	left  *atomic.Int64   // counts the bytes that were given to the socket, if set
	raw   syscall.RawConn // nil: nc cannot be written without waiting
	once  func(fd uintptr) bool

	budget *budget
	cut    func(why error) // closes the connection

	mu      sync.Mutex
	turn    sync.Cond // writing may have ended
	buf     []byte    // not taken by a writer yet
	spare   []byte    // the buffer that was written last
	queued  int       // bytes of buf that others than the reader appended
	frames  int64     // ever appended
	sizes   Sizes     // of those appended since replied
	writing bool      // somebody has the turn to write
	shut    bool      // nothing is taken or sent any more

	taken        int       // bytes that the writer has taken
	waitingSince time.Time // when the writer began to wait for the socket; zero if it does not
	owed         int       // what the budget knows

	// The attempt under way, of who has the turn.
	tried []byte
	took  int
	err   error
}

func newOutput(nc net.Conn, limit int) *output {
	o := &output{nc: nc, limit: limit, raw: socketOf(nc)}
	o.turn.L = &o.mu
	o.once = func(fd uintptr) bool {
		o.took, o.err = writeNoWait(fd, o.tried)
		return true
	}
	return o
}

// useTLS has everything that is to come sent through nc, which sits on top of
// what was there and may wait for the client. Nothing was appended yet.
func (o *output) useTLS(nc net.Conn) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.nc, o.raw = nc, nil
}

// lock gives the buffer to append one frame to, without waiting for the socket.
// The reader gives it back with unlock, others with queue.
func (o *output) lock() []byte {
	o.mu.Lock()
	return o.buf
}

// unlock takes the buffer back from the reader, which flushes what it appends.
func (o *output) unlock(buf []byte) {
	o.add(buf)
	o.mu.Unlock()
}

// add makes buf, which has one more frame, the buffer.
func (o *output) add(buf []byte) {
	if !o.shut {
		o.sizes.note(len(buf) - len(o.buf) - proto.FrameHeader)
		o.buf = buf
		o.frames++
	}
}

// queue takes the buffer back from others, who see to it that push is called.
// False means that the client does not read what it gets.
func (o *output) queue(buf []byte) bool {
	o.queued += len(buf) - len(o.buf)
	fits := o.shut || o.queued <= o.limit
	o.add(buf)
	grown := o.backlogBytes() > o.owed && o.updateBacklog()
	o.mu.Unlock()
	if grown && fits {
		o.budget.enforce()
	}
	return fits
}

// sent returns how many frames were ever appended.
func (o *output) sent() int64 {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.frames
}

// replied returns the sizes of the frames that were appended since it was called
// last.
func (o *output) replied() Sizes {
	o.mu.Lock()
	defer o.mu.Unlock()
	sizes := o.sizes
	o.sizes = Sizes{}
	return sizes
}

// flush returns when everything that was appended before is written, in one
// write as long as nothing is added meanwhile.
func (o *output) flush() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	for o.writing {
		o.turn.Wait()
	}
	o.writing = true
	return o.write(nil)
}

// push writes what was appended as far as the socket takes it without waiting,
// unless somebody is writing already. What is left goes to later, which is
// called with the lock held and has finish called, and so does the turn.
func (o *output) push(later func(rest []byte)) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.writing {
		return nil
	}
	o.writing = true
	for len(o.buf) > 0 && !o.shut {
		b := o.take()
		n, err := 0, error(nil)
		if o.raw != nil {
			o.mu.Unlock()
			n, err = o.attempt(b)
			o.mu.Lock()
		}
		switch {
		case err != nil:
			return o.fail(err)
		case n == len(b):
			o.keep(b)
		case !o.shut:
			later(b[n:])
			return nil
		}
	}
	o.endWrite()
	return nil
}

// finish writes what push has left, and all that was appended since.
func (o *output) finish(rest []byte) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.write(rest)
}

// write writes rest and everything behind it, and waits for the socket. The
// caller has the turn, which ends.
func (o *output) write(rest []byte) error {
	for !o.shut && len(rest)+len(o.buf) > 0 {
		b := rest
		if rest = nil; len(b) == 0 {
			b = o.take()
		}
		o.mu.Unlock()
		err := o.writeAll(b)
		o.mu.Lock()
		o.waitingSince = time.Time{}
		o.updateBacklog()
		if err != nil {
			return o.fail(err)
		}
		o.keep(b)
	}
	o.endWrite()
	return nil
}

// writeAll writes b, and waits for the socket only if it is full.
func (o *output) writeAll(b []byte) error {
	if o.raw != nil {
		n, err := o.attempt(b)
		if b = b[n:]; err != nil || len(b) == 0 {
			return err
		}
	}
	for chunk := range slices.Chunk(b, waitChunk) {
		o.beginWait()
		if _, err := o.nc.Write(chunk); err != nil {
			return err
		}
	}
	return nil
}

// attempt writes what the socket takes at once.
func (o *output) attempt(b []byte) (int, error) {
	o.tried = b
	err := o.raw.Write(o.once)
	o.tried = nil
	if err != nil {
		return 0, err // it is closed
	}
	return o.took, o.err
}

// take gives what was appended to who has the turn; keep takes the memory back.
func (o *output) take() []byte {
	b := o.buf
	if o.left != nil {
		o.left.Add(int64(len(b)))
	}
	o.buf, o.spare, o.queued, o.taken = o.spare[:0], nil, 0, len(b)
	return b
}

func (o *output) keep(b []byte) {
	if cap(b) <= outKeep {
		o.spare = b
	}
}

// endWrite ends the turn.
func (o *output) endWrite() {
	o.writing = false
	o.turn.Broadcast()
}

// fail ends the turn, and everything else.
func (o *output) fail(err error) error {
	o.shut, o.buf = true, nil
	o.endWrite()
	return err
}

// close drops what was not sent and everything to come.
func (o *output) close() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.shut, o.buf, o.spare = true, nil, nil
	o.updateBacklog()
}
