package doctor

import (
	"fmt"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file has the helpers that format the texts of findings.

// count returns "1 table" or "3 tables".
func count(n int, one, many string) string { return textfmt.Count(n, one, many) }

// listSome lists the first three items, and counts the rest.
func listSome(items []string) string {
	const most = 3
	if len(items) <= most {
		return strings.Join(items, ", ")
	}
	return strings.Join(items[:most], ", ") + " and " + textfmt.Number(len(items)-most) + " more"
}

// short returns host:port for the name of a server. The start code is useful only to distinguish two processes at one
// address.
func short(name string) string {
	if s, err := payload.ParseServerName(name); err == nil {
		return s.Address()
	}
	return name
}

// clip shortens a summary to what a headline has room for.
func clip(text string) string {
	const most = 160
	if letters := []rune(text); len(letters) > most {
		return string(letters[:most]) + "…"
	}
	return text
}

// departed returns a sentence such as "m1:16000 exited.", or "" if the server is not known.
func departed(d *hbasemodel.Leaver) string {
	if d.Server.Host == "" || d.Left.IsZero() {
		return ""
	}
	return " " + d.Server.Address() + " " + departureVerb(d) + "."
}

// departureVerb describes how one or more servers left.
func departureVerb(d *hbasemodel.Leaver) string {
	switch {
	case d.Crashed, d.Exit != "", !d.Failed():
		return d.Words()
	case serverstate.Restored(d):
		return d.Explanation
	case d.Paused:
		return "timed out in a pause"
	case d.Cause == hbasemodel.CauseExpired, d.Cause == hbasemodel.CauseShimDied:
		return "timed out"
	}
	return "left"
}

// endsAfter returns the last sentence of the advice for a rule about a past event, whose finding clears only with time.
func endsAfter(d time.Duration) string {
	return " The problem clears " + textfmt.Duration(d) + " after it last occurred."
}

// capPaths returns at most the first 20 paths.
func capPaths(paths []string) []string { return paths[:min(len(paths), 20)] }

// ongoing formats how long a condition has lasted so far. It shows whole seconds, and above two minutes whole minutes,
// because each change of a message notifies all subscribers.
func ongoing(d time.Duration) string {
	switch {
	case d > 2*time.Minute:
		d = d.Truncate(time.Minute)
	case d > time.Second:
		d = d.Truncate(time.Second)
	}
	return textfmt.Duration(d)
}

// millis converts milliseconds to a duration.
func millis(n int64) time.Duration { return time.Duration(n) * time.Millisecond }

// later returns the later of two times.
func later(a, b time.Time) time.Time {
	if a.Before(b) {
		return b
	}
	return a
}

// fillIn formats thresholds into a rule's text. A float is a share, and appears as a percentage.
func fillIn(text string, values ...any) string {
	for i, value := range values {
		switch v := value.(type) {
		case time.Duration:
			values[i] = textfmt.Duration(v)
		case float64:
			values[i] = fmt.Sprintf("%.0f%%", 100*v)
		case int:
			values[i] = textfmt.Number(v)
		}
	}
	return fmt.Sprintf(text, values...)
}
