package doctor

import (
	"fmt"
	"strings"

	"github.com/hquorum/hquorum/internal/base/textfmt"
)

func unreachableMachines(x *examination) {
	for _, s := range x.Sessions {
		if s.Cluster != x.parent || len(s.Servers) == 0 || s.MachineLost.IsZero() {
			continue
		}
		f := finding{subject: s.Servers[0], since: s.MachineLost, znodes: few(s.Ephemerals)}
		f.summary = fmt.Sprintf("The machine of %s does not answer: no member has reached it for %s",
			short(f.subject), textfmt.Duration(max(x.Asked.Sub(s.MachineLost), 0)))
		if s.Spared != "" {
			f.detail += fmt.Sprintf(" hquorum waits for the session timeout of %s, because %s.",
				textfmt.Duration(millis(s.TimeoutMs)), s.Spared)
		}
		if host, _, named := strings.Cut(f.subject, ","); named && plainHost(host) {
			f.detail += " If the machine is off, run `hquorum expire " + host + "`."
		}
		x.add(f)
	}
}

// plainHost reports whether a host's name can go into a command for a shell. Any client can choose it.
func plainHost(host string) bool {
	return strings.TrimLeft(strings.ToLower(host), "abcdefghijklmnopqrstuvwxyz0123456789.-_:") == ""
}
