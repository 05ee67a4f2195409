package monitor

import (
	"context"
	"slices"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
)

// Watchers lists which session watches which path.
type Watchers struct {
	apitypes.Completeness
	DataOnly bool               `json:"dataOnly,omitempty" doc:"a ZooKeeper omits watches of children, and all kinds"`
	Total    int                `json:"total" doc:"all rows that match"`
	Rows     []hbasemodel.Watch `json:"rows" doc:"by path, and then by session"`
	Next     string             `json:"next,omitempty" doc:"pass it as after= to get the following page"`
}

// Limits returns a sentence about the watches that the quorum does not list, or "" if it lists all.
func (w *Watchers) Limits() string {
	if !w.DataOnly {
		return ""
	}
	return "ZooKeeper lists no watches of children, and does not say which ones are recursive."
}

// Watchers returns a page of the watches of all members' clients. It ignores q.Visitor. It returns the same errors as
// Znode, but the path need not exist.
func (l *Monitor) Watchers(ctx context.Context, q sourceapi.WatchQuery) (*Watchers, error) {
	if err := q.Validate(); err != nil {
		return nil, err
	}
	q.Visitor = l.visitor
	page := &watchPage{l: l, q: q}
	own, completeness, err := ask(ctx, l, page.addOwn)
	if err != nil {
		return nil, err
	}
	w := &Watchers{Completeness: completeness, Rows: []hbasemodel.Watch{}}
	if !completeness.Told {
		return w, nil
	}
	if err := l.checkACLs(ctx).refuseUnlisted(q.Path); err != nil {
		return nil, err
	}
	w.Missing, w.DataOnly = own.Missing, own.DataOnly
	if l.o.PeerStatus != nil {
		var others []sourceapi.WatchPage
		others, w.Missing = l.o.PeerStatus.Watchers(ctx, q)
		page.merge(ctx, others)
	}
	page.trim()
	w.Rows, w.Total = append(w.Rows, page.Rows...), page.Total
	noteHidden(&w.Completeness, page.Hidden)
	if q.Limit > 0 && len(w.Rows) > q.Limit {
		last := w.Rows[q.Limit-1]
		w.Rows, w.Next = w.Rows[:q.Limit], last.Session.String()+last.Path
	}
	return w, nil
}

// OwnWatchers answers another member's call of Watchers, for the clients of this server.
func (l *Monitor) OwnWatchers(ctx context.Context, q sourceapi.WatchQuery) (sourceapi.WatchPage, error) {
	if q.Visitor {
		l = l.public()
	}
	page := &watchPage{l: l, q: q}
	_, err := page.addOwn(ctx)
	page.trim()
	return page.WatchPage, err
}

// watchPage selects a page from watches that come in any order. It holds at most twice as many as it selects.
type watchPage struct {
	sourceapi.WatchPage
	l    *Monitor
	q    sourceapi.WatchQuery
	full bool // Rows begins with a whole page and one more row, in order
}

func (p *watchPage) addOwn(ctx context.Context) (hbasemodel.WatchList, error) {
	add, done := p.adder(ctx)
	defer done()
	return sourceapi.EachWatch(ctx, p.l.o.Quorum, p.q.WatchFilter, add)
}

// merge adds the pages of other members.
func (p *watchPage) merge(ctx context.Context, others []sourceapi.WatchPage) {
	add, done := p.adder(ctx)
	defer done()
	for _, other := range others {
		p.Total, p.Hidden = p.Total+other.Total-len(other.Rows), p.Hidden+other.Hidden
		for _, w := range other.Rows {
			add(w)
		}
	}
}

// adder returns a function that counts a watch, and keeps it if it may belong to the page. Call done afterwards.
func (p *watchPage) adder(ctx context.Context) (add func(hbasemodel.Watch), done func()) {
	var acls *aclCheck
	cancel := func() {}
	add = func(w hbasemodel.Watch) {
		if acls == nil { // a server that hangs has used up ctx, and ACLs that cannot be read would hide every row
			ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), aclTimeout)
			acls = p.l.checkACLs(ctx)
		}
		if p.l.visitor && !acls.mayName(w.Path) {
			p.Hidden++
			return
		}
		p.Total++
		if sourceapi.CompareWatches(w, p.q.After) <= 0 || p.full && sourceapi.CompareWatches(w, p.Rows[p.q.Limit]) > 0 {
			return
		}
		if p.Rows = append(p.Rows, w); p.q.Limit > 0 && len(p.Rows)/2 > p.q.Limit {
			p.trim()
		}
	}
	return add, func() { cancel() }
}

// trim sorts the rows, and drops all but the page and one more.
func (p *watchPage) trim() {
	slices.SortFunc(p.Rows, sourceapi.CompareWatches)
	all := len(p.Rows) // a session that moves has two connections for a moment
	p.Rows = slices.CompactFunc(p.Rows, func(a, b hbasemodel.Watch) bool { return sourceapi.CompareWatches(a, b) == 0 })
	p.Total -= all - len(p.Rows)
	if p.full = p.q.Limit > 0 && len(p.Rows) > p.q.Limit; p.full {
		p.Rows = p.Rows[:p.q.Limit+1]
	}
}
