package acked

import (
	"sync/atomic"
	"time"
)

// rotation is a zk.HostProvider that tries the addresses in order. The usual one shuffles them, and rests for a second
// after each round, which would hide how long a quorum has paused.
type rotation struct {
	addresses      []string
	next, attempts int
	connections    atomic.Int64
}

func (r *rotation) Init([]string) error { return nil }

func (r *rotation) Len() int { return len(r.addresses) }

// Next lets the waiting requests fail every 10 s, so that a writer can stop while no server is left.
func (r *rotation) Next() (address string, failRequests bool) {
	if r.attempts > 0 {
		time.Sleep(50 * time.Millisecond)
	}
	address = r.addresses[r.next%len(r.addresses)]
	r.next++
	r.attempts++
	return address, r.attempts%200 == 0
}

func (r *rotation) Connected() {
	r.attempts = 0
	r.connections.Add(1)
}
