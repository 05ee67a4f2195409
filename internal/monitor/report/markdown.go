package report

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/hquorum/hquorum/api/apitypes"
)

// Markdown returns the report for a ticket.
func (r *Report) Markdown() string {
	var b strings.Builder
	line := func(before, text string) { b.WriteString(before + markdown(text) + "\n") }
	line("## ", r.Overview)
	line("\n", r.Title())
	if bar := r.Bar(); bar != nil {
		b.WriteString("\n```\n")
		for _, m := range bar {
			b.WriteString(m.Sign)
		}
		b.WriteString("\n" + r.Legend() + "\n```\n")
	}
	entry := func(indent string, e apitypes.Entry) {
		line(indent+"- **"+r.Clock(e.Time)+"** ", e.Text)
		for _, detail := range e.Details {
			line(indent+"  - ", detail)
		}
	}
	for _, s := range r.Sections {
		line("\n### ", s.Title)
		for _, paragraph := range s.Paragraphs {
			line("\n", paragraph)
		}
		if len(s.Items) > 0 {
			b.WriteString("\n")
		}
		for _, item := range s.Items {
			entry("", item.Entry)
			for _, e := range item.Entries {
				entry("  ", e)
			}
		}
	}
	if r.Hidden > 0 {
		fmt.Fprintf(&b, "\nEarlier events outside the outages that are not listed: %d.\n", r.Hidden)
	}
	for _, remark := range r.Remarks {
		b.WriteString("\n### " + remark.Title + "\n\n")
		for _, text := range remark.Lines {
			line("- ", text)
		}
	}
	return b.String()
}

// printable replaces what could end a line or move the cursor.
func printable(r rune) rune {
	if unicode.IsPrint(r) {
		return r
	}
	return '·'
}

// markdown escapes a text, so that it is rendered literally. A word that would become a link or an @mention is set as
// code.
func markdown(text string) string {
	text = strings.Map(printable, text)
	if !needsCode(text) {
		return special.Replace(text)
	}
	before, rest, _ := strings.Cut(text, "`hquorum ")
	command, after, closed := strings.Cut(rest, "`")
	if closed && !strings.Contains(after, "`") && strings.HasSuffix(" "+before, " ") {
		// An hquorum command stays a code span.
		return markdown(before) + "`hquorum " + command + "`" + markdown(after)
	}
	words := strings.Split(text, " ")
	for i, word := range words {
		if needsCode(word) {
			words[i] = code(word)
		} else {
			words[i] = special.Replace(word)
		}
	}
	return strings.Join(words, " ")
}

func needsCode(text string) bool {
	return strings.ContainsAny(text, "@`") || strings.Contains(text, "://") || strings.Contains(text, "www.")
}

// code returns a word as a code span, fenced by more backticks than the word has in a row.
func code(word string) string {
	fence := "`"
	for strings.Contains(word, fence) {
		fence += "`"
	}
	if len(fence) > 1 { // the word may begin or end with a backtick
		word = " " + word + " "
	}
	return fence + word + fence
}

// special escapes the characters that have a meaning within a line of Markdown.
var special = strings.NewReplacer(`\`, `\\`, "*", `\*`, "_", `\_`, "[", `\[`, "]", `\]`, "<", `\<`,
	">", `\>`, "|", `\|`, "~", `\~`, "&", `\&`, "#", `\#`, "!", `\!`)
