package hbasemodel

import "time"

// Census is the result of reading all of hbase:meta, and asking the region servers whether they have those regions. It
// covers hbase:meta and the enabled tables, without split parents and secondary replicas.
type Census struct {
	// At is when the reading began. After Expires, the next census is overdue.
	At      time.Time `json:"at"`
	Expires time.Time `json:"expires"`
	// Counts and Servers are empty if hbase:meta could not be read. Probes.Unread then says why.
	Counts RegionCounts `json:"counts"`
	// Servers counts the open regions by their server's full name. It omits servers without regions.
	Servers map[string]int `json:"servers,omitempty"`
	// Unavailable lists the regions that were not served in two readings in a row, the oldest first.
	Unavailable RegionGroups `json:"unavailable,omitempty"`
	// Unconfirmed says why more regions may be unavailable. It is empty if there is no such doubt.
	Unconfirmed string `json:"unconfirmed,omitempty"`
}

// RegionCounts counts regions by state.
type RegionCounts struct {
	Open         int `json:"open" doc:"open on a live server"`
	InTransition int `json:"inTransition" doc:"opening or closing, or not open in the latest reading only"`
	Offline      int `json:"offline" doc:"closed, on a dead server, or unknown to their server"`
	Missing      int `json:"missing" doc:"ranges of rows that have no region in hbase:meta"`
	Overlapping  int `json:"overlapping" doc:"open, but another region has some of their rows"`
}

// Total returns the number of regions in all states.
func (n RegionCounts) Total() int {
	return n.Open + n.InTransition + n.Offline + n.Missing + n.Overlapping
}

// CurrentCensus returns the census if it is complete and has not expired, and otherwise nil. p may be nil.
func (p *Probes) CurrentCensus(now time.Time) *Census {
	if p == nil || p.Census == nil || p.Unread != "" || now.After(p.Census.Expires) {
		return nil
	}
	return p.Census
}
