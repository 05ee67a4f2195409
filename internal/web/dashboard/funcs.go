package dashboard

import (
	"fmt"
	"html/template"
	"net"
	"reflect"
	"regexp"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/monitor/report"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file holds the functions that the templates call to format values.

// templateFuncs are the functions of the templates.
var templateFuncs = template.FuncMap{
	"asset":    asset,
	"time":     timeTag,
	"prose":    prose,
	"message":  report.Message,
	"sign":     sign,
	"cause":    causeOf,
	"endOf":    serverstate.DepartureOfTerm,
	"leaver":   departedServerOf,
	"when":     whenLost,
	"fault":    describeFault,
	"number":   textfmt.Number,
	"times":    textfmt.Times,
	"minus":    func(a, b int64) int64 { return a - b },
	"capital":  textfmt.Capitalize,
	"short":    short,
	"visible":  visible,
	"count":    count,
	"many":     textfmt.Count,
	"bytes":    func(n int64) string { return humanize.IBytes(uint64(n)) },
	"ms":       func(ms int64) string { return textfmt.Duration(time.Duration(ms) * time.Millisecond) },
	"text":     text,
	"hex":      func(n int64) string { return fmt.Sprintf("0x%x", n) },
	"join":     func(parts []string) string { return strings.Join(parts, ", ") },
	"bytes64":  func(n int) string { return humanize.IBytes(uint64(n)) },
	"latest":   latest,
	"details":  details,
	"meter":    meter,
	"roleName": func(r hbasemodel.Role) string { return strings.ReplaceAll(string(r), "-", " ") },
	"rate":     textfmt.Rate,
	"size":     textfmt.RegionSize,

	"changed":     func(k hbasemodel.ChangeKind) string { return changeWords[k] },
	"permissions": permissions,

	"dump":   dump,
	"binary": binary,
	"first": func(n int, rows any) any {
		return reflect.ValueOf(rows).Slice(0, min(n, reflect.ValueOf(rows).Len())).Interface()
	},
	"more": func(n int, rows any) int { return max(0, reflect.ValueOf(rows).Len()-n) },
}

// timeTag returns a time element that the browser keeps up to date. how selects its format: "at" is a clock time,
// "minute" omits its seconds, "moment" adds the day and the zone, "ago" gives "3 min ago", "for" is the time elapsed,
// and "clock" is the same to the second. Without JavaScript, all of them show the time in UTC. The HTML consists of a
// formatted time and one of those words, so there is nothing to escape.
func timeTag(how string, t time.Time) template.HTML {
	if t.IsZero() {
		return `<span class="dim" title="not known">–</span>`
	}
	t = t.UTC()
	return template.HTML(fmt.Sprintf(`<time datetime="%s" data-as="%s">%s</time>`,
		t.Format("2006-01-02T15:04:05.000Z"), how, t.Format("2006-01-02 15:04:05 UTC")))
}

// sign returns the shape that goes with a class such as "critical", so that colour never carries a meaning alone.
func sign(class any) template.HTML {
	return template.HTML(`<span class="sign ` + template.HTMLEscapeString(text(class)) + `" aria-hidden="true"></span>`)
}

// meter returns a bar for a number, which a cell beside it has in digits. Both arguments must be numbers.
func meter(value, most any) template.HTML {
	return template.HTML(fmt.Sprintf(`<meter aria-hidden="true" value="%v" max="%v"></meter>`, value, most))
}

// short returns host:port for the full name of a server, and any other text unchanged.
func short(name string) string {
	if server, err := payload.ParseServerName(name); err == nil {
		return server.Address()
	}
	return name
}

// hiddenSpaces matches the spaces that a browser would drop.
var hiddenSpaces = regexp.MustCompile(`^ +| +$|  +`)

// visible returns a name with a symbol for each space that could not be seen.
func visible(name string) string {
	return hiddenSpaces.ReplaceAllStringFunc(name, func(s string) string { return strings.Repeat("␣", len(s)) })
}

// quoted matches a command or an option between backticks.
var quoted = regexp.MustCompile("`([^`]+)`")

// prose converts a sentence to HTML, and sets the text between backticks as code.
func prose(text string) template.HTML {
	return template.HTML(quoted.ReplaceAllString(template.HTMLEscapeString(text), "<code>$1</code>"))
}

// whenLost describes when servers left, in the reader's time zone. The text has no user input, so there is nothing to
// escape.
func whenLost(l *apitypes.Loss) template.HTML {
	return template.HTML(incident.When(l, func(t time.Time) string { return string(timeTag("at", t)) }))
}

// count writes a number with commas between thousands.
func count(n any) string {
	s := text(n)
	for i := len(s) - 3; i > 0 && s[i-1] != '-'; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}

// text formats a value as a string.
func text(value any) string {
	if s, ok := value.(string); ok {
		return s
	}
	return fmt.Sprint(value)
}

// toDial returns a server's address for a client's configuration, where a wildcard such as [::] would be wrong.
func toDial(address string) string {
	if host, port, _ := net.SplitHostPort(address); net.ParseIP(host).IsUnspecified() {
		return "HOST:" + port
	}
	return address
}

// cause is a label for why a server left, or for the state of some regions.
type cause struct {
	Words string
	// Class is the CSS class, which selects the colour and the sign.
	Class string
}

func causeOf(l *hbasemodel.Leaver) cause {
	class := "warning"
	switch {
	case l.Exit == hbasemodel.ExitStopped:
		class = "info"
	case l.Exit == hbasemodel.ExitAborted, l.Cause == hbasemodel.CauseExpired && serverstate.Unplanned(l):
		class = "critical"
	case l.Cause == hbasemodel.CauseUnknown:
		class = "unknown"
	}
	return cause{l.Words(), class}
}

// departedServerOf converts the departure of a region's server to a hbasemodel.Leaver.
func departedServerOf(l *apitypes.Left) *hbasemodel.Leaver {
	return serverstate.DepartureOfEvent(hbasemodel.Event{Cause: l.Cause, Crashed: l.Crashed, Exit: l.Exit})
}

// Rest returns an explanation without a repetition of the Words.
func (c cause) Rest(explanation string) string { return strings.TrimPrefix(explanation, c.Words+": ") }
