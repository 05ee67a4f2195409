package cli

import (
	"cmp"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor"
)

func showSessions(p *page, rows []*hbasemodel.Session) {
	t := newTable("SESSION", "ROLE", "SERVERS", "CLUSTER", "ADDRESS", "TIMEOUT", "LAST HEARTBEAT", "EXPIRES",
		"LONGEST SILENCE", "EPHEMERALS", "WATCHES", "REQUESTS", "QUEUED", "MEMBER").withMinor("REQUESTS", "WATCHES",
		"EPHEMERALS", "LONGEST SILENCE", "TIMEOUT", "CLUSTER", "MEMBER", "QUEUED", "LAST HEARTBEAT", "SESSION")
	untold := false
	for _, s := range rows {
		if !s.Told() {
			t.row(s.ID, s.Role, strings.Join(s.Servers, " "), s.Cluster, "", millis(s.TimeoutMs), "", "", "",
				len(s.Ephemerals), "", "", "", s.Keeper())
			untold = true
			continue
		}
		address := cell{text: s.Address}
		if !s.Connected {
			address = cell{"not connected", amber}
			if s.Address != "" {
				address.text = s.Address + " (gone)"
			}
		}
		expires := cell{text: p.ago(s.Expires)}
		if left := s.Expires.Sub(p.now).Milliseconds(); !s.Expires.IsZero() && left < s.TimeoutMs/3 {
			// A client pings after a third of its timeout: this one has missed two.
			expires.hue = red
		}
		t.row(s.ID, s.Role, strings.Join(s.Servers, " "), s.Cluster, address, millis(s.TimeoutMs), p.ago(s.Heard), expires, millis(s.SilenceMs),
			len(s.Ephemerals), s.Watches, s.Requests, some(s.Queued), s.Keeper())
	}
	p.printOr(t, "no sessions")
	if untold {
		p.note("Empty columns are known only to the member that the client is connected to.")
	}
}

// missing names the members whose part of an answer is missing.
func (p *page) missing(t apitypes.Completeness) {
	if len(t.Missing) > 0 {
		p.note("No answer from %s: details about the clients there are missing.", strings.Join(t.Missing, " and "))
	}
	if t.Note != "" {
		p.note("%s.", t.Note)
	}
}

// some is a count that matters only where it is not 0.
func some(n int) any {
	if n == 0 {
		return ""
	}
	return n
}

// shown is how many rows of a list without an end are printed.
const shown = 20

func showWatches(p *page, w *hbasemodel.Watches) {
	p.line("%s", textfmt.Count(w.Total, "watch", "watches"))
	if w.Total == 0 {
		return
	}
	p.line("")
	t := newTable("WATCHES", "ZNODE")
	paths := slices.SortedStableFunc(slices.Values(w.ByPath), func(a, b hbasemodel.PathCount) int { return cmp.Compare(b.Count, a.Count) })
	for _, r := range paths[:min(shown, len(paths))] {
		t.row(r.Count, r.Path)
	}
	p.print(t, "")
	p.more(len(paths))
	p.line("")
	t = newTable("WATCHES", "SESSION")
	sessions := slices.SortedStableFunc(slices.Values(w.BySession), func(a, b hbasemodel.SessionCount) int { return cmp.Compare(b.Count, a.Count) })
	for _, r := range sessions[:min(shown, len(sessions))] {
		t.row(r.Count, r.Session)
	}
	p.print(t, "")
	p.more(len(sessions))
}

func showWatchers(p *page, w *monitor.Watchers) {
	p.missing(w.Completeness)
	t := newTable("ZNODE", "SESSION", "KIND")
	for _, r := range w.Rows {
		t.row(r.Path, r.Session, strings.Join(r.Kinds, ", "))
	}
	p.printOr(t, "no watches are known")
	if limits := w.Limits(); limits != "" {
		p.note("%s", limits)
	}
}

// more says how many rows were left out.
func (p *page) more(all int) {
	if all > shown {
		p.note("and %d more: -o json lists all", all-shown)
	}
}
