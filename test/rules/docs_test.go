package rules

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"
)

// TestDocsHaveShortLinesAndValidLinks checks that the manual's lines fit on a screen, and that its links resolve.
func TestDocsHaveShortLinesAndValidLinks(t *testing.T) {
	pages, err := filepath.Glob(root + "/docs/*.md")
	if err != nil || len(pages) < 10 {
		t.Fatalf("%d pages, %v", len(pages), err)
	}
	decisions, err := filepath.Glob(root + "/docs/adr/*.md")
	if err != nil {
		t.Fatal(err)
	}
	code := regexp.MustCompile("`[^`\n]*`")
	link := regexp.MustCompile(`\]\(([^)# ]*)(#[^) ]*)?\)`)
	for _, page := range append(append(pages, decisions...), root+"/README.md", root+"/CONTRIBUTING.md", root+"/SECURITY.md", root+"/CHANGELOG.md") {
		text := read(t, page)
		printed := false // the tables that commands print cannot be wrapped
		for n, line := range strings.Split(text, "\n") {
			printed = strings.HasPrefix(line, "```console") || printed && line != "```"
			if length := utf8.RuneCountInString(line); length > 100 && !printed {
				t.Errorf("%s:%d has %d characters, more than 100", page, n+1, length)
			}
		}
		for _, to := range link.FindAllStringSubmatch(code.ReplaceAllString(text, ""), -1) {
			if strings.Contains(to[1], ":") {
				continue // an external link
			}
			target := page
			if to[1] != "" {
				target = filepath.Join(filepath.Dir(page), to[1])
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s links to %s, which does not exist", page, to[1])
			} else if to[2] != "" && !headings(read(t, target))[to[2][1:]] {
				t.Errorf("%s links to %s%s, which has no such heading", page, to[1], to[2])
			}
		}
	}
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// headings returns the anchors that GitHub gives the headings of a page.
func headings(text string) map[string]bool {
	anchors := map[string]bool{}
	dropped := regexp.MustCompile(`[^\p{L}\p{N} _-]`)
	for line := range strings.Lines(text) {
		if title := strings.TrimLeft(line, "#"); title != line && strings.HasPrefix(title, " ") {
			anchors[strings.ReplaceAll(dropped.ReplaceAllString(strings.ToLower(strings.TrimSpace(title)), ""), " ", "-")] = true
		}
	}
	return anchors
}
