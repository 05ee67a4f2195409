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

// This file maintains the records about the ephemeral znodes that Config.Noted selects. An arrival describes the owner
// of such a znode while it exists, and a departure says why it was deleted. An exit adds to a departure how the owner's
// process ended.

const (
	// presenceInterval is the time between two checks of which clients are connected.
	presenceInterval = 500 * time.Millisecond
	// absenceTimeout is how long a client without a connection must be silent to count as disconnected. A
	// client that switches servers is back sooner.
	absenceTimeout = time.Second
)

// updateArrivals keeps the arrivals of this server's clients up to date, so that the other servers can see whether
// those clients are connected. It runs until Close.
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
			server := a.Server
			switch {
			case client.Connected:
				server = s.cfg.ID
			case client.Heard >= absenceTimeout:
				server = ""
			}
			if server != a.Server {
				corrected := *a
				corrected.Server = server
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
	// maxDepartures is how many of the latest departures are kept for each cluster.
	maxDepartures = 10_000
	// pruneInterval is the time between two rounds of pruning, and pruneAtOnce is how many departures one request
	// deletes.
	pruneInterval = time.Minute
	pruneAtOnce   = 500
)

// pruneDepartures deletes the departures that are too old or too many, until Close. Only the writer deletes them, on
// behalf of all servers.
func (s *Server) pruneDepartures() {
	s.every(pruneInterval, func() {
		s.republishDepartures(noDepartures)
		if _, writes := s.committer.Head(); !writes || s.cfg.Noted == nil {
			return
		}
		old := s.oldDepartures(time.Now().Add(-s.cfg.KeepDepartures).UnixMilli())
		for part := range slices.Chunk(old, pruneAtOnce) {
			s.committer.Do(s.ctx, internalRequest(tree.ForgetDepartures{Znodes: part})) // the next round retries
		}
		s.pruneExits()
	})
}

// internalRequest returns a request that the server makes itself.
func internalRequest(op tree.Op) tree.Request {
	return tree.Request{Internal: true, Now: time.Now().UnixMilli(), Op: op}
}

// oldDepartures returns the departures that happened before since, or are not among the latest of their cluster. All
// deleted clusters count as one, so the size of the tree bounds what is kept.
func (s *Server) oldDepartures(since int64) []record.Ephemeral {
	type departure struct {
		ephemeral record.Ephemeral
		left      int64
		cluster   znode.Path
	}
	var all []departure
	s.replica.View(func(v *replica.View) {
		for ephemeral, d := range v.Departures() {
			cluster := s.clusterOf(ephemeral.Path)
			if v.Node(cluster) == nil {
				cluster = ""
			}
			all = append(all, departure{ephemeral, d.Left, cluster})
		}
	})
	slices.SortFunc(all, func(a, b departure) int {
		return cmp.Or(cmp.Compare(a.left, b.left), a.ephemeral.Compare(b.ephemeral))
	})
	var old []record.Ephemeral
	newer := map[znode.Path]int{}
	for _, d := range slices.Backward(all) {
		if newer[d.cluster]++; d.left < since || newer[d.cluster] > maxDepartures {
			old = append(old, d.ephemeral)
		}
	}
	slices.Reverse(old)
	return old
}

// exits is the topic of the notes that RecordExits writes. exitName returns their names.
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
			s.resendDepartures(func(e record.Ephemeral) bool {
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

// resendDepartures reports the chosen departures again, both in the feed and to the followers of the tree.
func (s *Server) resendDepartures(chosen func(record.Ephemeral) bool) {
	s.replica.View(func(v *replica.View) {
		for ephemeral, stored := range s.feed.republish(v, chosen) {
			if d, ok := departureOf(ephemeral, stored); ok {
				s.followers.repeat(&d)
			}
		}
	})
}

// pruneExits deletes the notes whose departures have been forgotten.
func (s *Server) pruneExits() {
	unused := exits.Names(s.notes)
	s.replica.View(func(v *replica.View) {
		for ephemeral := range v.Departures() {
			delete(unused, exitName(ephemeral.Session, ephemeral.Since))
		}
	})
	var ops []store.Op
	for name := range unused {
		ops = append(ops, exits.Delete(name))
	}
	_ = s.writeNotes(s.ctx, ops) // the next call tries again
}
