package zkcli

import (
	"bufio"
	"fmt"
	"io"
	"strings"
	"sync"
	"unicode"

	"github.com/hquorum/hquorum/shim/znode"
)

// escapeControls shows as \uXXXX what would move a terminal's cursor, change its colours or
// hide text: a server may answer anything. Ends of lines and tabs stay. JSON means the
// same as before.
func escapeControls(text string) string {
	if strings.IndexFunc(text, func(r rune) bool { return moves(r) || r == '\r' || r == unicode.ReplacementChar }) < 0 {
		return text
	}
	var b strings.Builder
	for i, r := range text {
		switch {
		case r == '\r' && strings.HasPrefix(text[i+1:], "\n"):
			b.WriteRune(r)
		case r == '\r' || moves(r) && r <= 0xffff:
			fmt.Fprintf(&b, "\\u%04x", r)
		case moves(r):
			b.WriteRune(unicode.ReplacementChar) // no name of a znode has it
		default:
			b.WriteRune(r) // a byte that is no UTF-8 comes as U+FFFD
		}
	}
	return b.String()
}

func moves(r rune) bool { return !unicode.IsPrint(r) && !strings.ContainsRune("\n\t\r", r) }

// named is a name or a path of a server's, which begins no line.
func named[T string | znode.Path](name T) string {
	return strings.NewReplacer("\n", `\u000a`, "\r", `\u000d`, "\t", `\u0009`).Replace(escapeControls(string(name)))
}

func listed[T string | znode.Path](names []T) string {
	text := make([]string, len(names))
	for i, name := range names {
		text[i] = named(name)
	}
	return strings.Join(text, ", ")
}

// longest is how much of an error is told, in bytes: it may repeat a whole line.
const longest = 4096

// printable makes an error one that may be printed.
func printable(err error) error {
	if err == nil {
		return nil
	}
	text := err.Error()
	if len(text) > longest {
		text = strings.ToValidUTF8(text[:longest], "") + "…"
	}
	if text = escapeControls(text); text == err.Error() {
		return err
	}
	return &rewordedError{text, err}
}

// output is what commands and events write to, whole lines at a time.
type output struct {
	mu sync.Mutex
	w  *bufio.Writer
}

func newOutput(w io.Writer) *output { return &output{w: bufio.NewWriter(w)} }

// Write implements io.Writer. It is flushed at the end of a command.
func (o *output) Write(b []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.w.Write(b)
}

func (o *output) flush() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.w.Flush()
}

// event writes at once what nobody has asked for.
func (o *output) event(text string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	_, _ = o.w.WriteString(escapeControls(text)) // the next command's flush says
	_ = o.w.Flush()
}
