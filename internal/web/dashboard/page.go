package dashboard

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"hash/fnv"
	"html/template"
	"io"
	"strconv"
	"time"
)

// This file lists the pages with their cards, and renders cards to HTML.

// page is one of the dashboard's pages.
type page struct {
	path  string // relative to the dashboard's root; "" for the overview
	title string
	key   string // the keyboard shortcut, typed after g
	// cards are the ids of the page's parts, which are also the names of their templates.
	cards []string
	// quorumWide means that the page is about the quorum rather than a cluster, so it has content even without a
	// cluster.
	quorumWide bool
	// parent is the path of the page that links to this one, if this one is not in the menu. Otherwise it is "".
	parent string
	// refresh is how often a stream redraws the page if no change is signalled. That updates values that change without
	// an event, such as the last heartbeat of a session.
	refresh time.Duration
}

// fastInterval is the refresh interval of pages whose values change without events. slowInterval is that of the other
// pages, and the interval of a stream's heartbeats.
const (
	fastInterval = 2 * time.Second
	slowInterval = 10 * time.Second
)

var pages = []*page{
	{path: "", title: "Overview", key: "o", refresh: fastInterval, cards: []string{
		"verdict", "master", "grid", "census", "replication-brief", "quorum-brief", "last-hour", "anomalies", "work",
		"facts",
	}},
	{
		path: "servers", title: "Region servers", key: "r", refresh: fastInterval,
		cards: []string{"grid", "servers", "draining", "departures"},
	},
	{
		path: "incident", title: "Incident", key: "i", refresh: slowInterval,
		cards: []string{"period", "incident"},
	},
	{
		path: "timeline", title: "Timeline", key: "t", refresh: slowInterval,
		cards: []string{"chart", "events", "terms", "departures"},
	},
	{
		path: "tables", title: "Tables", key: "b", refresh: slowInterval,
		cards: []string{"tables", "namespaces"},
	},
	{
		path: "replication", title: "Replication", key: "p", refresh: slowInterval,
		cards: []string{"peers", "queues"},
	},
	{
		path: "sessions", title: "Sessions", key: "s", refresh: fastInterval, quorumWide: true,
		cards: []string{"roles", "sessions", "watches", "traffic"},
	},
	{
		path: "quorum", title: "Quorum", key: "q", refresh: fastInterval, quorumWide: true,
		cards: []string{"members", "member-events"},
	},
	{
		path: "doctor", title: "Doctor", key: "d", refresh: slowInterval,
		cards: []string{"findings", "rules", "sizes"},
	},
	{
		path: "znodes", title: "Znodes", key: "z", refresh: fastInterval, quorumWide: true,
		cards: []string{"tree", "znode", "changes", "watchers"},
	},
	{
		path: "others", title: "Other applications", key: "h", refresh: slowInterval, quorumWide: true,
		cards: []string{"others"},
	},
	{
		path: "table", title: "Table", parent: "tables", refresh: slowInterval,
		cards: []string{"spread", "schema", "regions"},
	},
	{
		path: "server", title: "Server", parent: "servers", refresh: fastInterval,
		cards: []string{"server", "server-regions", "predecessors"},
	},
}

// headings holds the heading that a card gets if its query to the quorum fails.
var headings = map[string]string{
	"roles": "Sessions by role", "sessions": "Sessions", "watches": "Watches", "traffic": "Unusual clients",
	"tree": "Tree", "others": "Other applications",
	"incident": "Incident", "changes": "Changes", "watchers": "Watchers", "server-regions": "Regions",
	"spread": "Servers",
}

// notFound is shown for an unknown URL, noTable for an unknown table, and noMoment for a moment without data.
var (
	notFound = &page{
		path: "lost", title: "No such page", refresh: slowInterval, quorumWide: true,
		cards: []string{"lost"},
	}
	noTable = &page{
		path: "no-table", title: "No such table", parent: "tables", refresh: slowInterval,
		cards: []string{"no-table"},
	}
	noMoment = &page{
		path: "no-moment", title: "No data for this time", refresh: slowInterval, quorumWide: true,
		cards: []string{"no-moment"},
	}
	// emptyTimeline still shows the chart if there is no data for a moment, or there was no cluster then.
	emptyTimeline = &page{
		path: "empty-timeline", title: "Timeline", parent: "timeline", refresh: slowInterval, quorumWide: true,
		cards: []string{"no-moment", "chart"},
	}
)

// A page about a cluster shows these cards instead if there is no cluster.
var (
	loadingCards = []string{"loading"}
	deletedCards = []string{"verdict", "anomalies"}
	emptyCards   = []string{"empty", "roles"}
)

// allClustersCards are the front page of a quorum with several HBase clusters.
var allClustersCards = []string{"clusters", "quorum-brief"}

// commonCards are the cards that every page has, in their order on the page.
var commonCards = []string{"nav", "headline", "state", "other-dashboards"}

// pageAt returns the page with the given path, or nil.
func pageAt(path string) *page {
	for _, p := range append([]*page{notFound, noTable, noMoment, emptyTimeline}, pages...) {
		if p.path == path {
			return p
		}
	}
	return nil
}

// renderedCard is a card as HTML.
type renderedCard struct {
	ID   string        `json:"id"`
	Hash string        `json:"hash"`
	HTML template.HTML `json:"html"` // what is inside the card's element; a template's output
}

// cardError is an error that is shown in place of a card, because the card's query to the quorum has failed.
type cardError struct{ error }

// asCardError wraps the error of a query in a cardError.
func asCardError[A any](answer A, err error) (A, error) {
	if err != nil {
		err = cardError{err}
	}
	return answer, err
}

// render writes the whole page.
func (v *pageView) render(w io.Writer) error {
	outer, err := v.draw(commonCards)
	if err != nil {
		return err
	}
	inner, err := v.draw(v.cards())
	if err != nil {
		return err
	}
	byID := make(map[string]renderedCard, len(outer))
	for _, d := range outer {
		byID[d.ID] = d
	}
	return templates().ExecuteTemplate(w, "page", struct {
		*pageView
		Outer map[string]renderedCard
		Inner []renderedCard
	}{v, byID, inner})
}

// draw renders cards.
func (v *pageView) draw(ids []string) ([]renderedCard, error) {
	all := make([]renderedCard, 0, len(ids))
	for _, id := range ids {
		var revision string
		if isCostly(id) && !v.IsPast() { // first, so that a change during the drawing outdates the card
			revision = v.revision(id)
		}
		if v.isEmpty(id) {
			all = append(all, renderedCard{ID: id, Hash: cmp.Or(revision, hash(nil))})
			continue
		}
		name := id
		if v.defers(id) {
			name, revision = "deferred", revision+deferredMark
		}
		html, err := execute(name, v)
		if problem := (cardError{}); errors.As(err, &problem) {
			html, err = execute("problem", struct{ Card, Problem string }{cmp.Or(headings[id], id), problem.Error()})
		}
		if err != nil {
			return nil, fmt.Errorf("the card %s: %w", id, err)
		}
		all = append(all, renderedCard{ID: id, Hash: cmp.Or(revision, hash([]byte(html))), HTML: html})
	}
	return all, nil
}

// execute returns a template's output.
func execute(name string, data any) (template.HTML, error) {
	var out bytes.Buffer
	err := templates().ExecuteTemplate(&out, name, data)
	return template.HTML(bytes.TrimSpace(out.Bytes())), err
}

// hash detects changes of content. It is not collision-resistant, but a collision would only delay an update.
func hash(body []byte) string {
	h := fnv.New64a()
	_, _ = h.Write(body) // never fails
	return strconv.FormatUint(h.Sum64(), 36)
}
