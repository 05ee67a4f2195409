package probe

import (
	"errors"
	"sync"
	"time"

	"github.com/hquorum/hquorum/hbaserpc"
)

const (
	// bytesPerSecond bounds, on average, the replies that one question costs a master. It cannot be asked for less.
	bytesPerSecond = 256 << 10
	// largeReplyBytes is the size from which the usual intervals would exceed that.
	largeReplyBytes = bytesPerSecond * int(recheckDelay/time.Second)
	// maxReplyBytes is the size from which hbaserpc refuses a reply.
	maxReplyBytes = 64 << 20
)

// question identifies the calls that get replies of about the same size.
type question struct{ method, request string }

// budget spaces out the questions that have large replies. It is safe for concurrent use.
type budget struct {
	next sync.Map // by question: the time from which it may be asked again
}

// allows reports whether the last reply to a question is long enough ago.
func (b *budget) allows(method string, in hbaserpc.Message) bool {
	next, large := b.next.Load(question{method, string(in.Append(nil))})
	return !large || !time.Now().Before(next.(time.Time))
}

// charge records the outcome of a call.
func (b *budget) charge(method string, in hbaserpc.Message, bytes int, err error) {
	if errors.Is(err, hbaserpc.ErrTooLarge) {
		bytes = 2 * maxReplyBytes // a guess
	}
	if bytes >= largeReplyBytes {
		b.postpone(method, in, time.Duration(bytes)*time.Second/bytesPerSecond)
	}
}

// postpone disallows a question for some time.
func (b *budget) postpone(method string, in hbaserpc.Message, rest time.Duration) {
	b.next.Store(question{method, string(in.Append(nil))}, time.Now().Add(rest))
}

// measured is a reply that notes its size.
type measured struct {
	hbaserpc.Message
	bytes int
}

// Decode implements hbaserpc.Message.
func (m *measured) Decode(b []byte) error {
	m.bytes = len(b)
	return m.Message.Decode(b)
}
