// Package silence reads the entries of the option --silence: RULE, or RULE=NAME for one server, table or other subject.
//
// All functions are pure.
package silence

import (
	"slices"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// Usage is the option's help.
const Usage = "checks whose findings do not count: RULE, RULE=HOST, RULE=HOST:PORT or RULE=TABLE, such as P3,R13=rs7"

// Names are what one rule is silenced for. An empty name stands for everything.
type Names []string

// Of returns the names for which entries silence the rule with an ID and a name.
func Of(entries []string, id, name string) (all Names) {
	for _, entry := range entries {
		rule, subject, _ := strings.Cut(entry, "=")
		if strings.EqualFold(rule, id) || rule == name {
			all = append(all, subject)
		}
	}
	return all
}

// Has reports whether a subject is silenced. A server goes by its host, or by its host and port.
func (n Names) Has(subject string) bool {
	return slices.ContainsFunc(n, func(name string) bool {
		if name == "" || strings.TrimPrefix(name, "default:") == subject {
			return true
		}
		server, err := payload.ParseServerName(subject)
		return err == nil && (strings.EqualFold(name, server.Host) || strings.EqualFold(name, server.Address()))
	})
}
