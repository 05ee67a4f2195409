package memberstatus

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// Delays says for how long each part of a server has been slow, as timeouts.Delays measures it.
type Delays struct {
	Process time.Duration `json:"process"`
	Disk    time.Duration `json:"disk"`
	Store   time.Duration `json:"store"`
}

// parts puts causes before their effects: a pause also delays flushes, and a slow disk also delays the store.
func (d Delays) parts() [len(troubles)]time.Duration {
	return [...]time.Duration{d.Process, d.Disk, d.Store}
}

// ErrAside matches each verdict of a Race. Stored events have its text, which must not change.
var ErrAside = errors.New("the server has stepped aside")

var troubles = [...]error{
	fmt.Errorf("%w, because its process keeps pausing", ErrAside),
	fmt.Errorf("%w, because its disk is much slower than the others'", ErrAside),
	fmt.Errorf("%w, because it waits much longer for etcd than the others", ErrAside),
}

// SaysAside reports whether a text includes ErrAside. It is for stored events, which have no more.
func SaysAside(text string) bool { return strings.Contains(text, ErrAside.Error()) }

// Race has a server step aside while it is clearly slower than a majority that serves. The zero value has not stepped
// aside. It is not safe for concurrent use.
type Race struct {
	verdict error
	doubted bool // the last round did not confirm the verdict
}

// Round returns why the server should ask its clients to leave, or nil. others are the delays of the other servers
// that serve now, and size is the number of all servers.
func (r *Race) Round(own Delays, others []Delays, size int) error {
	verdict := r.compare(own, others, size)
	r.doubted = verdict == nil && r.verdict != nil && !r.doubted // its own pause can spoil one round
	if !r.doubted {
		r.verdict = verdict
	}
	return r.verdict
}

func (r *Race) compare(own Delays, others []Delays, size int) error {
	for part, delay := range own.parts() {
		better, limit, fast := 0, timeouts.Silence, delay/timeouts.Clearly
		if errors.Is(r.verdict, troubles[part]) { // it returns only after a quiet period
			limit, fast = limit/timeouts.Clearly, delay/timeouts.Still
		}
		for _, other := range others {
			if other.within(part, fast) {
				better++
			}
		}
		if delay >= limit && 2*better > size {
			return troubles[part]
		}
	}
	return nil
}

// within reports whether one part of d is at most limit. A server with trouble in that part or an earlier one never
// qualifies, so two servers never step aside for each other.
func (d Delays) within(part int, limit time.Duration) bool {
	for i := range part + 1 {
		if d.parts()[i] >= timeouts.Silence {
			return false
		}
	}
	return d.parts()[part] <= limit
}
