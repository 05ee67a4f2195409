package dashboard

import (
	"strings"

	"github.com/hquorum/hquorum/hbasemodel"
)

// cause is how a page shows why a server left.
type cause struct {
	Words string
	// Class chooses the colour and the sign.
	Class string
}

func causeOf(c hbasemodel.Cause, crashed bool, exit hbasemodel.Exit) cause {
	d := hbasemodel.Departure{Cause: c, Crashed: crashed, Exit: exit}
	class := "warning"
	switch {
	case exit == hbasemodel.ExitStopped:
		class = "info"
	case exit == hbasemodel.ExitAborted, c == hbasemodel.CauseExpired:
		class = "critical"
	case c == hbasemodel.CauseUnknown:
		class = "unknown"
	}
	return cause{d.Words(), class}
}

// Rest returns an explanation without a repetition of the Words.
func (c cause) Rest(explanation string) string { return strings.TrimPrefix(explanation, c.Words+": ") }
