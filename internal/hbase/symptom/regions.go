package symptom

import (
	"fmt"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
)

// RegionFault says why a region is not served.
type RegionFault string

// The faults of regions.
const (
	RegionInTransition RegionFault = "in-transition"
	RegionClosed       RegionFault = "closed"
	RegionOnDeadServer RegionFault = "on-dead-server"
	// RegionNotServed means that the live server on which the region is recorded does not serve it.
	RegionNotServed   RegionFault = "not-served"
	RegionMissing     RegionFault = "missing"
	RegionOverlapping RegionFault = "overlapping"
	// RegionNotOpen means that no server lists a region for some rows. hbase:meta, which knows why, was not read.
	RegionNotOpen RegionFault = "not-open"
)

// RegionGroup is a number of regions of one table that have the same fault.
type RegionGroup struct {
	Table string      `json:"table"`
	Fault RegionFault `json:"fault" enum:"in-transition,closed,on-dead-server,not-served,missing,overlapping,not-open"`
	Count int         `json:"count"`
	// Names has the encoded names of the first few. For RegionMissing and RegionNotOpen it has ranges of rows.
	Names []string `json:"names"`
	// Server is the first region's server, for RegionOnDeadServer and RegionNotServed.
	Server payload.ServerName `json:"server,omitzero"`
	// Since is when hquorum first found one of them unavailable.
	Since time.Time `json:"since"`
	// Abandoned means that the master was asked between the two readings, and had no procedure for these regions.
	Abandoned bool `json:"abandoned,omitempty"`
}

// RegionGroups is a list of regions that are not served.
type RegionGroups []RegionGroup

// String returns words such as "27 regions of 3 tables are offline".
func (groups RegionGroups) String() string {
	if len(groups) == 0 {
		return "no regions are offline"
	}
	n, tables, faults := 0, map[string]bool{}, map[RegionFault]int{}
	for _, g := range groups {
		n, tables[g.Table] = n+g.Count, true
		faults[g.Fault] += g.Count
	}
	of, state := "table "+groups[0].Table, "offline"
	if len(tables) > 1 {
		of = textfmt.Number(len(tables)) + " tables"
	}
	switch n {
	case faults[RegionMissing]:
		state = "missing from hbase:meta"
	case faults[RegionOverlapping]:
		state = "overlapping"
	case faults[RegionNotOpen]: // a range of rows can have any number of regions
		return fmt.Sprintf("Some rows of %s are offline", of)
	}
	if n == 1 {
		return fmt.Sprintf("1 region of %s is %s", of, state)
	}
	return fmt.Sprintf("%s regions of %s are %s", textfmt.Number(n), of, state)
}
