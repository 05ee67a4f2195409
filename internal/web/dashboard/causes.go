package dashboard

import (
	"strings"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// cause is how a page shows why a server left, or how some regions are.
type cause struct {
	Words string
	// Class chooses the colour and the sign.
	Class string
}

func causeOf(l *hbasemodel.Leaver) cause {
	class := "warning"
	switch {
	case l.Exit == hbasemodel.ExitStopped:
		class = "info"
	case l.Exit == hbasemodel.ExitAborted, l.Cause == hbasemodel.CauseExpired && serverstate.Unplanned(l):
		class = "critical"
	case l.Cause == hbasemodel.CauseUnknown:
		class = "unknown"
	}
	return cause{l.Words(), class}
}

// leaverOf returns how the server of a region left.
func leaverOf(l *apitypes.Left) *hbasemodel.Leaver {
	return serverstate.LeaverOf(hbasemodel.Event{Cause: l.Cause, Crashed: l.Crashed, Exit: l.Exit})
}

// Rest returns an explanation without a repetition of the Words.
func (c cause) Rest(explanation string) string { return strings.TrimPrefix(explanation, c.Words+": ") }
