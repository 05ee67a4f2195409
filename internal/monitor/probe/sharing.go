package probe

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"io"
	"maps"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
)

// This file lets one member of the quorum run the checks for all.
//
// That member is called the leader here, and need not be etcd's leader. It posts its results as a note, and the others
// adopt them. A member takes over if no other member has a fresh note. If several do so at once, the one with the
// lowest ID remains the leader.

// Notes is where the members of a quorum leave notes for each other.
type Notes interface {
	// ID returns this member's ID.
	ID() string
	// Peers returns the notes on a topic of all other live members, by their ids. A member without a note has nil.
	Peers(topic string) map[string][]byte
	// Post replaces this member's note on a topic.
	Post(ctx context.Context, topic string, note []byte) error
}

const (
	probesTopic    = "probes"
	inventoryTopic = "inventory"
	// minPostInterval is the shortest time between two notes. The longest is visitInterval.
	minPostInterval = 2 * time.Second
	// takeoverTimeout is how long a member's note may stay the same before another member takes over.
	takeoverTimeout = 2*visitInterval + 15*time.Second
	// claimDelay is how long a new leader waits before its first visit, in case another member has taken over at the
	// same moment.
	claimDelay = 2 * time.Second
	// maxNoteBytes bounds an uncompressed note.
	maxNoteBytes = 64 << 20
)

// resultsNote is the note on probesTopic. The note on inventoryTopic is a map of inventories by parent.
type resultsNote struct {
	// At makes each note differ from the last.
	At     time.Time                     `json:"at"`
	Probes map[string]*hbasemodel.Probes `json:"probes"`
	// Logins are the parents of the clusters that were called with credentials.
	Logins []string `json:"logins,omitempty"`
}

// coordinator is one member's state in sharing the checks. It belongs to the Prober's goroutine.
type coordinator struct {
	board   Notes
	leading bool
	// visitNotBefore is the earliest time at which this member may visit a server.
	visitNotBefore time.Time

	// What the other members have posted.
	notes         map[string]observedNote // on probesTopic, by id
	leaderResults resultsNote
	inventory     struct {
		note     []byte
		byParent map[string]*hbasemodel.Inventory
	}

	// What this member has posted last.
	posted          resultsNote
	postedInventory map[string]*hbasemodel.Inventory
	postFailed      bool
}

// observedNote is another member's note, with the time at which this member last saw it change.
type observedNote struct {
	note  []byte
	since time.Time
}

// follow reports whether another member is the leader. If so, it adopts that member's results.
func (s *coordinator) follow(p *Prober, now time.Time) bool {
	if s.board == nil {
		return false
	}
	before, leader := s.notes, ""
	s.notes = map[string]observedNote{}
	for id, note := range s.board.Peers(probesTopic) {
		seen := before[id]
		if !bytes.Equal(seen.note, note) {
			seen = observedNote{note, now}
		}
		s.notes[id] = seen
		if note != nil && now.Sub(seen.since) < takeoverTimeout && (leader == "" || id < leader) {
			leader = id
		}
	}
	if leader == "" || s.leading && s.board.ID() < leader {
		s.lead(p, now)
		return false
	}
	if seen := s.notes[leader]; s.leading || seen.since.Equal(now) || s.leaderResults.Probes == nil {
		s.leaderResults = decode[resultsNote](seen.note)
		for _, parent := range s.leaderResults.Logins {
			p.o.Model.Writer().NoteLogin(parent)
		}
	}
	if note := s.board.Peers(inventoryTopic)[leader]; !bytes.Equal(note, s.inventory.note) {
		s.inventory.note, s.inventory.byParent = note, decode[map[string]*hbasemodel.Inventory](note)
	}
	// The leader may have called any server just now, unless its next note is overdue.
	overdue := max(now.Sub(s.notes[leader].since)-visitInterval, 0)
	s.leading, s.visitNotBefore = false, now.Add(visitInterval-overdue)
	for parent, c := range p.clusters {
		p.forgetServers(c)
		c.probes, c.inventory = s.leaderResults.Probes[parent], s.inventory.byParent[parent]
	}
	return true
}

// lead makes this member the leader, starting from the previous leader's results.
func (s *coordinator) lead(p *Prober, now time.Time) {
	if s.leading {
		return
	}
	s.leading, s.posted, s.postedInventory = true, resultsNote{}, nil
	if len(s.notes) > 0 && s.visitNotBefore.Before(now.Add(claimDelay)) {
		s.visitNotBefore = now.Add(claimDelay)
	}
	for _, c := range p.clusters {
		if c.changed, c.coprocessors = true, (coprocessors{}); c.probes == nil {
			continue
		}
		last := c.probes
		c.master, c.digest = last.Master, digest{result: last.Reports}
		c.regionCheck = regionCheck{
			schedule: c.regionCheck.schedule, result: last.Census, strays: last.Strays, unreadReason: last.Unread,
		}
		c.writes = writeCheck{schedule: c.writes.schedule, hung: last.Hung, unknownReason: last.HungUnknown}
	}
}

// post shares new results with the other members. A single server writes nothing.
func (s *coordinator) post(ctx context.Context, p *Prober, now time.Time) {
	if len(s.notes) == 0 {
		s.posted, s.postedInventory = resultsNote{}, nil
		return
	}
	found := resultsNote{At: now, Probes: map[string]*hbasemodel.Probes{}}
	inventories := map[string]*hbasemodel.Inventory{}
	for parent, c := range p.clusters {
		found.Probes[parent], inventories[parent] = c.probes, c.inventory
		if p.o.Model.Secrecy(parent).Login {
			found.Logins = append(found.Logins, parent)
		}
	}
	age := now.Sub(s.posted.At)
	if age < minPostInterval || age < visitInterval && maps.Equal(found.Probes, s.posted.Probes) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, minPostInterval)
	defer cancel()
	s.posted = found // after an error, the next try comes with the next change
	err := s.board.Post(ctx, probesTopic, encode(found))
	if err == nil && !maps.Equal(inventories, s.postedInventory) {
		if err = s.board.Post(ctx, inventoryTopic, encode(inventories)); err == nil {
			s.postedInventory = inventories
		}
	}
	if err != nil && !s.postFailed {
		p.o.Log.Warn().Err(err).Msg("cannot share the results of the HBase checks with the other members")
	}
	s.postFailed = err != nil
}

// encode returns compressed JSON. The names of servers and tables have much in common.
func encode(v any) []byte {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_ = json.NewEncoder(w).Encode(v) // plain data, into memory
	_ = w.Close()
	return b.Bytes()
}

// decode returns the zero value for a note that it cannot read.
func decode[T any](note []byte) (v T) {
	r, err := gzip.NewReader(bytes.NewReader(note))
	if err != nil || json.NewDecoder(io.LimitReader(r, maxNoteBytes)).Decode(&v) != nil {
		return *new(T)
	}
	return v
}
