package cli

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

func newPage(w io.Writer) *page { return &page{w: w, now: noon, zone: time.UTC} }

func TestAgo(t *testing.T) {
	p := newPage(io.Discard)
	for _, c := range []struct {
		before time.Duration
		want   string
	}{
		{0, "just now"}, {999 * time.Millisecond, "just now"}, {-999 * time.Millisecond, "just now"},
		{1234 * time.Millisecond, "1.2 s ago"}, {3*time.Minute + 12*time.Second, "3 min 12 s ago"},
		{-12 * time.Second, "in 12 s"},
	} {
		if got := p.ago(noon.Add(-c.before)); got != c.want {
			t.Errorf("%v before: %q, want %q", c.before, got, c.want)
		}
	}
	if got := p.ago(time.Time{}); got != "" {
		t.Errorf("an unknown time is %q", got)
	}
	if got := millis(250); got != "250 ms" {
		t.Errorf("250 ms are %q", got)
	}
}

func TestTableAlignsAndLeavesOutWhatIsEmpty(t *testing.T) {
	var out strings.Builder
	p := newPage(&out)
	table := newTable("NAME", "RARE", "N", "LAST")
	table.row("a", "", 1, "x")
	table.row("äöü, long", "", 22)
	table.row("evil\x1b[2J\n", cell{}, 3, cell{"end", red})
	p.print(table, " ")
	want := strings.Join([]string{
		" NAME       N   LAST", " a          1   x", " äöü, long  22", " evil·[2J·  3   end", "",
	}, "\n")
	if got := out.String(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}

	out.Reset()
	p.colour = true
	table = newTable("A", "B")
	table.row(cell{"x", red}, "y")
	p.print(table, "")
	if got, want := out.String(), "\x1b[2mA\x1b[0m  \x1b[2mB\x1b[0m\n\x1b[31mx\x1b[0m  y\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestColoursOnlyOnTerminals(t *testing.T) {
	device, err := os.Open("/dev/ptmx")
	if err != nil || runtime.GOOS != "linux" {
		suite.Lacks(t, "Linux's /dev/ptmx, which is a terminal")
	}
	defer device.Close()
	file, err := os.Create(filepath.Join(t.TempDir(), "file"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	for _, c := range []struct {
		w    io.Writer
		env  map[string]string
		want bool
	}{
		{device, nil, true},
		{device, map[string]string{"NO_COLOR": ""}, true},
		{device, map[string]string{"NO_COLOR": "1"}, false},
		{device, map[string]string{"TERM": "dumb"}, false},
		{file, nil, false},
		{new(bytes.Buffer), nil, false},
	} {
		if got := Colours(c.w, func(name string) (string, bool) { v, ok := c.env[name]; return v, ok }); got != c.want {
			t.Errorf("%T, %v: %v", c.w, c.env, got)
		}
	}
}

func TestFormats(t *testing.T) {
	const answer = `{"b":1,"a":{"id":"0x1a","on":"true","rows":[],"list":[{"x":null},"two\nlines"]},"t":"2026-03-01T12:00:00Z"}`
	for _, c := range []struct {
		f    Format
		want string
	}{
		{asJSON, "{\n  \"b\": 1,\n  \"a\": {\n    \"id\": \"0x1a\",\n    \"on\": \"true\",\n    \"rows\": [],\n    \"list\": [\n      {\n        \"x\": null\n      },\n      \"two\\nlines\"\n    ]\n  },\n  \"t\": \"2026-03-01T12:00:00Z\"\n}\n"},
		{asYAML, "b: 1\na:\n  id: \"0x1a\"\n  on: \"true\"\n  rows: []\n  list:\n    - x: null\n    - |-\n      two\n      lines\nt: \"2026-03-01T12:00:00Z\"\n"},
	} {
		var out bytes.Buffer
		if err := c.f.write(&out, []byte(answer)); err != nil {
			t.Fatal(err)
		}
		if got := out.String(); got != c.want {
			t.Errorf("%s: got\n%s\nwant\n%s", c.f, got, c.want)
		}
	}
	var out bytes.Buffer
	if err := asJSON.line(&out, []byte("{\n \"a\": 1 }")); err != nil || out.String() != "{\"a\":1}\n" {
		t.Errorf("a line: %q, %v", out.String(), err)
	}
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	new(Format).register(flags)
	if err := flags.Set("output", "xml"); err == nil || !strings.Contains(err.Error(), "table, json, yaml") {
		t.Errorf("xml: %v", err)
	}
}

func TestWrapped(t *testing.T) {
	var out strings.Builder
	p := newPage(&out)
	p.wrapped("why: ", strings.Repeat("words and ", 15))
	for line := range strings.Lines(out.String()) {
		if len(line) > maxSentenceWidth+1 {
			t.Errorf("%d wide: %q", len(line), line)
		}
		if !strings.HasPrefix(line, "    why: ") && !strings.HasPrefix(line, "         words") && !strings.HasPrefix(line, "         and") {
			t.Errorf("starts %q", line)
		}
	}
}
