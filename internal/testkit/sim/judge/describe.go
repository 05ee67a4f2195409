package judge

import (
	"fmt"
	"strings"
)

// Describe returns a one-line summary of what a revision changed.
func Describe(c Change) string {
	var b strings.Builder
	fmt.Fprintf(&b, "revision %d:", c.Revision)
	s, err := decodeChange(c)
	for _, e := range c.Events {
		if !strings.HasPrefix(e.Key, "l/") && e.Key != "m/head" {
			fmt.Fprintf(&b, " %s", e.Key)
		}
		if e.Delete {
			b.WriteString(" deleted")
		}
	}
	if err != nil || s.log == nil {
		return b.String()
	}
	for _, t := range s.log.txns {
		fmt.Fprintf(&b, " [%#x", t.zxid)
		if t.session != 0 {
			fmt.Fprintf(&b, " by %#x", t.session)
		}
		if t.refused {
			b.WriteString(" refused")
		}
		for _, x := range t.steps {
			fmt.Fprintf(&b, "; %v", x)
		}
		b.WriteByte(']')
	}
	return b.String()
}
