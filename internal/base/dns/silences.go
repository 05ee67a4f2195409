package dns

import (
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/base/patience"
)

// silences measures how long each name server has left all questions unanswered. The zero value is ready to use.
type silences struct {
	mu       sync.Mutex
	byServer map[string]silence
}

// silence has the times of the first and the last unanswered question.
type silence struct{ first, last time.Time }

// asked records a question. After a long pause the silence begins again, because the server may have come back.
func (s *silences) asked(server string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byServer == nil {
		s.byServer = map[string]silence{}
	}
	known, now := s.byServer[server], time.Now()
	if now.Sub(known.last) > patience.Silence {
		known.first = now
	}
	s.byServer[server] = silence{known.first, now}
}

func (s *silences) answered(server string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.byServer, server)
}

func (s *silences) length(server string) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if known, silent := s.byServer[server]; silent {
		return time.Since(known.first)
	}
	return 0
}
