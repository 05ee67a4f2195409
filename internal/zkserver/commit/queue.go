package commit

import (
	"context"
	"sync"
)

// queue holds the writes that are not yet planned. It has one reader, which it wakes when the requested number of
// writes has arrived, instead of once for each write.
type queue struct {
	awake chan struct{} // capacity 1; signals that enough writes have arrived, or that the queue was closed

	mu     sync.Mutex
	fresh  []*Write      // writes that the reader has not yet taken
	held   int           // the number of writes that are taken but not in flight
	enough int           // the len(fresh) at which to wake the reader; 0 if it is not waiting
	room   chan struct{} // closed when there may be room; nil if no caller is waiting
	closed bool
}

func newQueue() *queue { return &queue{awake: make(chan struct{}, 1)} }

// put adds w. It blocks while QueueSize writes are waiting.
func (q *queue) put(ctx context.Context, w *Write) error {
	for {
		room, err := q.tryPut(w)
		if room == nil {
			return err
		}
		select {
		case <-room:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// tryPut adds w if there is room. Otherwise it returns a channel that is closed when there may be room.
func (q *queue) tryPut(w *Write) (room <-chan struct{}, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case q.closed:
		return nil, ErrClosed
	case len(q.fresh)+q.held >= QueueSize:
		if q.room == nil {
			q.room = make(chan struct{})
		}
		return q.room, nil
	}
	q.fresh = append(q.fresh, w)
	if q.enough > 0 && len(q.fresh) >= q.enough {
		q.enough = 0
		q.wake()
	}
	return nil, nil
}

// wake wakes the reader.
func (q *queue) wake() {
	select {
	case q.awake <- struct{}{}:
	default:
	}
}

// take appends all fresh writes to list. If there are fewer than enough, the queue wakes the reader once the rest have
// arrived. open is false once the queue is closed.
func (q *queue) take(list []*Write, enough int) (all []*Write, open bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	n := len(q.fresh)
	list = append(list, q.fresh...)
	clear(q.fresh) // let the garbage collector free them
	q.fresh = q.fresh[:0]
	q.held += n
	q.enough = 0
	if n < enough && !q.closed {
		q.enough = enough - n
	}
	return list, !q.closed
}

// setHeld sets the number of writes that are taken but still waiting.
func (q *queue) setHeld(n int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.held = n
	q.makeRoom()
}

// makeRoom wakes the callers that wait for room. q.mu must be held.
func (q *queue) makeRoom() {
	if q.room != nil {
		close(q.room)
		q.room = nil
	}
}

func (q *queue) len() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.fresh) + q.held
}

// close makes put fail. take still returns the writes that were put before.
func (q *queue) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed, q.enough = true, 0
	q.wake()
	q.makeRoom()
}
