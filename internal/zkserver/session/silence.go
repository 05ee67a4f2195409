package session

import (
	"sync/atomic"
	"time"
)

// silencePeriod is for how long the longest silence is remembered at least.
const silencePeriod = 5 * time.Minute

// silence is the longest time between two words of a client in this period, which
// goes on, and in the one before it, in nanoseconds. The zero value is none.
type silence struct{ now, before atomic.Int64 }

// note notes the time between two words. It is called for every word.
func (s *silence) note(gap int64) {
	for {
		longest := s.now.Load()
		if gap <= longest || s.now.CompareAndSwap(longest, gap) {
			return
		}
	}
}

// startPeriod begins another period.
func (s *silence) startPeriod() { s.before.Store(s.now.Swap(0)) }

func (s *silence) longest() time.Duration {
	return time.Duration(max(s.now.Load(), s.before.Load()))
}

// startPeriod begins another period of silence for all sessions when it is time. It is
// keepAlive's.
func (m *Manager) startPeriod() {
	now := m.now()
	if now-m.periodStart < silencePeriod {
		return
	}
	m.periodStart = now
	m.mu.RLock()
	defer m.mu.RUnlock()
	for _, o := range m.owned {
		o.silence.startPeriod()
	}
}
