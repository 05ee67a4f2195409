package hbasemodel

import (
	"time"

	"github.com/hquorum/hquorum/internal/base/textfmt"
)

// Outage is a period for which a source has no data.
type Outage struct {
	From time.Time `json:"from"`
	// Until is zero if the end is not known.
	Until time.Time `json:"until,omitzero"`
	// Unwritten means that the quorum served clients, but the history was not written.
	Unwritten bool `json:"unwritten,omitempty"`
	// Skipped means that the history has the period, but it was too large to replay.
	Skipped bool `json:"skipped,omitempty"`
}

// Has reports whether a time is within the outage. The zero Outage contains no time.
func (o Outage) Has(at time.Time) bool {
	return !o.From.IsZero() && at.After(o.From) && (o.Until.IsZero() || at.Before(o.Until))
}

// OutageSink is a Sink that also receives outages, each before the changes that followed it.
type OutageSink interface {
	Sink
	Outage(o Outage)
}

var _ OutageSink = (*Model)(nil)

// Note describes the outage in a sentence.
func (o Outage) Note() string {
	if o.Until.IsZero() {
		return "hquorum was stopped"
	}
	lasted := textfmt.Duration(o.Until.Sub(o.From))
	if o.Skipped {
		return "what happened in the next " + lasted + " is left out: too much was written; ask for an earlier moment"
	}
	if o.Unwritten {
		return "for " + lasted + " the history could not be written: what was changed meanwhile is not known"
	}
	return "hquorum was down for " + lasted
}

// Outage implements OutageSink. It logs an event for each cluster.
func (m *Model) Outage(o Outage) {
	for _, c := range m.Clusters() {
		m.Report(Event{Kind: OutageSeen, Cluster: c.Parent, Time: o.From, Note: o.Note()})
	}
}
