package dashboard

import (
	"cmp"
	"slices"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// happening is an event as it is shown.
type happening struct {
	apitypes.DescribedEvent
	// Sign is the class of its sign.
	Sign string
}

func newHappening(h apitypes.DescribedEvent) happening {
	if h.Kind == hbasemodel.AnomalyRaised {
		return happening{h, h.New}
	}
	if elected := h.Kind == hbasemodel.BackupLeft && h.Cause == hbasemodel.CauseWithdrawn; h.Cause != "" && !elected {
		return happening{h, causeOf(serverstate.LeaverOf(h.Event)).Class}
	}
	return happening{h, string(h.Tone)}
}

// topicNames are the names of the topics that people call otherwise than the API does.
var topicNames = map[apitypes.Topic]string{
	apitypes.TopicWork: "switches and procedures", apitypes.TopicAnomaly: "problems",
}

// TopicName gives the name of a topic in the filter.
func (eventList) TopicName(t apitypes.Topic) string { return cmp.Or(topicNames[t], string(t)) }

// eventList is the events of a page.
type eventList struct {
	Topics []apitypes.Topic
	Rows   []happening
	Paging paging
	// CutTo is the limit on events if it has been reached, and otherwise 0.
	CutTo int
}

// Events gives what happened, the latest first. If the chart is zoomed, it gives only what the chart shows.
func (v *pageView) Events() eventList {
	sought, about := v.sought(), apitypes.Topic(v.Ask("topic"))
	c := &chart{At: v.now}
	v.frame(c, v.end())
	var all []happening
	for _, h := range slices.Backward(happenings(v.board.l, v.Cluster, time.Time{})) {
		all = append(all, newHappening(h))
	}
	rows, p := paged(v, "part", all, func(h happening) bool {
		inChart := c.Span != "" || !h.Time.Before(c.From) && !h.Time.After(c.To)
		return inChart && (about == "" || h.Topic == about) &&
			contains(h.Words+" "+h.Subject+" "+h.Change+" "+h.Why()+" "+h.Note, sought)
	})
	list := eventList{Topics: incident.Topics, Rows: rows, Paging: p}
	if limit, reached := v.board.l.Model().EventLimit(); reached {
		list.CutTo = limit
	}
	return list
}

// After is the moment right after it, which shows what it has done.
func (h happening) After() string {
	return h.Time.Add(time.Second).UTC().Truncate(time.Second).Format(time.RFC3339)
}
