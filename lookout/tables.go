package lookout

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// The Words of the events of tables that an incident's summary goes by.
const (
	tableCreated  = "Table created"
	tableDisabled = "Table disabled"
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
		return tableCreated
	case e.New == payload.TableDisabled.String():
		return tableDisabled
	case e.New == payload.TableEnabled.String():
		return "Table enabled"
	}
	return "Table"
}

// addTableEvent adds a row for a change of a table's state, or completes the row of a transition that ended promptly.
// last holds the latest row of each table.
func (i *Incident) addTableEvent(e hbasemodel.Event, last map[string]int) {
	h := NewHappening(e)
	h.created = e.Old == "" && e.New == payload.TableEnabling.String() && !strings.HasPrefix(e.Name, "hbase:")
	if at, known := last[e.Name]; known {
		switch before := &i.Rows[at]; {
		case e.New != "" && e.New == goals[before.New] && e.Time.Sub(before.Time) <= maxTableStep &&
			before.Words != znodeRestored:
			e.Old = before.Old
			h = NewHappening(e)
			h.created = before.created
			*before = h
			return
		case before.New == "" && e.Origin.Path != "" && !isRecreation(before, e):
			before.Words, h.Words = znodeRemoved, znodeRestored
		}
	}
	last[e.Name], i.Rows = len(i.Rows), append(i.Rows, h)
}

// isRecreation reports whether a znode that was gone and is back belongs to a new table. HBase drops only disabled
// tables, and creates only enabled ones.
func isRecreation(gone *Happening, back hbasemodel.Event) bool {
	disabled := payload.TableDisabled.String()
	return gone.Words == tableDropped && gone.Old == disabled && back.New != disabled
}

// describeTables says which tables were dropped, and which were left disabled or without a znode.
func (i *Incident) describeTables() (sentences []string) {
	last, dropped := map[string]string{}, map[string]bool{}
	for _, h := range i.Rows {
		if h.Kind == hbasemodel.TableState {
			last[h.Name], dropped[h.Name] = h.Words, dropped[h.Name] || h.Words == tableDropped
		}
	}
	const again = "dropped and created again"
	fates := map[string]string{tableDropped: "dropped", tableDisabled: "disabled", znodeRemoved: "left without a znode"}
	byFate := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(last)) {
		if dropped[name] && last[name] != tableDropped {
			byFate[again] = append(byFate[again], name)
		}
		byFate[fates[last[name]]] = append(byFate[fates[last[name]]], name)
	}
	for _, fate := range []string{fates[tableDropped], again, fates[tableDisabled], fates[znodeRemoved]} {
		if names := byFate[fate]; len(names) == 1 {
			sentences = append(sentences, "Table "+names[0]+" was "+fate+".")
		} else if len(names) > 1 {
			sentences = append(sentences, "Tables "+list(names)+" were "+fate+".")
		}
	}
	return sentences
}
