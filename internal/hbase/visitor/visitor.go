// Package visitor has the words that tell a visitor, who has no login, that something is hidden and how to see it.
package visitor

const (
	// Advice says how to see what is hidden.
	Advice = "to see everything, run hquorum as root on a server without --admin or --zk, " +
		"or set --admin-show-protected behind a proxy with a login"
	// Hidden completes a sentence such as "the reason is".
	Hidden = "hidden from visitors"
)

// Withhold replaces a text that says what was not checked, and may name something protected. It keeps an empty one.
func Withhold(text string) string {
	if text == "" {
		return ""
	}
	return "some details, which are " + Hidden
}
