package zaplog

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

func TestLogFiltersEntriesAndShortensFields(t *testing.T) {
	var out strings.Builder
	log := New(zerolog.New(&out), zapcore.WarnLevel, Filter{Quiet: map[string]bool{"failed to apply request": true}}).
		With(zap.String("member", "one"))
	log.Info("too low")
	log.Warn("failed to apply request")
	log.Warn("closing", zap.Error(context.Canceled))
	log.Warn("slow", zap.Int("took", 7), zap.String("request", strings.Repeat("x", 1<<20)))
	log.Error("bad")
	want := `{"level":"warn","member":"one","request":"` + strings.Repeat("x", maxFieldBytes) +
		`...","took":7,"message":"slow"}
{"level":"error","member":"one","message":"bad"}
`
	if out.String() != want {
		t.Errorf("got the log %s; want %s", out.String(), want)
	}
}

// A member whose certificate is refused retries at once, and never gives up.
func TestRepeatedMessageIsRateLimited(t *testing.T) {
	var out strings.Builder
	log := New(zerolog.New(&out), zapcore.WarnLevel, Filter{})
	for range 1000 {
		log.Warn("rejected connection on peer endpoint")
	}
	if n := strings.Count(out.String(), "\n"); n == 0 || n > 500 {
		t.Errorf("1000 times the same are %d lines", n)
	}
}

func TestSlowWorkIsSummedUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		filter := Filter{Summed: []string{"slow fdatasync", "took too long"}}
		log := New(zerolog.New(zerolog.SyncWriter(&out)), zapcore.WarnLevel, filter)
		expect := func(lines int, part string) {
			t.Helper()
			synctest.Wait()
			if got := out.String(); strings.Count(got, "\n") != lines || !strings.Contains(got, part) {
				t.Errorf("got\n%swant %d lines with %s", got, lines, part)
			}
			out.Reset()
		}
		for n := range 42 {
			log.With(zap.Int("n", n)).Warn("apply took too long", zap.Duration("took", time.Duration(n%9)*time.Second))
		}
		log.Warn("something else")
		expect(2, "apply took too long")
		log.Warn("a read took too long, retrying")
		time.Sleep(2 * summaryInterval)
		expect(1, `"times":42,"longest":"8s"`)
		log.Warn("a new series took too long")
		log.Warn("a new series took too long")
		_ = log.Sync()
		expect(2, `"times":1,`)
	})
}
