package cli

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/config"
)

// TestLogTimes checks that timestamps have milliseconds, and that durations have a unit in the text format.
func TestLogTimes(t *testing.T) {
	for format, want := range map[string][]string{"text": {":00.123", "silence=4.5s"}, "json": {`:00.123`, `"silence":4500`}} {
		var text strings.Builder
		synctest.Test(t, func(*testing.T) {
			time.Sleep(123 * time.Millisecond)
			log := newLog(&text, config.Options{LogLevel: "info", LogFormat: format})
			log.Info().Dur("silence", 4500*time.Millisecond).Msg("x")
		})
		for _, w := range want {
			if !strings.Contains(text.String(), w) {
				t.Errorf("%s: %q is missing in %s", format, w, &text)
			}
		}
	}
}
