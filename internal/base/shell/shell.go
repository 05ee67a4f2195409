// Package shell quotes text for the commands that hquorum prints. The source of truth is POSIX's Shell Command
// Language. It is safe for concurrent use.
package shell

import (
	"regexp"
	"strings"
)

var plainPattern = regexp.MustCompile(`^[\w@%+:,./-]+$`)

// Quote returns a word that a shell reads as text.
func Quote(text string) string {
	if plainPattern.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
