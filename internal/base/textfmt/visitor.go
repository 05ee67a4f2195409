// Package visitor has the words that tell a visitor, who has no login, that something is hidden and how to see it.
package textfmt

// HiddenFromVisitors completes a sentence such as "the reason is".
const HiddenFromVisitors = "hidden from visitors"

// VisitorAdvice says how to see what is hidden.
func VisitorAdvice() string {
	return "to see everything, " + FlagOrField(
		"run hquorum as root on a server without --admin or --zk, "+
			"or set --admin-show-protected behind a proxy with a login",
		"serve Lookout.Unrestricted behind a login")
}

// LoginAdvice says how to read the znodes that ACLs hide from this process.
func LoginAdvice() string {
	return "log in as HBase's user, for example with " + FlagOrField("--zk-sasl-keytab", "access.Access")
}

// Withhold replaces a text that says what was not checked, and may name something protected. It keeps an empty one.
func Withhold(text string) string {
	if text == "" {
		return ""
	}
	return "some details, which are " + HiddenFromVisitors
}
