package zkserver

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/hquorum/hquorum/internal/storage/notes"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

const (
	// presenceInterval is the time between two checks of which clients are connected.
	presenceInterval = 500 * time.Millisecond
	// absenceTimeout is how long a client without a connection must be silent to count as disconnected. A
	// client that switches servers is back sooner.
	absenceTimeout = time.Second
)

// updateArrivals records in the arrivals of noted znodes whether this server's clients are connected, which
// the other servers cannot see. It runs until Close.
func (s *Server) updateArrivals() {
	if s.cfg.Noted == nil {
		return
	}
	s.every(presenceInterval, func() {
		for _, r := range s.outdatedArrivals() {
			s.committer.Do(s.ctx, r) // the next round retries
		}
	})
}

// outdatedArrivals returns the requests that correct outdated arrivals, in a fixed order.
func (s *Server) outdatedArrivals() []tree.Request {
	var outdated []tree.Request
	s.replica.View(func(v *replica.View) {
		for ephemeral, a := range v.Arrivals() {
			client, ours := s.sessions.Info(ephemeral.Session)
			rec := v.Session(ephemeral.Session)
			if !ours || rec == nil || rec.Server != s.cfg.ID {
				continue
			}
			shim := a.Server
			switch {
			case client.Connected:
				shim = s.cfg.ID
			case client.Heard >= absenceTimeout:
				shim = ""
			}
			if shim != a.Server {
				corrected := *a
				corrected.Server = shim
				r := internalRequest(tree.SetArrival{Ephemeral: ephemeral, Arrival: corrected})
				r.Epoch = rec.Epoch // the request fails if the session has moved by then
				outdated = append(outdated, r)
			}
		}
	})
	slices.SortFunc(outdated, func(a, b tree.Request) int {
		return a.Op.(tree.SetArrival).Ephemeral.Compare(b.Op.(tree.SetArrival).Ephemeral)
	})
	return outdated
}

const (
	// maxDepartures is how many departures are kept for each cluster: the latest.
	maxDepartures = 10_000
	// pruneInterval is the time between two looks for those to be forgotten, and pruneAtOnce
	// how many a request forgets.
	pruneInterval = time.Minute
	pruneAtOnce   = 500
)

// pruneDepartures forgets the departures that are too old or too many, until Close. The server
// that writes does so for all.
func (s *Server) pruneDepartures() {
	s.every(pruneInterval, func() {
		s.renewFeed(noDepartures)
		if _, writes := s.committer.Head(); !writes || s.cfg.Noted == nil {
			return
		}
		old := s.oldDepartures(time.Now().Add(-s.cfg.KeepDepartures).UnixMilli())
		for part := range slices.Chunk(old, pruneAtOnce) {
			s.committer.Do(s.ctx, internalRequest(tree.ForgetDepartures{Znodes: part})) // or the next time
		}
		s.pruneExits()
	})
}

// internalRequest is a request of this server's.
func internalRequest(op tree.Op) tree.Request {
	return tree.Request{Internal: true, Now: time.Now().UnixMilli(), Op: op}
}

// oldDepartures returns those that were before the time since, or are not among the latest of their cluster. The
// clusters that have been deleted count as one, so the size of the tree bounds what is kept.
func (s *Server) oldDepartures(since int64) []record.Ephemeral {
	type departure struct {
		stay    record.Ephemeral
		left    int64
		cluster znode.Path
	}
	var all []departure
	s.replica.View(func(v *replica.View) {
		for stay, d := range v.Departures() {
			cluster := s.clusterOf(stay.Path)
			if v.Node(cluster) == nil {
				cluster = ""
			}
			all = append(all, departure{stay, d.Left, cluster})
		}
	})
	slices.SortFunc(all, func(a, b departure) int {
		return cmp.Or(cmp.Compare(a.left, b.left), a.stay.Compare(b.stay))
	})
	var old []record.Ephemeral
	newer := map[znode.Path]int{}
	for _, d := range slices.Backward(all) {
		if newer[d.cluster]++; d.left < since || newer[d.cluster] > maxDepartures {
			old = append(old, d.stay)
		}
	}
	slices.Reverse(old)
	return old
}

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
