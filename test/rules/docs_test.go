package rules

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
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
	design, err := filepath.Glob(root + "/docs/design/*.md")
	if err != nil || len(design) < 5 {
		t.Fatalf("found %d design pages, with error %v; want at least 5", len(design), err)
	}
	pages = append(pages, design...)
	pages = append(pages, root+"/README.md", root+"/CONTRIBUTING.md", root+"/SECURITY.md", root+"/CHANGELOG.md")
	code := regexp.MustCompile("`[^`\n]*`")
	link := regexp.MustCompile(`\]\(([^)# ]*)(#[^) ]*)?\)`)
	for _, page := range pages {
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

// mention matches a page of the manual, with an optional anchor, as comments, messages and alerts name it.
// A number after the # is no anchor: package release/api numbers the snippets of a page that way.
var mention = regexp.MustCompile(`\b(docs/[\w/-]+\.md)(?:#([a-zA-Z-][\w-]*))?`)

// TestMentionedPagesExist checks the pages and headings to which code, alerts and manifests send their readers.
func TestMentionedPagesExist(t *testing.T) {
	// Test data is left out, because it includes what earlier releases have written.
	skipped := []string{".git", ".reports", "bin", "node_modules", "testdata"}
	kinds := []string{"", ".go", ".yaml", ".yml", ".json", ".service", ".env", ".html", ".js", ".sh"}
	anchors := 0
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (slices.Contains(skipped, d.Name()) || path == filepath.Join(root, "dist")):
			return filepath.SkipDir
		case !d.Type().IsRegular() || !slices.Contains(kinds, filepath.Ext(path)):
			return nil
		}
		text := read(t, path)
		if !strings.Contains(text, "docs/") || !utf8.ValidString(text) {
			return nil
		}
		for _, found := range mention.FindAllStringSubmatch(text, -1) {
			page, err := os.ReadFile(filepath.Join(root, found[1]))
			if err != nil {
				t.Errorf("%s mentions %s, which does not exist", path, found[1])
			} else if found[2] != "" {
				anchors++
				if !headings(string(page))[found[2]] {
					t.Errorf("%s mentions %s, but that page has no such heading", path, found[0])
				}
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if anchors < 10 {
		t.Errorf("found %d mentions of headings; want at least 10, because each alert has one", anchors)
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
