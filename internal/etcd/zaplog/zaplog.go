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

// New returns a zap logger, as etcd requires, that forwards entries of level least or higher to log. It logs the same
// message at most 10 times in 10 s, because one member with a wrong certificate is refused dozens of times a second.
func New(log zerolog.Logger, least zapcore.Level, f Filter) *zap.Logger {
	core := zapcore.NewSamplerWithOptions(bridge{least, f, log}, 10*time.Second, 10, 0)
	if len(f.Summed) > 0 {
		core = summaryCore{core, &summary{words: f.Summed, log: log}}
	}
	return zap.New(core)
}

// Filter lists the messages to drop, demote or summarize. Errors of a canceled context or a closed connection are
// always dropped.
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

// maxFieldBytes limits the length of a field. etcd logs a slow request in full, with all the keys of a batch.
const maxFieldBytes = 300

// bridge is a zapcore.Core that writes to zerolog.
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

// Write implements zapcore.Core. It leaves it to zap to end the process after a fatal entry.
func (b bridge) Write(entry zapcore.Entry, fields []zapcore.Field) error {
	shown := Values(fields)
	if text, ok := shown["error"].(string); ok && b.filter.drops(text) {
		return nil
	}
	if b.filter.Debug[entry.Message] {
		entry.Level = zapcore.DebugLevel
	}
	b.log.WithLevel(zerologLevel(entry.Level)).Fields(shown).Msg(entry.Message)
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
		if text, ok := value.(string); ok && len(text) > maxFieldBytes {
			encoder.Fields[key] = text[:maxFieldBytes] + "..."
		}
	}
	return encoder.Fields
}

// zerologLevel converts a level of zap.
func zerologLevel(l zapcore.Level) zerolog.Level {
	return min(zerolog.Level(l)+zerolog.InfoLevel, zerolog.FatalLevel)
}

// summaryInterval is the period that one summary line covers.
const summaryInterval = 5 * time.Minute

// summaryCore is a zapcore.Core that passes on the first of a series of warnings, and counts the rest.
type summaryCore struct {
	zapcore.Core
	sum *summary
}

func (s summaryCore) With(fields []zapcore.Field) zapcore.Core {
	return summaryCore{s.Core.With(fields), s.sum}
}

func (s summaryCore) Check(entry zapcore.Entry, checked *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	has := func(words string) bool { return strings.Contains(entry.Message, words) }
	if entry.Level == zapcore.WarnLevel && slices.ContainsFunc(s.sum.words, has) {
		return checked.AddCore(entry, s)
	}
	return s.Core.Check(entry, checked)
}

func (s summaryCore) Write(entry zapcore.Entry, fields []zapcore.Field) error {
	took, _ := Values(fields)["took"].(time.Duration)
	first := s.sum.add(took)
	if first {
		return s.Core.Write(entry, fields)
	}
	return nil
}

// Sync logs what has been counted. etcd calls it when it closes.
func (s summaryCore) Sync() error {
	s.sum.report()
	return nil
}

// summary counts the warnings that contain one of its words. A series ends with an interval that has none.
type summary struct {
	words []string
	log   zerolog.Logger

	mu      sync.Mutex
	timer   *time.Timer // nil between two series
	count   int
	longest time.Duration
}

func (s *summary) add(took time.Duration) (first bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.timer == nil {
		s.timer = time.AfterFunc(summaryInterval, s.report)
		return true
	}
	s.count, s.longest = s.count+1, max(s.longest, took)
	return false
}

func (s *summary) report() {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.count > 0:
		line := s.log.Warn().Int("times", s.count)
		if s.longest > 0 {
			line = line.Stringer("longest", s.longest.Round(time.Millisecond))
		}
		line.Msgf("more of etcd's work took too long in the last %.0f min", summaryInterval.Minutes())
		s.count, s.longest = 0, 0
		s.timer.Reset(summaryInterval)
	case s.timer != nil:
		s.timer.Stop()
		s.timer = nil
	}
}
