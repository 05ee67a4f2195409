package memberstatus

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// This file decides when a server steps aside, which means that it asks its clients to move to another server. It does
// so while it is clearly slower than a majority of the servers.

// Delays holds how long each part of a server has been slow, as timeouts.Delays measures it.
type Delays struct {
	Process time.Duration `json:"process"`
	Disk    time.Duration `json:"disk"`
	Store   time.Duration `json:"store"`
}

// parts returns the delays with causes before their effects: a pause of the process also delays flushes, and a slow
// disk also delays the store.
func (d Delays) parts() [len(asideReasons)]time.Duration {
	return [...]time.Duration{d.Process, d.Disk, d.Store}
}

// ErrAside matches every error that Race.Evaluate returns. Stored events contain its text, so that must not change.
var ErrAside = errors.New("the server has stepped aside")

// asideReasons has the error for each of Delays.parts, in the same order.
var asideReasons = [...]error{
	fmt.Errorf("%w, because its process keeps pausing", ErrAside),
	fmt.Errorf("%w, because its disk is much slower than the others'", ErrAside),
	fmt.Errorf("%w, because it waits much longer for etcd than the others", ErrAside),
}

// SaysAside reports whether a text includes ErrAside. It is for stored events, which have only the text.
func SaysAside(text string) bool { return strings.Contains(text, ErrAside.Error()) }

// AsideTracker makes a server step aside while it is clearly slower than a majority that serves. The zero value has not
// stepped aside. It is not safe for concurrent use.
type AsideTracker struct {
	// verdict is nil while the server serves normally, and otherwise one of asideReasons.
	verdict error
	// unconfirmed means that the last round did not confirm the verdict. It is true only while verdict is set, and
	// never for two rounds in a row, because the second such round clears the verdict.
	unconfirmed bool
}

// Evaluate returns why the server should ask its clients to leave, or nil. others are the delays of the other servers
// that serve now, and size is the number of all servers.
func (r *AsideTracker) Evaluate(own Delays, others []Delays, size int) error {
	verdict := r.compare(own, others, size)
	r.unconfirmed = verdict == nil && r.verdict != nil && !r.unconfirmed // a pause can spoil one round
	if !r.unconfirmed {
		r.verdict = verdict
	}
	return r.verdict
}

func (r *AsideTracker) compare(own Delays, others []Delays, size int) error {
	for part, delay := range own.parts() {
		better, limit, fast := 0, timeouts.Silence, delay/timeouts.ClearFactor
		if errors.Is(r.verdict, asideReasons[part]) { // hysteresis: it comes back only after a quiet period
			limit, fast = limit/timeouts.ClearFactor, delay/timeouts.StayAsideFactor
		}
		for _, other := range others {
			if other.within(part, fast) {
				better++
			}
		}
		if delay >= limit && 2*better > size {
			return asideReasons[part]
		}
	}
	return nil
}

// within reports whether one part of d is at most limit. A server that is itself slow in that part or an earlier one
// never qualifies, so two servers never step aside for each other.
func (d Delays) within(part int, limit time.Duration) bool {
	for i := range part + 1 {
		if d.parts()[i] >= timeouts.Silence {
			return false
		}
	}
	return d.parts()[part] <= limit
}
