// Package zaplog passes what etcd and its client log on to zerolog. It limits the rate and the length of their lines,
// and knows none of their messages.
package zaplog

import (
	"context"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

// New returns a zap logger, which etcd insists on, that writes to log what
// is at least as severe as least: of the same words at most 10 lines in 10 s, since one
// member with a wrong certificate is refused dozens of times a second.
func New(log zerolog.Logger, least zapcore.Level, f Filter) *zap.Logger {
	core := zapcore.NewSamplerWithOptions(bridge{least, f, log}, 10*time.Second, 10, 0)
	if len(f.Summed) > 0 {
		core = summing{core, &sum{words: f.Summed, log: log}}
	}
	return zap.New(core)
}

// Filter lists what is not worth a line. Errors of a canceled context or a closed connection never are.
type Filter struct {
	Quiet  map[string]bool // messages that are dropped
	Debug  map[string]bool // messages that are logged at debug level
	Errors []string        // messages are dropped if their error ends with one of these
	Summed []string        // warnings about slow work, which contain one of these, are summed up
}

func (f Filter) drops(err string) bool {
	ends := func(suffix string) bool { return strings.HasSuffix(err, suffix) }
	return err == context.Canceled.Error() || ends(net.ErrClosed.Error()) || slices.ContainsFunc(f.Errors, ends)
}

// longest bounds a field in bytes: etcd logs slow requests whole, which are then
// all keys of a batch.
const longest = 300

// bridge is a zapcore.Core.
type bridge struct {
	zapcore.LevelEnabler
	filter Filter
	log    zerolog.Logger
}

func (b bridge) With(fields []zapcore.Field) zapcore.Core {
	b.log = b.log.With().Fields(Values(fields)).Logger()
	return b
}

func (b bridge) Check(entry zapcore.Entry, checked *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	if b.Enabled(entry.Level) && !b.filter.Quiet[entry.Message] {
		return checked.AddCore(entry, b)
	}
	return checked
}

// Write leaves the ending of the process on fatal entries to zap.
func (b bridge) Write(entry zapcore.Entry, fields []zapcore.Field) error {
	shown := Values(fields)
	if text, ok := shown["error"].(string); ok && b.filter.drops(text) {
		return nil
	}
	if b.filter.Debug[entry.Message] {
		entry.Level = zapcore.DebugLevel
	}
	b.log.WithLevel(level(entry.Level)).Fields(shown).Msg(entry.Message)
	return nil
}

func (bridge) Sync() error { return nil }

// Values returns the fields of a log entry, and shortens long texts.
func Values(fields []zapcore.Field) map[string]any {
	encoder := zapcore.NewMapObjectEncoder()
	for _, field := range fields {
		field.AddTo(encoder)
	}
	for key, value := range encoder.Fields {
		if text, ok := value.(string); ok && len(text) > longest {
			encoder.Fields[key] = text[:longest] + "..."
		}
	}
	return encoder.Fields
}

// level is a level of zap as zerolog counts them.
func level(l zapcore.Level) zerolog.Level {
	return min(zerolog.Level(l)+zerolog.InfoLevel, zerolog.FatalLevel)
}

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
