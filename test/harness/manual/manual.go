// Package manual lets a test in test/*/* follow a page of the manual, so that it runs the commands that users paste.
package manual

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/test/harness/peer"
)

// Passage is the part of a section of the manual that has not been followed yet.
type Passage struct {
	t          *testing.T
	name, text string
}

// Read returns the part of a page in docs/ between the text from and the next second-level heading.
func Read(t *testing.T, page, from string) *Passage {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", "..", "docs", page))
	peer.Need(t, err)
	p := &Passage{t, page + ", " + from, string(text)}
	p.SkipPast(from)
	p.text, _, _ = strings.Cut(p.text, "\n## ")
	return p
}

// next advances past the next match of a pattern, and returns the match's last group.
func (p *Passage) next(pattern string) string {
	p.t.Helper()
	at := regexp.MustCompile(pattern).FindStringSubmatchIndex(p.text)
	if at == nil {
		p.t.Fatalf("%s continues with %q; want %s", p.name, p.text, pattern)
	}
	found := p.text[at[len(at)-2]:at[len(at)-1]]
	p.text = p.text[at[1]:]
	return found
}

// SkipPast checks that the passage mentions a step, and advances past it. It is for steps without a command, which the
// caller performs itself.
func (p *Passage) SkipPast(step string) {
	p.t.Helper()
	p.next(strings.ReplaceAll(regexp.QuoteMeta(step), " ", `\s+`))
}

// Block returns the next fenced block that names no language.
func (p *Passage) Block() string { return p.next("(?s)```\n(.*?)```") }

// Code returns the next inline code that begins with prefix.
func (p *Passage) Code(prefix string) string {
	return strings.Join(strings.Fields(p.next("`("+prefix+"[^`]*)`")), " ")
}
