// Package reference helps tests keep the reference pages of the manual up to date with the code.
//
// A generated part of a page stands between two comments. The first has the name of the part, and the command that
// writes it:
//
//	<!-- Generated rules: go test ./internal/cli -run Manual -update -->
//	<!-- End of rules -->
package reference

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"
)

// Check fails unless the named part of a page has the wanted text. With update, it writes that text instead.
func Check(t *testing.T, page, part, want string, update bool) {
	t.Helper()
	text := read(t, page)
	at := regexp.MustCompile(`<!-- Generated ` + part + `: (.*) -->\n((?s).*)<!-- End of ` + part + ` -->`).
		FindStringSubmatchIndex(text)
	if at == nil {
		t.Fatalf("%s has no generated part called %s", page, part)
	}
	want = "\n" + strings.Trim(want, "\n") + "\n\n"
	switch {
	case text[at[4]:at[5]] == want:
	case !update:
		t.Errorf("got outdated %s in %s; want what %s writes", part, page, text[at[2]:at[3]])
	default:
		if err := os.WriteFile(page, []byte(text[:at[4]]+want+text[at[5]:]), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// Mentions fails unless a page has each of the names as code. It is for lists that are written by hand.
func Mentions(t *testing.T, page string, names ...string) {
	t.Helper()
	text := read(t, page)
	for _, name := range names {
		if !strings.Contains(text, "`"+name+"`") {
			t.Errorf("%s does not mention `%s`; want you to add it", page, name)
		}
	}
}

func read(t *testing.T, page string) string {
	t.Helper()
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// width is the longest line of a page.
const width = 100

// unbroken matches a word, or a piece of code that is short enough to stay on one line.
var unbroken = regexp.MustCompile("(?:`[^`]{1,80}`|\\S)+")

// Wrap breaks text into lines. The first line begins with prefix, and the others are indented as far.
func Wrap(prefix, text string) string {
	var lines strings.Builder
	line := prefix
	for i, word := range unbroken.FindAllString(strings.Join(strings.Fields(text), " "), -1) {
		switch {
		case i == 0:
			line += word
		case utf8.RuneCountInString(line+" "+word) <= width:
			line += " " + word
		default:
			lines.WriteString(line + "\n")
			line = strings.Repeat(" ", len(prefix)) + word
		}
	}
	return lines.String() + line + "\n"
}

// Item returns text as an item of a list.
func Item(text string) string { return Wrap("- ", text) }

// Anchor returns the target of a link to a heading of the same page.
func Anchor(heading string) string {
	return "#" + strings.NewReplacer(" ", "-", ",", "", "'", "").Replace(strings.ToLower(heading))
}

// Link returns a link to a heading of the same page.
func Link(heading string) string { return "[" + heading + "](" + Anchor(heading) + ")" }

// special matches code, and the plain text that needs markup: flags, variables, and characters of Markdown.
var special = regexp.MustCompile("`[^`]*`" + `|\B--\w[\w-]*(=\w+| /[\w/-]+)?|\b[A-Z][A-Z0-9]+_[A-Z0-9_]+\b|[*<\\]|\b_`)

// Markdown converts the plain text of a help or a message.
func Markdown(text string) string {
	return special.ReplaceAllStringFunc(text, func(s string) string {
		switch {
		case s[0] == '`':
			return s
		case len(s) == 1:
			return `\` + s
		}
		return "`" + s + "`"
	})
}

// ordinary matches a text that begins with an ordinary word, and not with a name such as hquorum or host:port.
var ordinary = regexp.MustCompile(`^[a-z][a-z-]*[ ,;]`)

// Sentence is like Markdown, and adds a capital letter and a full stop.
func Sentence(text string) string {
	if ordinary.MatchString(text) && !strings.HasPrefix(text, "hquorum") && !strings.HasPrefix(text, "etcd") {
		text = strings.ToUpper(text[:1]) + text[1:]
	}
	return Markdown(strings.TrimSuffix(text, ".")) + "."
}
