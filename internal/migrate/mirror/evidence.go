package mirror

import (
	"time"

	"github.com/hquorum/hquorum/internal/zkclient/observer"
)

// Evidence is what a Mirror knows about the leader that it follows, or followed last.
type Evidence struct {
	// Answers are the leader's answers to Ask.
	observer.Answers
	// Ended is when the connection to the leader ended, or zero if it is still open.
	Ended time.Time
	// Failed is the reason why copying has stopped, or nil if it continues.
	Failed error
}

// Ask asks the connected leader, if any, whether it still leads. It does not wait for the answer, and returns
// what is known so far.
func (m *Mirror) Ask() Evidence {
	m.mu.Lock()
	l, ended := m.leader, !m.status.Connected
	m.mu.Unlock()
	if l != nil && !ended {
		_ = l.Ask() // a failure also ends the connection
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	e := m.evidence
	if l != nil {
		e.Answers = l.Answers()
	}
	return e
}

func (m *Mirror) connected(s Stream) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.status.Connected = true
	m.evidence.Ended = time.Time{}
	if a, is := s.(*ahead); is {
		s = a.Stream
	}
	m.leader, _ = s.(leader)
}

func (m *Mirror) disconnected() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.status.Connected = false
	m.evidence.Ended = time.Now()
}

func (m *Mirror) fail(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.evidence.Failed = err
}
