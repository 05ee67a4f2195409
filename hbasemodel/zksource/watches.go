package zksource

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel"
)

// Watches implements hbasemodel.Quorum from the four-letter word wchc of every
// server, or wchp where that is not allowed. Both tell watches of data alone, not
// those of children (DataTree.dumpWatches).
func (s *Source) Watches(ctx context.Context) (*hbasemodel.Watches, error) {
	answers, err := s.askWatches(ctx)
	if err != nil {
		return nil, err
	}
	t := tally{sessions: map[hbasemodel.SessionID]int{}, paths: map[string]int{}}
	eachWatch(answers, t.add)
	return t.watches(), nil
}

// ListWatches returns the watches that f selects. It has the same source and the same limits as Watches.
func (s *Source) ListWatches(ctx context.Context, f hbasemodel.WatchFilter) (hbasemodel.WatchList, error) {
	list := hbasemodel.WatchList{DataOnly: true}
	answers, err := s.askWatches(ctx)
	if err != nil {
		return list, err
	}
	for _, server := range s.o.Servers {
		if !slices.ContainsFunc(answers, func(a said) bool { return a.server == server }) {
			list.Missing = append(list.Missing, server)
		}
	}
	eachWatch(answers, func(id hbasemodel.SessionID, path string) {
		if cmp.Or(f.Path, path) == path && (len(f.Sessions) == 0 || slices.Contains(f.Sessions, id)) {
			list.Rows = append(list.Rows, hbasemodel.Watch{Path: path, Session: id})
		}
	})
	return list, nil
}

// askWatches returns the servers' answers to wchc, or else to wchp.
func (s *Source) askWatches(ctx context.Context) ([]said, error) {
	answers, err := s.ask(ctx, "wchc")
	if errors.Is(err, hbasemodel.ErrNotTold) {
		if byPath, other := s.ask(ctx, "wchp"); other == nil {
			return byPath, nil
		}
	}
	if err != nil {
		return nil, advised(err)
	}
	return answers, nil
}

// tally counts pairs of a session and a path.
type tally struct {
	total    int
	sessions map[hbasemodel.SessionID]int
	paths    map[string]int
}

func (t *tally) add(id hbasemodel.SessionID, path string) {
	t.total++
	t.sessions[id]++
	t.paths[path]++
}

// eachWatch parses the answers. They list each session with its paths, or each path with its sessions. The inner
// lines begin with a tab.
func eachWatch(answers []said, found func(id hbasemodel.SessionID, path string)) {
	for _, a := range answers {
		above := ""
		for line := range strings.Lines(a.text) {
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
			if id, ok := parseID(session); ok && strings.HasPrefix(path, "/") {
				found(id, path)
			}
		}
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
