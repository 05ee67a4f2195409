package zaplog

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"
	"go.uber.org/zap/zapcore"
)

// sumInterval is the time that one line sums up.
const sumInterval = 5 * time.Minute

// summing is a zapcore.Core that passes on the first of a series of warnings, and counts the rest.
type summing struct {
	zapcore.Core
	sum *sum
}

func (s summing) With(fields []zapcore.Field) zapcore.Core {
	return summing{s.Core.With(fields), s.sum}
}

func (s summing) Check(entry zapcore.Entry, checked *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	has := func(words string) bool { return strings.Contains(entry.Message, words) }
	if entry.Level == zapcore.WarnLevel && slices.ContainsFunc(s.sum.words, has) {
		return checked.AddCore(entry, s)
	}
	return s.Core.Check(entry, checked)
}

func (s summing) Write(entry zapcore.Entry, fields []zapcore.Field) error {
	took, _ := Values(fields)["took"].(time.Duration)
	first := s.sum.add(took)
	if first {
		return s.Core.Write(entry, fields)
	}
	return nil
}

// Sync logs what has been counted. etcd calls it when it closes.
func (s summing) Sync() error {
	s.sum.report()
	return nil
}

// sum counts the warnings that contain some words. A series ends with an interval that has none.
type sum struct {
	words []string
	log   zerolog.Logger

	mu      sync.Mutex
	timer   *time.Timer // nil between two series
	count   int
	longest time.Duration
}

func (s *sum) add(took time.Duration) (first bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.timer == nil {
		s.timer = time.AfterFunc(sumInterval, s.report)
		return true
	}
	s.count, s.longest = s.count+1, max(s.longest, took)
	return false
}

func (s *sum) report() {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.count > 0:
		line := s.log.Warn().Int("times", s.count)
		if s.longest > 0 {
			line = line.Stringer("longest", s.longest.Round(time.Millisecond))
		}
		line.Msgf("more of etcd's work took too long in the last %.0f min", sumInterval.Minutes())
		s.count, s.longest = 0, 0
		s.timer.Reset(sumInterval)
	case s.timer != nil:
		s.timer.Stop()
		s.timer = nil
	}
}
