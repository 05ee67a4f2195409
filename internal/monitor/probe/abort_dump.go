package probe

import (
	"bufio"
	"cmp"
	"errors"
	"io"
	"regexp"
	"strings"
	"unicode"
)

const (
	// maxDumpBytes bounds what is read of a page. The page is not held in memory.
	maxDumpBytes = 32 << 20
	// maxLineBytes is how much of a line is looked at.
	maxLineBytes = 4096
	// maxListBytes is the length from which the list may have lost reports. By default, the master keeps 1 MiB of them.
	maxListBytes = 768 << 10
	// maxTextRunes bounds the reason, and the cause.
	maxTextRunes = 200
)

var errNoList = errors.New("the page has no list of aborts")

// reports is the master's list of aborts.
type reports struct {
	// reasons are by the server's full name.
	reasons map[string]string
	// complete means that a server without a reason has not reported to this master.
	complete bool
}

// heading matches the first line of a report.
var heading = regexp.MustCompile(`^\S+ (?:Region server )?(\S+) reported a fatal error:$`)

// readDump reads the page up to the end of the list, and returns the reports of the wanted servers. If a server has
// reported more than once, the first report counts: the others are its consequences.
func readDump(page io.Reader, wanted map[string]bool) (reports, error) {
	in := lines{r: bufio.NewReaderSize(io.LimitReader(page, maxDumpBytes), maxLineBytes)}
	for in.section() != "Recent regionserver aborts:" {
		if !in.next() {
			return reports{}, errors.Join(errNoList, in.err)
		}
	}
	found, start := reports{reasons: map[string]string{}}, in.read
	var server, reason string // of the report that is being read, if it is wanted
	for in.next() {
		if in.section() == "Logs" {
			found.complete = in.read-start < maxListBytes
			break
		}
		if m := heading.FindStringSubmatch(in.previous); m != nil {
			server = ""
			if _, seen := found.reasons[m[1]]; wanted[m[1]] && !seen {
				server, reason = m[1], reasonOf(in.line)
				found.reasons[server] = reason
			}
			continue
		}
		// The innermost cause comes last. The outer ones say little, such as "cannot get log writer".
		cause, nested := strings.CutPrefix(in.line, "Caused by: ")
		if server != "" && (nested || in.previous == "Cause:") {
			if cause = tidy(cause); !strings.Contains(reason, cause) {
				found.reasons[server] = strings.TrimPrefix(reason+"; "+cause, "; ")
			}
		}
	}
	return found, nil
}

// lines reads a text line by line, and cuts long lines short.
type lines struct {
	r              *bufio.Reader
	previous, line string
	read           int // bytes
	err            error
}

func (l *lines) next() bool {
	l.previous, l.line = l.line, ""
	for more := true; more && l.err == nil; {
		var part []byte
		part, more, l.err = l.r.ReadLine()
		l.line, l.read = cmp.Or(l.line, string(part)), l.read+len(part)+1
	}
	return l.err == nil
}

// section returns the title that the current line underlines, or "".
func (l *lines) section() string {
	if strings.HasPrefix(l.line, "=====") {
		return l.previous
	}
	return ""
}

var (
	banner      = regexp.MustCompile(`^[* ]*ABORTING region server \S+:|\*+$`)
	javaPackage = regexp.MustCompile(`\b(?:[a-z][a-z0-9]*\.){2,}([A-Z][\w$]*(?:Exception|Error))\b`)
	// wrapper matches the exceptions that say nothing themselves.
	wrapper = regexp.MustCompile(`^(?:(?:IOException|ExecutionException|RemoteException(?:\(IOException\))?): )+`)
	// walPath matches the path of a WAL, which spells out the server's name twice.
	walPath = regexp.MustCompile(`(/WALs/)\S+`)
)

func reasonOf(line string) string { return tidy(banner.ReplaceAllString(line, "")) }

// tidy makes a line from HBase short and printable. It replaces backticks, which mark commands in hquorum's own advice.
func tidy(text string) string {
	text = strings.Map(func(r rune) rune {
		switch {
		case r == '`':
			return '\''
		case !unicode.IsPrint(r):
			return ' '
		}
		return r
	}, text)
	text = javaPackage.ReplaceAllString(strings.Join(strings.Fields(text), " "), "$1")
	text = walPath.ReplaceAllString(wrapper.ReplaceAllString(text, ""), "${1}…")
	if letters := []rune(text); len(letters) > maxTextRunes {
		return string(letters[:maxTextRunes]) + "…"
	}
	return strings.TrimSuffix(text, ".")
}
