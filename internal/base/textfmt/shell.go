// Package shell quotes text for the commands that hquorum prints. The source of truth is POSIX's Shell Command
// Language. It is safe for concurrent use.
package textfmt

import (
	"regexp"
	"strings"
)

var plainPattern = regexp.MustCompile(`^[\w@%+:,./-]+$`)

// ShellQuote returns a word that a shell reads as text.
func ShellQuote(text string) string {
	if plainPattern.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
