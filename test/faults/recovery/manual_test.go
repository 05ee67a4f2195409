package recovery

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/test/harness/peer"
)

// passage is the part of a section of the manual that has not been followed yet.
type passage struct {
	t          *testing.T
	name, text string
}

// read returns a page from a text on, up to the next heading.
func read(t *testing.T, page, from string) *passage {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", "..", "docs", page))
	peer.Need(t, err)
	p := &passage{t, page + ", " + from, string(text)}
	p.says(from)
	p.text, _, _ = strings.Cut(p.text, "\n## ")
	return p
}

// next reads on to the end of a pattern, and returns its last group.
func (p *passage) next(pattern string) string {
	p.t.Helper()
	at := regexp.MustCompile(pattern).FindStringSubmatchIndex(p.text)
	if at == nil {
		p.t.Fatalf("%s continues with %q; want %s", p.name, p.text, pattern)
	}
	found := p.text[at[len(at)-2]:at[len(at)-1]]
	p.text = p.text[at[1]:]
	return found
}

// says reads on to a step that has no command, and that the caller takes.
func (p *passage) says(step string) {
	p.t.Helper()
	p.next(strings.ReplaceAll(regexp.QuoteMeta(step), " ", `\s+`))
}

func (p *passage) block() string { return p.next("(?s)```\n(.*?)```") }

// code returns the next inline code that begins with prefix.
func (p *passage) code(prefix string) string {
	return strings.Join(strings.Fields(p.next("`("+prefix+"[^`]*)`")), " ")
}
