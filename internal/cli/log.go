package cli

import (
	"bytes"
	"io"
	stdlog "log"
	"os"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"
	"github.com/spf13/cobra"
	"google.golang.org/grpc/grpclog"

	"github.com/hquorum/hquorum/internal/config"
)

// newLog returns a log that writes to out, which is stderr or leads there.
func newLog(out io.Writer, o config.Options) zerolog.Logger {
	level, _ := zerolog.ParseLevel(o.LogLevel) // Check has validated it
	const times = "2006-01-02T15:04:05.000Z07:00"
	zerolog.TimeFieldFormat = times
	zerolog.DurationFieldFormat = zerolog.DurationFormatFloat // in milliseconds
	if o.LogFormat != "json" {
		zerolog.DurationFieldFormat = zerolog.DurationFormatString
		out = zerolog.ConsoleWriter{Out: out, TimeFormat: times, NoColor: !Colours(os.Stderr, os.LookupEnv)}
	}
	return zerolog.New(out).Level(level).With().Timestamp().Logger()
}

// startLog returns the log of a command that serves, for which nobody ever waits. It takes over stderr for the rest of
// the process: the libraries' logs and the command's final error go the same way. Call flush before the process ends.
func startLog(cmd *cobra.Command, o config.Options) (log zerolog.Logger, flush func()) {
	var notice bytes.Buffer
	notices := newLog(&notice, o)
	out := newLogBuffer(os.Stderr, func(lost int64) []byte {
		notice.Reset()
		notices.WithLevel(max(notices.GetLevel(), zerolog.WarnLevel)).Int64("lines", lost).
			Msg("lines are missing here, because the log could not be written")
		return notice.Bytes()
	})
	stdlog.SetOutput(out)
	grpclog.SetLoggerV2(grpcLog(out))
	cmd.Root().SetErr(flushed{out})
	_ = prometheus.Register(prometheus.NewCounterFunc(prometheus.CounterOpts{ // a process has only one such log
		Name: "hquorum_log_lines_lost_total", Help: "Lines that were dropped because the log could not be written.",
	}, func() float64 { return float64(out.Lost()) }))
	return newLog(out, o), out.Flush
}

// grpcLog returns a logger like gRPC's own, which writes to out instead of stderr.
func grpcLog(out io.Writer) grpclog.LoggerV2 {
	switch strings.ToLower(os.Getenv("GRPC_GO_LOG_SEVERITY_LEVEL")) {
	case "info":
		return grpclog.NewLoggerV2(out, io.Discard, io.Discard)
	case "warning":
		return grpclog.NewLoggerV2(io.Discard, out, io.Discard)
	}
	return grpclog.NewLoggerV2(io.Discard, io.Discard, out)
}

// flushed waits until each line is written, but only while the output works. It suits a process's last words.
type flushed struct{ out *logBuffer }

// unblocked returns a writer that gives up waiting for out when that hangs, and ignores its errors.
func unblocked(out io.Writer) io.Writer {
	return flushed{newLogBuffer(out, func(int64) []byte { return nil })}
}

// Write implements io.Writer.
func (f flushed) Write(line []byte) (int, error) {
	defer f.out.Flush()
	return f.out.Write(line)
}
