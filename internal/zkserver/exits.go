package zkserver

import (
	"context"
	"maps"
	"slices"
	"strconv"

	"github.com/hquorum/hquorum/internal/storage/notes"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// exits holds what RecordExits has added to departures. exitName names the notes.
const exits notes.Topic[exit] = "exit"

type exit struct {
	How    string `json:"how"`
	Reason string `json:"reason,omitempty"`
}

// exitName identifies a departure by its session, and by the millisecond in which its znode was created.
func exitName(session znode.SessionID, since int64) string {
	return session.Hex() + "-" + strconv.FormatInt(since, 10)
}

// RecordExits stores the Exit and the AbortReason of departures, which it identifies by Session and Since. All servers
// of the store then report those departures again. The additions are kept as long as the departures are.
func (s *Server) RecordExits(ctx context.Context, all []Departure) error {
	var ops []store.Op
	for _, d := range all {
		ops = append(ops, exits.Put(exitName(d.Session, d.Since.UnixMilli()), exit{d.Exit, d.AbortReason}))
	}
	return s.writeNotes(ctx, ops)
}

func (s *Server) writeNotes(ctx context.Context, ops []store.Op) error {
	for part := range slices.Chunk(ops, s.store.Limits().Ops) {
		if _, err := s.store.Commit(ctx, store.Txn{Ops: part}); err != nil {
			return err
		}
	}
	return nil
}

// withExit adds to a departure what RecordExits has stored.
func (s *Server) withExit(d Departure) Departure {
	e, _ := exits.Get(s.notes, exitName(d.Session, d.Since.UnixMilli()))
	d.Exit, d.AbortReason = e.How, e.Reason
	return d
}

// announceExits reports a departure to the followers of the tree again when its exit is recorded, until ctx ends.
func (s *Server) announceExits(ctx context.Context) {
	var known map[string]bool
	for {
		changed := s.notes.Changed()
		if now := exits.Names(s.notes); !maps.Equal(now, known) {
			s.repeatDepartures(func(e record.Ephemeral) bool {
				name := exitName(e.Session, e.Since)
				return now[name] && !known[name]
			})
			known = now
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

func (s *Server) repeatDepartures(chosen func(record.Ephemeral) bool) {
	s.replica.View(func(v *replica.View) {
		for stay, stored := range s.feed.renew(v, chosen) {
			if d, ok := departureOf(stay, stored); ok {
				s.followers.repeat(&d)
			}
		}
	})
}

// pruneExits deletes the notes whose departures have been forgotten.
func (s *Server) pruneExits() {
	unused := exits.Names(s.notes)
	s.replica.View(func(v *replica.View) {
		for stay := range v.Departures() {
			delete(unused, exitName(stay.Session, stay.Since))
		}
	})
	var ops []store.Op
	for name := range unused {
		ops = append(ops, exits.Delete(name))
	}
	_ = s.writeNotes(s.ctx, ops) // the next call tries again
}
