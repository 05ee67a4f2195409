package zksource

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
)

func advised(err error) error {
	if errors.Is(err, errRefused) {
		return fmt.Errorf("%w; add cons, dump and wchc to 4lw.commands.whitelist, or ask hquorum %s", err,
			textfmt.AdminPort())
	}
	return err
}

// Sessions implements hbasemodel.Quorum from the four-letter words cons, dump and
// wchc of every server, sorted by id. A server that does not answer, while another
// does, is passed over; without wchc the watches of each are 0. It takes nine
// seconds at most.
func (s *Source) Sessions(ctx context.Context) ([]*hbasemodel.Session, error) {
	cons, err := s.ask(ctx, "cons")
	if err != nil {
		return nil, advised(err)
	}
	dumps, err := s.ask(ctx, "dump")
	if err != nil {
		return nil, advised(err)
	}
	now := time.Now()
	sessions := map[hbasemodel.SessionID]*hbasemodel.Session{}
	for _, c := range cons {
		for _, found := range parseCons(c.text, c.server, now) {
			if old := sessions[found.ID]; old == nil || found.Established.After(old.Established) {
				sessions[found.ID] = found // it has moved from one server to another
			}
		}
	}
	for _, d := range dumps {
		merge(sessions, parseDump(d.text))
	}
	if watches, err := s.Watches(ctx); err == nil {
		for _, w := range watches.BySession {
			if session := sessions[w.Session]; session != nil {
				session.Watches = w.Count
			}
		}
	}
	return slices.SortedFunc(maps.Values(sessions), func(a, b *hbasemodel.Session) int { return cmp.Compare(uint64(a.ID), uint64(b.ID)) }), nil
}

// merge adds what one server's dump tells.
func merge(sessions map[hbasemodel.SessionID]*hbasemodel.Session, dump map[hbasemodel.SessionID]*dumped) {
	for id, d := range dump {
		session := sessions[id]
		if session == nil {
			session = &hbasemodel.Session{ID: id}
			sessions[id] = session
		}
		session.TimeoutMs = cmp.Or(session.TimeoutMs, d.timeoutMs)
		if d.expires.After(session.Expires) {
			session.Expires = d.expires
		}
		if len(d.ephemerals) > len(session.Ephemerals) { // all servers tell the same, some later
			session.Ephemerals = d.ephemerals
		}
	}
}
