package cli

import (
	"io"
	"regexp"
	"strings"

	"github.com/jedib0t/go-pretty/v6/text"
	"golang.org/x/term"
)

// This file breaks text into lines that fit a terminal.

// terminalWidth returns the number of columns of the terminal that w writes to, or 0 if it writes to none.
func terminalWidth(w io.Writer) int {
	f, isFile := w.(interface{ Fd() uintptr })
	if !isFile {
		return 0
	}
	columns, _, _ := term.GetSize(int(f.Fd())) // 0 for a file or a pipe
	return max(columns, 0)
}

// widthOf returns how many columns a text takes on a terminal.
func widthOf(s string) int { return text.StringWidthWithoutEscSequences(s) }

// wordOrCommand matches what wrap never breaks: a word, or a command between backticks, which the user may want to
// copy.
var wordOrCommand = regexp.MustCompile("`[^`]+`\\S*|\\S+")

// wrap breaks a text between words into lines of at most width columns. A longer word gets a line of its own.
func wrap(s string, width int) (lines []string) {
	used := 0
	for _, word := range wordOrCommand.FindAllString(s, -1) {
		if used += 1 + widthOf(word); len(lines) > 0 && used <= width {
			lines[len(lines)-1] += " " + word
		} else {
			lines, used = append(lines, word), widthOf(word)
		}
	}
	return lines
}

// leadingColumns matches all columns of a line but the last, or else its indentation.
var leadingColumns = regexp.MustCompile(`^(.*  )?`)

// fitLine breaks a line that is wider than width. The last column of the line wraps within itself if it has enough
// room, and otherwise moves below the others.
func fitLine(line string, width int) []string {
	if widthOf(line) <= width {
		return []string{line}
	}
	head := leadingColumns.FindString(line)
	rest, indent := line[len(head):], widthOf(head)
	var lines []string
	if indent > width/2 {
		if head = strings.TrimRight(head, " "); head != "" {
			lines = fitLine(head, width)
		}
		head = strings.Repeat(" ", min(len(line)-len(strings.TrimLeft(line, " "))+4, width/2))
		indent = len(head)
	}
	for _, words := range wrap(rest, width-indent) {
		parts := []string{words}
		if !strings.Contains(words, "`") {
			parts = strings.Split(text.WrapHard(words, width-indent), "\n") // a long path
		}
		for _, part := range parts {
			lines, head = append(lines, head+part), strings.Repeat(" ", indent)
		}
	}
	return lines
}

// fitHelp breaks a help text, which is written for helpWidth, into lines of a smaller width. It never breaks the
// command of an example.
func fitHelp(help string, width int) string {
	var joined []string
	previous := ""
	for line := range strings.SplitSeq(help, "\n") {
		words := strings.TrimLeft(line, " ")
		indent := len(line) - len(words)
		firstWord, _, _ := strings.Cut(words, " ")
		continues := words != "" && indent == len(leadingColumns.FindString(previous)) &&
			indent != len(exampleIndent) && len(previous)+len(" "+firstWord) > helpWidth-minHelpSlack
		if previous = line; continues {
			joined[len(joined)-1] += " " + words
		} else {
			joined = append(joined, line)
		}
	}
	var lines []string
	examples := false
	for _, line := range joined {
		examples = line == examplesHeading || examples && line != ""
		switch command, comment, commented := strings.Cut(line, "  # "); {
		case !examples || widthOf(line) <= width:
			lines = append(lines, fitLine(line, width)...)
		case commented:
			lines = append(lines, exampleIndent+"# "+comment, strings.TrimRight(command, " "))
		default:
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "\n")
}

const (
	// examplesHeading and exampleIndent are those of cobra's template, and of our examples.
	examplesHeading, exampleIndent = "Examples:", "  "
	// minHelpSlack is how much shorter than helpWidth a line may be although its sentence goes on.
	minHelpSlack = 8
)
