package dashboard

import (
	"slices"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

// Tables gives tables by name and state.
func (v *pageView) Tables() part[*hbasemodel.Table] {
	sought, state := v.sought(), v.Ask("state")
	return partOf(v, "part", &v.Snapshot.Tables.View, func(t *hbasemodel.Table) bool {
		return (state == "" || stateOf(t) == state) && contains(t.Name, sought)
	})
}

// StateChoices returns the states to filter by. The chosen one is among them, even if no table has it any more.
func (v *pageView) StateChoices() []stateCount {
	all, chosen := v.TableCounts(), v.Ask("state")
	if chosen != "" && !slices.ContainsFunc(all, func(c stateCount) bool { return c.State == chosen }) {
		all = append(all, stateCount{State: chosen})
	}
	return all
}

func (v *pageView) Namespaces() part[*hbasemodel.Namespace] {
	return partOf(v, "ns", v.Snapshot.Namespaces, nil)
}

func (v *pageView) Peers() part[*hbasemodel.Peer] {
	return partOf(v, "peers", &v.Snapshot.Replication.Peers, nil)
}

// Queues gives what waits to be shipped.
func (v *pageView) Queues() part[*hbasemodel.Queue] {
	sought, only := v.sought(), v.Ask("only")
	return partOf(v, "part", &v.Snapshot.Replication.Queues, func(q *hbasemodel.Queue) bool {
		switch {
		case only == "orphans" && !q.Orphan, only == "unclaimed" && q.OwnerLives:
			return false
		}
		return contains(q.Owner+"/"+q.Name, sought)
	})
}

// latest gives the WAL of which something was shipped last. There is one.
func latest(wals []hbasemodel.WAL) hbasemodel.WAL {
	return slices.MaxFunc(wals, func(a, b hbasemodel.WAL) int { return a.Origin.Mtime.Compare(b.Origin.Mtime) })
}

// roleCounts are how many sessions are of each role.
type roleCounts struct {
	Telling apitypes.Completeness
	Total   int
	Roles   []struct {
		Role             hbasemodel.Role
		Count, Connected int
	}
}

// Roles counts sessions by what their clients are.
func (v *pageView) Roles() (r roleCounts, err error) {
	all, err := v.sessions()
	if err != nil {
		return r, err
	}
	r.Telling, r.Total = all.Completeness, len(all.Rows)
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

// sessionList is the sessions of a page.
type sessionList struct {
	Telling apitypes.Completeness
	Roles   []hbasemodel.Role
	Rows    []*hbasemodel.Session
	Paging  paging
}

// Sessions gives who is connected.
func (v *pageView) Sessions() (sessionList, error) {
	all, err := v.sessions()
	if err != nil {
		return sessionList{}, err
	}
	l := sessionList{Telling: all.Completeness, Roles: hbasemodel.AllRoles()}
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

// Traffic gives what clients did that HBase's own never do.
func (v *pageView) Traffic() (*apitypes.Traffic, error) { return answered(v.board.l.Traffic(v.ctx)) }

// Others gives the programs beside HBase.
func (v *pageView) Others() (*apitypes.Others, error) { return answered(v.board.l.Others(v.ctx)) }

// ruleRow is a rule with how it stands.
type ruleRow struct {
	doctor.Rule
	Found int
	Blind bool     // it was not examined
	Parts []string // that were not
}

// Rules gives what is looked for.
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
