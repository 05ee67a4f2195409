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

// page is one of the dashboard's pages.
type page struct {
	path  string // below the dashboard's own, "" for the overview
	title string
	short string // for a phone
	key   string // with g before it, opens the page
	// cards are the ids of the page's parts, which are also the names of their templates.
	cards []string
	// whole: the page is of the quorum rather than of a cluster, and there is
	// something to see where no cluster is.
	whole bool
	// below: the page that leads to this one, where none of the ways does; "" for the
	// others.
	below string
	// beat is how often the page is looked at where nothing tells of a change, for
	// what changes by itself: when a session was heard.
	beat time.Duration
}

// lively is how often what changes by itself is sent, calm is how often a stream
// says that it is still there.
const (
	lively = 2 * time.Second
	calm   = 10 * time.Second
)

var pages = []*page{
	{path: "", title: "Overview", short: "Overview", key: "o", beat: lively, cards: []string{
		"verdict", "census", "meta", "anomalies", "grid", "departures", "master", "work", "replication-brief",
		"tables-brief", "facts",
	}},
	{path: "servers", title: "Region servers", short: "Servers", key: "r", beat: lively, cards: []string{"grid", "departures", "draining", "servers"}},
	{path: "incident", title: "Incident", short: "Incident", key: "i", beat: calm, cards: []string{"period", "incident"}},
	{path: "timeline", title: "Timeline", short: "Timeline", key: "t", beat: calm, cards: []string{"chart", "events", "terms", "departures"}},
	{path: "tables", title: "Tables", short: "Tables", key: "b", beat: calm, cards: []string{"tables", "namespaces"}},
	{path: "replication", title: "Replication", short: "Replication", key: "p", beat: calm, cards: []string{"peers", "queues"}},
	{path: "sessions", title: "Sessions", short: "Sessions", key: "s", beat: lively, whole: true, cards: []string{"roles", "sessions", "watches", "traffic"}},
	{path: "quorum", title: "Quorum", short: "Quorum", key: "q", beat: lively, whole: true, cards: []string{"members", "member-events"}},
	{path: "doctor", title: "Doctor", short: "Doctor", key: "d", beat: calm, cards: []string{"findings", "rules", "sizes"}},
	{path: "znodes", title: "Znodes", short: "Znodes", key: "z", beat: lively, whole: true, cards: []string{
		"tree", "znode", "changes", "watchers",
	}},
	{path: "others", title: "Other applications", short: "Others", key: "h", beat: calm, whole: true, cards: []string{"others"}},
	{path: "table", title: "Table", below: "tables", beat: calm, cards: []string{"schema", "regions"}},
}

// headings are those of cards where the quorum, which is asked for them, does not answer.
var headings = map[string]string{
	"roles": "Sessions by role", "sessions": "Sessions", "watches": "Watches", "traffic": "Unusual clients", "tree": "Tree", "others": "Other applications",
	"incident": "Incident", "changes": "Changes", "watchers": "Watchers",
}

// lost is shown for an address that is none, noTable for a table that is none, and noMoment for a moment of which
// nothing is known.
var (
	lost     = &page{path: "lost", title: "No such page", beat: calm, whole: true, cards: []string{"lost"}}
	noTable  = &page{path: "no-table", title: "No such table", below: "tables", beat: calm, cards: []string{"no-table"}}
	noMoment = &page{path: "no-moment", title: "No data for this time", beat: calm, whole: true, cards: []string{"no-moment"}}
	// emptyTimeline keeps the chart where nothing is known of a moment, or there was no cluster then.
	emptyTimeline = &page{
		path: "empty-timeline", title: "Timeline", below: "timeline", beat: calm, whole: true,
		cards: []string{"no-moment", "chart"},
	}
)

// Where a page is of a cluster and there is none, this is shown instead.
var (
	waiting = []string{"loading"}
	deleted = []string{"verdict", "anomalies"}
	nothing = []string{"empty", "roles"}
)

// always are the cards that every page has, in the order in which they stand on it.
var always = []string{"nav", "headline", "state"}

// pageAt gives the page with a path, nil for none.
func pageAt(path string) *page {
	for _, p := range append([]*page{lost, noTable, noMoment, emptyTimeline}, pages...) {
		if p.path == path {
			return p
		}
	}
	return nil
}

// drawn is a card as HTML.
type drawn struct {
	ID   string        `json:"id"`
	Hash string        `json:"hash"`
	HTML template.HTML `json:"html"` // what is inside the card's element; a template's output
}

// unanswered is an error that is shown in the place of a card, since the quorum did not
// answer what the card asks it.
type unanswered struct{ error }

// answered makes the error of a question one that is shown.
func answered[A any](answer A, err error) (A, error) {
	if err != nil {
		err = unanswered{err}
	}
	return answer, err
}

// render writes the whole page.
func (v *pageView) render(w io.Writer) error {
	outer, err := v.draw(always)
	if err != nil {
		return err
	}
	inner, err := v.draw(v.cards())
	if err != nil {
		return err
	}
	byID := make(map[string]drawn, len(outer))
	for _, d := range outer {
		byID[d.ID] = d
	}
	return templates.ExecuteTemplate(w, "page", struct {
		*pageView
		Outer map[string]drawn
		Inner []drawn
	}{v, byID, inner})
}

// draw renders cards.
func (v *pageView) draw(ids []string) ([]drawn, error) {
	all := make([]drawn, 0, len(ids))
	for _, id := range ids {
		var revision string
		if isCostly(id) && !v.IsPast() { // first, so that a change during the drawing outdates the card
			revision = v.revision(id)
		}
		if v.isEmpty(id) {
			all = append(all, drawn{ID: id, Hash: cmp.Or(revision, hash(nil))})
			continue
		}
		name := id
		if v.defers(id) {
			name, revision = "deferred", revision+deferredMark
		}
		html, err := execute(name, v)
		if problem := (unanswered{}); errors.As(err, &problem) {
			html, err = execute("problem", struct{ Card, Problem string }{cmp.Or(headings[id], id), problem.Error()})
		}
		if err != nil {
			return nil, fmt.Errorf("the card %s: %w", id, err)
		}
		all = append(all, drawn{ID: id, Hash: cmp.Or(revision, hash([]byte(html))), HTML: html})
	}
	return all, nil
}

// execute gives what a template writes.
func execute(name string, data any) (template.HTML, error) {
	var out bytes.Buffer
	err := templates.ExecuteTemplate(&out, name, data)
	return template.HTML(bytes.TrimSpace(out.Bytes())), err
}

// hash tells two contents apart. It keeps nobody from making two that are alike,
// which would only be shown late.
func hash(body []byte) string {
	h := fnv.New64a()
	_, _ = h.Write(body) // never fails
	return strconv.FormatUint(h.Sum64(), 36)
}
