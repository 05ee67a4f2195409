package dashboard

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file supplies the rows of the cards that are lists: sessions, rules, watches and events.

// roleCounts holds the number of sessions for each role.
type roleCounts struct {
	Total int
	Roles []struct {
		Role             hbasemodel.Role
		Count, Connected int
	}
}

// Roles counts the sessions by the roles of their clients.
func (v *pageView) Roles() (r roleCounts, err error) {
	all, err := v.sessions()
	if err != nil {
		return r, err
	}
	r.Total = len(all.Rows)
	roles := hbasemodel.AllRoles()
	r.Roles = slices.Grow(r.Roles, len(roles))[:len(roles)]
	for i, role := range roles {
		r.Roles[i].Role = role
	}
	for _, s := range all.Rows {
		count := &r.Roles[len(roles)-1]
		if i := slices.Index(roles, s.Role); i >= 0 {
			count = &r.Roles[i]
		}
		count.Count++
		if s.Connected || !s.Told() {
			count.Connected++
		}
	}
	return r, nil
}

// sessionList is a page of sessions.
type sessionList struct {
	Completeness apitypes.Completeness
	Roles        []hbasemodel.Role
	Rows         []*hbasemodel.Session
	Paging       paging
}

// Sessions returns a page of the sessions that match the filters.
func (v *pageView) Sessions() (sessionList, error) {
	all, err := v.sessions()
	if err != nil {
		return sessionList{}, err
	}
	l := sessionList{Completeness: all.Completeness, Roles: hbasemodel.AllRoles()}
	l.Rows, l.Paging = paged(v, "part", all.Rows, v.matchesSession)
	v.shownSessions = l.Rows
	return l, nil
}

// matchesSession reports whether the page's filter matches a session.
func (v *pageView) matchesSession(s *hbasemodel.Session) bool {
	if role := v.Ask("role"); role != "" && string(s.Role) != role {
		return false
	}
	sought := v.sought()
	return contains(s.ID.String()+" "+s.Address, sought) ||
		slices.ContainsFunc(s.Servers, func(name string) bool { return contains(name, sought) })
}

// Traffic returns the client behaviour that HBase's own clients never show.
func (v *pageView) Traffic() (*apitypes.Traffic, error) { return asCardError(v.board.l.Traffic(v.ctx)) }

// Others returns the programs other than HBase that use the quorum.
func (v *pageView) Others() (*apitypes.Others, error) { return asCardError(v.board.l.Others(v.ctx)) }

// ruleRow is a rule of the doctor with its current result.
type ruleRow struct {
	doctor.Rule
	Found int
	Blind bool     // the rule was not evaluated
	Parts []string // the parts of the rule that were not evaluated
}

// Rules returns the doctor's rules with their results.
func (v *pageView) Rules() []ruleRow {
	a, rows := v.assessment(), []ruleRow{}
	for _, rule := range doctor.Rules() {
		row := ruleRow{Rule: rule}
		for _, found := range slices.Concat(a.Rows, a.Silenced) {
			if found.Rule == rule.ID {
				row.Found++
			}
		}
		for _, not := range a.NotExamined {
			switch {
			case not.Rule != rule.ID:
			case not.Part == "":
				row.Blind = true
			default:
				row.Parts = append(row.Parts, not.Part)
			}
		}
		rows = append(rows, row)
	}
	return append(rows, v.memberRules()...)
}

// watchesPerPage is how many rows a list of watches shows at once.
const watchesPerPage = 20

// watchCounts is a page of the watched znodes.
type watchCounts struct {
	*apitypes.Watches
	Rows   []hbasemodel.PathCount
	Paging paging
}

// Watches returns a page of the watched znodes, those with the most watches first.
func (v *pageView) Watches() (watchCounts, error) {
	ask := func(ctx context.Context) (*apitypes.Watches, error) {
		w, err := v.board.l.Watches(ctx)
		if err == nil {
			w.ByPath = slices.Clone(w.ByPath) // the source may share it
			slices.SortFunc(w.ByPath, func(a, b hbasemodel.PathCount) int {
				return cmp.Or(b.Count-a.Count, cmp.Compare(a.Path, b.Path))
			})
		}
		return w, err
	}
	w, err := asCardError(v.board.answers.watches.get(v, sessionsMaxAge, ask))
	if err != nil {
		return watchCounts{}, err
	}
	rows, p := pagedBy(v, "watches", watchesPerPage, w.ByPath, nil)
	return watchCounts{w, rows, p}, nil
}

// watchList is a page of watches.
type watchList struct {
	*monitor.Watchers
	Rows   []hbasemodel.Watch
	Paging paging
	// Sessions are those whose watches are listed. It is empty for the watchers of a znode.
	Sessions []hbasemodel.SessionID
}

// SessionWatches returns the watches of the sessions that the filter matches, or nil if there is no filter.
func (v *pageView) SessionWatches() (*watchList, error) {
	if v.sought() == "" && v.Ask("role") == "" {
		return nil, nil
	}
	all, err := v.sessions()
	if err != nil || !all.Told {
		return nil, err
	}
	var f hbasemodel.WatchFilter
	for _, s := range all.Rows {
		if v.matchesSession(s) {
			f.Sessions = append(f.Sessions, s.ID)
		}
	}
	if len(f.Sessions) == 0 {
		return &watchList{Watchers: &monitor.Watchers{Completeness: apitypes.Completeness{Told: true}}}, nil
	}
	return v.watchList(f)
}

// Watchers returns the sessions that watch the open znode.
func (v *pageView) Watchers() (*watchList, error) {
	return v.watchList(hbasemodel.WatchFilter{Path: v.ZnodePath()})
}

func (v *pageView) watchList(f hbasemodel.WatchFilter) (*watchList, error) {
	q := sourceapi.WatchQuery{WatchFilter: f, Limit: (v.pageNumber("watches") + 1) * watchesPerPage}
	entry := cachedFor[*monitor.Watchers](v, &v.board.answers.watchers, fmt.Sprint(q))
	ask := func(ctx context.Context) (*monitor.Watchers, error) { return v.board.l.Watchers(ctx, q) }
	w, err := asCardError(entry.get(v, sessionsMaxAge, ask))
	if err != nil {
		return nil, err
	}
	rows, p := pageOf(v, "watches", watchesPerPage, w.Rows, w.Total)
	return &watchList{w, rows, p, f.Sessions}, nil
}

// eventRow is an event as the list shows it.
type eventRow struct {
	apitypes.DescribedEvent
	// Sign is the CSS class of its sign.
	Sign string
}

func newEventRow(h apitypes.DescribedEvent) eventRow {
	if h.Kind == hbasemodel.AnomalyRaised {
		return eventRow{h, h.New}
	}
	if elected := h.Kind == hbasemodel.BackupLeft && h.Cause == hbasemodel.CauseWithdrawn; h.Cause != "" && !elected {
		return eventRow{h, causeOf(serverstate.DepartureOfEvent(h.Event)).Class}
	}
	return eventRow{h, string(h.Tone)}
}

// topicNames holds the topics whose labels differ from their names in the API.
var topicNames = map[apitypes.Topic]string{
	apitypes.TopicWork: "switches and procedures", apitypes.TopicAnomaly: "problems",
}

// TopicName returns a topic's label in the filter.
func (eventList) TopicName(t apitypes.Topic) string { return cmp.Or(topicNames[t], string(t)) }

// eventList is a page of events.
type eventList struct {
	Topics []apitypes.Topic
	Rows   []eventRow
	Paging paging
	// CutTo is the limit on events if it has been reached, and otherwise 0.
	CutTo int
}

// Events returns a page of events, the latest first. If the chart is zoomed, it returns only those in its range.
func (v *pageView) Events() eventList {
	sought, about := v.sought(), apitypes.Topic(v.Ask("topic"))
	c := &chart{At: v.now}
	v.setRange(c, v.end())
	var all []eventRow
	for _, h := range slices.Backward(clusterEvents(v.board.l, v.Cluster, time.Time{})) {
		all = append(all, newEventRow(h))
	}
	rows, p := paged(v, "part", all, func(h eventRow) bool {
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

// After returns the moment just after the event, at which its effect is visible.
func (h eventRow) After() string {
	return h.Time.Add(time.Second).UTC().Truncate(time.Second).Format(time.RFC3339)
}
