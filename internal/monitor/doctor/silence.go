package doctor

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// This file parses the entries of the option --silence: RULE, or RULE=NAME for one server, table or other subject. All
// its functions are pure.

// SilenceUsage is the option's help.
const SilenceUsage = "rules of the doctor whose findings do not count: " +
	"RULE, RULE=HOST, RULE=HOST:PORT or RULE=TABLE, such as P3,R13=rs7"

// SilencedNames are the subjects for which one rule is silenced. An empty name stands for all subjects.
type SilencedNames []string

// SilenceEntries returns the entries of a list that was split at commas. It rejoins the full name of a server, which
// has commas too. That is unambiguous, because no rule begins with a digit.
func SilenceEntries(items []string) (all []string) {
	for _, item := range items {
		item = strings.TrimSpace(item)
		if last := len(all) - 1; last >= 0 && strings.Contains(all[last], "=") && startsWithDigit(item) {
			all[last] += "," + item
		} else {
			all = append(all, item)
		}
	}
	return all
}

func startsWithDigit(text string) bool { return text != "" && '0' <= text[0] && text[0] <= '9' }

// SilencedBy returns the subjects for which a list silences the rule with the given ID and name.
func SilencedBy(items []string, id, name string) (all SilencedNames) {
	for _, entry := range SilenceEntries(items) {
		rule, subject, _ := strings.Cut(entry, "=")
		rule = strings.TrimSpace(rule)
		if strings.EqualFold(rule, id) || strings.EqualFold(rule, name) {
			all = append(all, strings.TrimSpace(subject))
		}
	}
	return all
}

// Has reports whether a subject is silenced.
func (n SilencedNames) Has(subject string) bool {
	return slices.ContainsFunc(n, func(name string) bool { return SilenceMatches(name, subject) })
}

// SilenceMatches reports whether a name matches a subject. A server is also matched by its host name, or by the first
// label of that name, with or without its port.
func SilenceMatches(name, subject string) bool {
	if name == "" || strings.TrimPrefix(name, "default:") == subject {
		return true
	}
	server, err := payload.ParseServerName(subject)
	if err != nil {
		return false
	}
	short := server
	if _, err := netip.ParseAddr(server.Host); err != nil {
		short.Host, _, _ = strings.Cut(server.Host, ".")
	}
	same := func(form string) bool { return strings.EqualFold(name, form) }
	return slices.ContainsFunc([]string{server.Host, server.Address(), short.Host, short.Address()}, same)
}

// secondRule matches the ID of a rule after a blank.
var secondRule = regexp.MustCompile(`\s[A-Z]\d+(\s|=|$)`)

// SilenceWarnings names the entries that are valid, but probably match nothing.
func SilenceWarnings(items []string) (all []string) {
	for _, entry := range SilenceEntries(items) {
		switch {
		case strings.ContainsAny(entry, "*?"):
			all = append(all, fmt.Sprintf("silence: %q is not read as a pattern: list each name", entry))
		case secondRule.MatchString(entry):
			all = append(all, fmt.Sprintf("silence: %q is read as one entry: separate entries with commas", entry))
		}
	}
	return all
}
