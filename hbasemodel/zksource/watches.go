package zksource

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
)

// Watches implements hbasemodel.Quorum from the four-letter word wchc of every
// server, or wchp where that is not allowed. Both tell watches of data alone, not
// those of children (DataTree.dumpWatches).
func (s *Source) Watches(ctx context.Context) (*hbasemodel.Watches, error) {
	answers, err := s.ask(ctx, "wchc")
	if errors.Is(err, hbasemodel.ErrNotTold) {
		if byPath, other := s.ask(ctx, "wchp"); other == nil {
			answers, err = byPath, nil
		}
	}
	if err != nil {
		return nil, advised(err)
	}
	t := tally{sessions: map[hbasemodel.SessionID]int{}, paths: map[string]int{}, trace: sourceapi.TraceOf(ctx)}
	for _, server := range s.o.Servers {
		if !slices.ContainsFunc(answers, func(a said) bool { return a.server == server }) {
			t.trace.Miss(server)
		}
	}
	for _, a := range answers {
		t.add(a.text)
	}
	return t.watches(), nil
}

// tally counts pairs of a session and a path.
type tally struct {
	total    int
	sessions map[hbasemodel.SessionID]int
	paths    map[string]int
	trace    *sourceapi.Trace
}

// add reads lines, each of them a session with its paths below it, or a path with
// its sessions; what is below is behind a tab.
func (t *tally) add(text string) {
	above := ""
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, "\r\n")
		below, ok := strings.CutPrefix(line, "\t")
		if !ok {
			above = line
			continue
		}
		session, path := above, below
		if strings.HasPrefix(above, "/") {
			session, path = below, above
		}
		id, ok := parseID(session)
		if !ok || !strings.HasPrefix(path, "/") {
			continue
		}
		t.trace.Add(id, path)
		t.total++
		t.sessions[id]++
		t.paths[path]++
	}
}

func (t *tally) watches() *hbasemodel.Watches {
	w := &hbasemodel.Watches{Total: t.total, BySession: []hbasemodel.SessionCount{}, ByPath: []hbasemodel.PathCount{}}
	for id, count := range t.sessions {
		w.BySession = append(w.BySession, hbasemodel.SessionCount{Session: id, Count: count})
	}
	slices.SortFunc(w.BySession, func(a, b hbasemodel.SessionCount) int { return cmp.Compare(uint64(a.Session), uint64(b.Session)) })
	for _, path := range slices.Sorted(maps.Keys(t.paths)) {
		w.ByPath = append(w.ByPath, hbasemodel.PathCount{Path: path, Count: t.paths[path]})
	}
	return w
}
