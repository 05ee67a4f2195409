package apitypes

import (
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/doctor"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// DescribedEvent is an event, worded for users.
type DescribedEvent struct {
	hbasemodel.Event
	Topic Topic `json:"topic"`
	Tone  Tone  `json:"tone" enum:"good,bad,plain"`
	// Words says what happened, and Subject names the server or object. Change is "old → new", if that adds
	// information.
	Words   string `json:"words"`
	Subject string `json:"subject"`
	Change  string `json:"change,omitempty"`
	// By is the client that made the change: the name of a server of the cluster, or else its session, address and
	// user, as far as they are known.
	By string `json:"by,omitempty"`
	// Heard is the last sign of life of a server that left. It is the time to look for in the server's log.
	Heard time.Time `json:"heard,omitzero"`
	// Over is when a finding was resolved. It is zero while the finding lasts.
	Over time.Time `json:"over,omitzero"`
	// Readiness says when a master that became active was ready. Only an Incident sets it, and only if it is known.
	Readiness *hbasemodel.Readiness `json:"readiness,omitempty" doc:"when a master that became active was ready"`

	// The fields below serve the server that writes an Incident, and are not sent. Finding is the doctor's finding.
	// TableCreated means that a client created the table. EndUnseen means that Over is only the last observation.
	Finding      *doctor.Anomaly `json:"-"`
	TableCreated bool            `json:"-"`
	EndUnseen    bool            `json:"-"`
}

// Who returns the subject, with a server's name shortened to host:port.
func (h *DescribedEvent) Who() string { return serverstate.ShortName(h.Subject) }

// Why returns the cause in words, such as "crashed", or "" if no server has left.
func (h *DescribedEvent) Why() string {
	switch {
	case h.Cause == "":
		return ""
	case serverstate.Elected(h.Event):
		return "elected"
	}
	return serverstate.DepartureOfEvent(h.Event).Words()
}

// Remark returns Note, without the words that Why already says.
func (h *DescribedEvent) Remark() string { return strings.TrimPrefix(h.Note, h.Why()+": ") }

// Replaces reports whether Change names the predecessor of the subject.
func (h *DescribedEvent) Replaces() bool { return serverstate.Replaces(h.Kind) && h.Change != "" }

// Detail returns Change, without the parts that Words already says.
func (h *DescribedEvent) Detail() string {
	switch {
	case h.Kind == hbasemodel.RegionServerRestarted, h.Kind == hbasemodel.TableState && h.Words != "Table":
		return ""
	case h.Replaces():
		return "was " + serverstate.ShortName(h.Old)
	}
	return h.Change
}

// String returns the event as one line.
func (h *DescribedEvent) String() string {
	text := h.Words
	if who := h.Who(); who != "" {
		text += ": " + who
	}
	for _, more := range []string{h.Detail(), h.Why()} {
		if more != "" {
			text += ", " + more
		}
	}
	return text
}

// Topic is a group of event kinds by which users can filter.
type Topic string

// The topics, in the order in which a filter lists them.
const (
	TopicMaster      Topic = "masters"
	TopicServer      Topic = "region servers"
	TopicMeta        Topic = "hbase:meta"
	TopicTable       Topic = "tables"
	TopicReplication Topic = "replication"
	TopicWork        Topic = "switches and work"
	TopicAnomaly     Topic = "anomalies"
	TopicCluster     Topic = "cluster"
	TopicQuorum      Topic = "quorum"
)

// Tone classifies an event as good, bad or neutral.
type Tone string

// The tones.
const (
	Good  Tone = "good"
	Bad   Tone = "bad"
	Plain Tone = "plain"
)
