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

// count gives "1 table" or "3 tables".
func count(n int, one, many string) string { return textfmt.Count(n, one, many) }

// some lists the first three items, and counts the rest.
func some(items []string) string {
	const most = 3
	if len(items) <= most {
		return strings.Join(items, ", ")
	}
	return strings.Join(items[:most], ", ") + " and " + textfmt.Number(len(items)-most) + " more"
}

// short returns host:port for the name of a server. Only where two processes have to be told apart does the start
// code help.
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

// departureVerb says how one or more servers left.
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

// endsAfter completes the advice of a rule about an event, which nobody can undo.
func endsAfter(d time.Duration) string {
	return " The problem clears " + textfmt.Duration(d) + " after it last occurred."
}

// few bounds a list of paths.
func few(paths []string) []string { return paths[:min(len(paths), 20)] }

// ongoing says for how long something has lasted that goes on. It counts minutes as soon as it can: whoever watches is
// told of each change.
func ongoing(d time.Duration) string {
	if d > 2*time.Minute {
		d = d.Truncate(time.Minute)
	}
	return textfmt.Duration(d)
}

// millis gives a duration of that many milliseconds.
func millis(n int64) time.Duration { return time.Duration(n) * time.Millisecond }

// later gives the later of two times.
func later(a, b time.Time) time.Time {
	if a.Before(b) {
		return b
	}
	return a
}

// figures fills thresholds into a rule's text. A float is a share, and appears as a percentage.
func figures(text string, values ...any) string {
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
