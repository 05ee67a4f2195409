package dashboard

import (
	"cmp"
	"context"
	"html/template"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/report"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file holds pageView, the data of one request, with the methods that all pages share: links, the header, and the
// error for a moment that cannot be shown.

// pageView is the data of one request for a page. The templates of the page's cards use its fields and methods.
type pageView struct {
	ctx   context.Context
	board *board
	// Page is what is shown. It differs from the requested page if that has no such table or moment.
	Page, requested *page
	query           url.Values
	now             time.Time
	// lastEvent is the ID of the present's last event, from before anything else was read.
	lastEvent uint64
	// refused is why the requested moment cannot be shown. It is zero for most requests.
	refused refusal
	// complete means that the request asks for deferred cards too.
	complete bool

	State    hbasemodel.State
	Observed hbasemodel.Observed
	Clusters []*hbasemodel.Cluster
	// Cluster is the parent znode of the cluster that is shown. If there is none, it is empty and Snapshot is nil.
	Cluster  string
	Snapshot *hbasemodel.Snapshot

	znodes    map[string]readZnode // read so far, by path
	readZnode monitor.ZnodeFunc
	lookup    *lookup           // nil until it is needed
	assessed  *doctor.Anomalies // nil until it is needed
	members   *apitypes.Members // nil until it is needed
	// troubles and missing compute their results once, so that all cards of a page agree.
	troubles func() map[string]serverstate.Trouble
	missing  func() []*hbasemodel.Leaver
	// shownSessions are the rows of the sessions card, in order.
	shownSessions []*hbasemodel.Session
}

// view returns the current view of a page.
func (b *board) view(ctx context.Context, p *page, query url.Values) *pageView {
	v := &pageView{ctx: ctx, board: b, Page: p, requested: p, query: query, now: b.now()}
	v.lastEvent, v.State = b.l.Latest().Model().LastEvent(), b.l.State()
	if b.crowded() {
		v.State.Problem = cmp.Or(v.State.Problem, crowdNotice)
	}
	m := b.l.Model()
	v.Observed, _ = m.Observed()
	v.Clusters = m.Clusters()
	if v.Cluster = query.Get("cluster"); !v.knows(v.Cluster) {
		v.Cluster = ""
		if len(v.Clusters) > 0 {
			v.Cluster = v.Clusters[0].Parent
		}
	}
	if v.Cluster != "" {
		// Snapshot fails only if the cluster has just been removed.
		if v.Snapshot, _ = m.Snapshot(v.Cluster); v.Snapshot == nil {
			v.Cluster = ""
		}
	}
	v.troubles = sync.OnceValue(func() map[string]serverstate.Trouble {
		return serverstate.Troubles(v.Snapshot, v.knownSessions())
	})
	v.missing = sync.OnceValue(func() []*hbasemodel.Leaver { return serverstate.Missing(v.Snapshot, v.now) })
	hbases := len(hbasemodel.WithoutJobs(v.Clusters)) // they come first
	v.Clusters = append(v.Clusters[:hbases], slices.DeleteFunc(v.Clusters[hbases:], v.isEndedJob)...)
	return v
}

// isEndedJob reports whether a job has no process left. The job that the page shows does not count as ended.
func (v *pageView) isEndedJob(job *hbasemodel.Cluster) bool {
	n := job.Counts
	return job.Parent != v.Cluster && n.ActiveMasters+n.BackupMasters+n.RegionServers == 0
}

func (v *pageView) knows(parent string) bool {
	return slices.ContainsFunc(v.Clusters, func(c *hbasemodel.Cluster) bool { return c.Parent == parent })
}

// cards returns the names of the cards in the page's main part.
func (v *pageView) cards() []string {
	switch {
	case v.ShowsAll():
		return allClustersCards
	case v.Snapshot != nil && v.Snapshot.Cluster.Deleted() && v.Page.path == "":
		return deletedCards
	case v.Snapshot != nil || v.Page.quorumWide:
		return v.Page.cards
	case v.State.Phase != monitor.Watching && v.Observed.At.IsZero():
		return loadingCards
	default:
		return emptyCards
	}
}

// ShowsAll reports whether the page is the front page of a quorum with several HBase clusters.
func (v *pageView) ShowsAll() bool {
	return v.Page.path == "" && v.SeveralHBases() && !v.knows(v.Ask("cluster"))
}

// SeveralHBases reports whether there is more than one cluster, without counting jobs.
func (v *pageView) SeveralHBases() bool { return len(hbasemodel.WithoutJobs(v.Clusters)) > 1 }

// Home returns a link to the front page.
func (v *pageView) Home() string { return v.link("", url.Values{}) }

// To returns a link to a page of the same cluster. pairs are the names and values of further parameters.
func (v *pageView) To(path string, pairs ...any) string {
	q := url.Values{}
	if len(v.Clusters) > 1 && v.Cluster != "" {
		q.Set("cluster", v.Cluster)
	}
	for i := 0; i+1 < len(pairs); i += 2 {
		if value := text(pairs[i+1]); value != "" {
			q.Set(text(pairs[i]), value)
		}
	}
	return v.link(path, q)
}

// In returns a link to the same page of another cluster. For a subpage it links to the page above.
func (v *pageView) In(cluster string) string {
	return v.link(v.Path(), url.Values{"cluster": {cluster}})
}

// link returns a link to a page that keeps the moment that is shown.
func (v *pageView) link(path string, q url.Values) string {
	if at := v.query.Get("at"); at != "" && !q.Has("at") {
		q.Set("at", at)
	}
	if len(q) == 0 {
		return addressOf(path)
	}
	return addressOf(path) + "?" + q.Encode()
}

// addressOf returns the relative URL of the page with a path. Error pages have none, and map to the page above.
func addressOf(path string) string {
	if path == "" || path == notFound.path || path == noMoment.path {
		return "./"
	}
	if path == emptyTimeline.path {
		return emptyTimeline.parent
	}
	return path
}

// Live returns the URL of the page's stream of updates.
func (v *pageView) Live() string {
	q := maps.Clone(v.query)
	q.Set("page", v.Page.path)
	if v.Cluster != "" && v.Snapshot.Cluster.HasHBase() && v.Page.path != "" { // even if another HBase appears
		q.Set("cluster", v.Cluster)
	}
	return "live?" + q.Encode()
}

// Ask returns a query parameter.
func (v *pageView) Ask(name string) string { return v.query.Get(name) }

// Moment returns the requested moment as the user typed it.
func (v *pageView) Moment() string { return cmp.Or(v.refused.typed, v.Ask("at")) }

// Several reports whether there is more than one cluster.
func (v *pageView) Several() bool { return len(v.Clusters) > 1 }

// Now returns the server's time, in milliseconds since the Unix epoch.
func (v *pageView) Now() int64 { return v.now.UnixMilli() }

// Path returns the page's path or, for a subpage, the path of the page above.
func (v *pageView) Path() string { return cmp.Or(v.Page.parent, v.Page.path) }

// Title returns the page's title. That of a server's or a table's page is the name.
func (v *pageView) Title() string {
	switch {
	case v.ShowsAll():
		return "Clusters"
	case v.Page.path == "server":
		return cmp.Or(v.ServerAddress(), v.Page.title)
	case v.Page.path == "table":
		return cmp.Or(v.TableName(), v.Page.title)
	}
	return v.Page.title
}

// Class names the page's layout.
func (v *pageView) Class() string { return cmp.Or(v.Page.path, "overview") }

// Then returns a link to the page as it was at a moment.
func (v *pageView) Then(moment string) string { return v.with("at", moment) }

// Place returns the parameters that select what the page shows, such as a znode or a filter, without those that select
// the time.
func (v *pageView) Place() url.Values {
	q := maps.Clone(v.query)
	for _, name := range []string{"at", "since", "zone", "page", "have"} {
		delete(q, name)
	}
	if q.Has("to") { // the chart's range; on a table's page, from is a row
		delete(q, "from")
		delete(q, "to")
	}
	return q
}

// Present returns a link to the page as it is now.
func (v *pageView) Present() string {
	return strings.TrimSuffix(v.Address()+"?"+v.Place().Encode(), "?")
}

// Remembers reports whether the dashboard can show the past.
func (v *pageView) Remembers() bool { return v.board.remembers }

// Address returns the page's relative URL, without parameters.
func (v *pageView) Address() string { return addressOf(v.requested.path) }

// IsPast reports whether the page shows a moment of the past. An incident without an end is read from the history, too,
// but is about the present.
func (v *pageView) IsPast() bool {
	return v.board.l.Latest().IsPast() || v.board.l.IsPast() && v.query.Has("at")
}

// navLink is an entry of the menu.
type navLink struct{ Path, Name, Key string }

// Ways returns the entries of the menu.
func (v *pageView) Ways() []navLink {
	all := make([]navLink, 0, len(pages))
	for _, p := range pages {
		if p.parent == "" {
			all = append(all, navLink{p.path, p.title, p.key})
		}
	}
	return all
}

// Tallies counts each cluster's findings, by parent znode.
func (v *pageView) Tallies() map[string]doctor.Tally {
	tallies := make(map[string]doctor.Tally, len(v.Clusters))
	for _, c := range v.Clusters {
		if a, err := v.board.l.Anomalies(c.Parent); err == nil { // otherwise it has just been removed
			tallies[c.Parent] = report.Tally(a.Rows)
		}
	}
	return tallies
}

// Badges counts the findings that the Doctor page lists.
func (v *pageView) Badges() doctor.Tally { return report.Tally(v.allFindings().Rows) }

// Gone reports whether the quorum is unreachable, so that the page shows its last known state.
func (v *pageView) Gone() bool { return v.State.Phase == monitor.Gone }

// Blind reports whether the findings may be out of date.
func (v *pageView) Blind() bool { return v.Gone() || v.State.Stale }

// Headline returns the cluster that the page is about, or nil.
func (v *pageView) Headline() *hbasemodel.Cluster {
	if v.Snapshot == nil || v.Page.quorumWide || v.ShowsAll() {
		return nil
	}
	return v.Snapshot.Cluster
}

// assessment returns the cluster's findings and verdict. All cards of a page get the same result.
func (v *pageView) assessment() *doctor.Anomalies {
	if v.assessed == nil {
		found, _ := v.board.l.Anomalies(v.Cluster) // nil if the cluster has just been removed
		v.assessed = cmp.Or(found, &doctor.Anomalies{})
	}
	return v.assessed
}

// Troubles returns a short reason for each live region server that does not serve, by full server name.
func (v *pageView) Troubles() map[string]serverstate.Trouble { return v.troubles() }

// Reports returns what the region servers have reported to the master, or nil if that is not known.
func (v *pageView) Reports() *hbasemodel.Reports { return v.Snapshot.Probes.CurrentReports(v.now) }

// bound passes a value to a template together with the page.
type bound struct {
	*pageView
	Value any
}

// Bind returns the argument for a template that needs a value and the page.
func (v *pageView) Bind(value any) bound { return bound{v, value} }

// Verdict returns the doctor's verdict on the cluster.
func (v *pageView) Verdict() doctor.Verdict { return v.assessment().Verdict }

// Level is the class of the verdict: good, warning, critical, or unknown.
func (v *pageView) Level() string {
	_, level := report.Word(v.Verdict(), v.Snapshot.Cluster)
	return level
}

// LevelName is the verdict in a word or two.
func (v *pageView) LevelName() string {
	word, _ := report.Word(v.Verdict(), v.Snapshot.Cluster)
	return word
}

// refusal is why a moment cannot be shown.
type refusal struct {
	status int
	why    error
	typed  string // the moment, as the user typed it
}

type refusalKey struct{}

// Refused marks a request for a moment that cannot be shown. The dashboard answers it with status, and with a page that
// gives the reason and links to other pages.
func Refused(r *http.Request, status int, why error) *http.Request {
	return r.WithContext(context.WithValue(r.Context(), refusalKey{}, refusal{status, why, r.URL.Query().Get("at")}))
}

// Refusal returns why the requested moment cannot be shown, or "". Its times appear in the reader's zone.
func (v *pageView) Refusal() template.HTML {
	if v.refused.why == nil {
		return ""
	}
	dated, is := v.refused.why.(interface {
		Words(write func(time.Time) string) string
	})
	if !is {
		return template.HTML(template.HTMLEscapeString(v.refused.why.Error()))
	}
	// Such a message contains no user input, so there is nothing to escape.
	return template.HTML(dated.Words(func(t time.Time) string { return string(timeTag("moment", t)) }))
}

// refusalOf returns the refusal that Refused attached to a request, if any.
func refusalOf(r *http.Request) (refused refusal, is bool) {
	refused, is = r.Context().Value(refusalKey{}).(refusal)
	return refused, is
}
