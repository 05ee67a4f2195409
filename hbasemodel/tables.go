package hbasemodel

import (
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// TableSource says what the states of tables are worth.
type TableSource string

// The sources.
const (
	// TablesTruth: 1.x decides by these znodes (ZKTableStateManager).
	TablesTruth TableSource = "truth"
	// TablesMirror: 2.x copies hbase:meta here (MirroringTableStateManager).
	TablesMirror TableSource = "mirror"
	// TablesMaster: the master has reported them (Inventory).
	TablesMaster TableSource = "master"
	// TablesNone: this version writes none, or which version runs is not known.
	TablesNone TableSource = "none"
)

// Tables shows the states of tables.
type Tables struct {
	View[Table]
	Source TableSource `json:"source"`
}

// Table is the state of a table: one of table.
type Table struct {
	// Name is ns:qualifier, in the default namespace the qualifier alone.
	Name string `json:"name"`
	// State means nothing where Origin.Err says so.
	State payload.TableState `json:"state"`
	// Since is when the state changed last, as far as that is known.
	Since  time.Time `json:"since,omitzero"`
	Origin Origin    `json:"origin"`
	// Load is set only in the answers of package api.
	Load *Load `json:"load,omitempty" doc:"of its open regions; missing if that is not known"`
}

func (c *cluster) table(n *node) *Table {
	return &Table{Name: n.name, State: as[payload.Table](n).State, Since: n.since, Origin: n.origin}
}

func (c *cluster) tableStates(o Observed) *Tables {
	v := &Tables{View: *viewOf(c.tables, c.history.inventory.Tables, "tables", o), Source: TablesNone}
	if v.Keeping.Reported {
		v.Source = TablesMaster
		return v
	}
	switch flavour, _ := c.flavour(); flavour {
	case Flavour1:
		v.Source = TablesTruth
	case Flavour2:
		v.Source = TablesMirror
	}
	return v
}

// Namespace is one of namespace (ZKNamespaceManager), a copy of hbase:namespace.
type Namespace struct {
	Name          string            `json:"name"`
	Configuration map[string]string `json:"configuration,omitempty"`
	Origin        Origin            `json:"origin"`
}

func (c *cluster) namespace(n *node) *Namespace {
	row := &Namespace{Name: n.name, Origin: n.origin}
	for _, p := range as[payload.Namespace](n).Configuration {
		if row.Configuration == nil {
			row.Configuration = map[string]string{}
		}
		row.Configuration[p.Name] = p.Value
	}
	return row
}
