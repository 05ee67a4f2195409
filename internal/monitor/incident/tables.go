package incident

import (
	"strings"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// The Words of the events of tables that later events can change.
const (
	tableDropped  = "Table dropped"
	znodeRemoved  = "Table's znode removed"
	znodeRestored = "Table's znode restored"
)

// maxTableStep is how long a table may be ENABLING or DISABLING before an incident lists that as an event of its own.
const maxTableStep = 10 * time.Second

// goals has the state in which each transitional state should end.
var goals = map[string]string{
	payload.TableEnabling.String():  payload.TableEnabled.String(),
	payload.TableDisabling.String(): payload.TableDisabled.String(),
}

// tableWords returns the Words for a change of a table's state. The znode only mirrors that state, so its removal is no
// drop if the table was in transition, or if the Note says that a client other than HBase removed it.
func tableWords(e hbasemodel.Event) string {
	switch {
	case e.New == "" && e.Origin.Path != "" && (goals[e.Old] != "" || e.Note != ""):
		return znodeRemoved
	case e.New == "":
		return tableDropped
	case e.Old == "" && e.New == payload.TableEnabling.String():
		return "Table is being created"
	case e.Old == "":
		return "Table created"
	case e.New == payload.TableDisabled.String():
		return "Table disabled"
	case e.New == payload.TableEnabled.String():
		return "Table enabled"
	}
	return "Table"
}

// appendTableEvent adds a row for a change of a table's state, or completes that of a transition that ended promptly.
// last holds the latest row of each table.
func appendTableEvent(rows []apitypes.DescribedEvent, e hbasemodel.Event, last map[string]int) []apitypes.DescribedEvent {
	h := Describe(e)
	h.TableCreated = e.Old == "" && e.New == payload.TableEnabling.String() && !strings.HasPrefix(e.Name, "hbase:")
	if at, known := last[e.Name]; known {
		switch before := &rows[at]; {
		case e.New != "" && e.New == goals[before.New] && e.Time.Sub(before.Time) <= maxTableStep &&
			before.Words != znodeRestored:
			e.Old = before.Old
			h = Describe(e)
			h.TableCreated = before.TableCreated
			*before = h
			return rows
		case before.New == "" && e.Origin.Path != "" && !isRecreation(before, e):
			before.Words, h.Words = znodeRemoved, znodeRestored
		}
	}
	last[e.Name] = len(rows)
	return append(rows, h)
}

// isRecreation reports whether a znode that was gone and is back belongs to a new table. HBase drops only disabled
// tables, and creates only enabled ones.
func isRecreation(gone *apitypes.DescribedEvent, back hbasemodel.Event) bool {
	disabled := payload.TableDisabled.String()
	return gone.Words == tableDropped && gone.Old == disabled && back.New != disabled
}
