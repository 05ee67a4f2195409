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

// Board is where the members of a quorum leave notes for each other.
type Board interface {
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
	// claimDelay is how long a member waits after its first note, in case another one has begun at the same moment.
	claimDelay = 2 * time.Second
	// maxNoteBytes bounds an uncompressed note.
	maxNoteBytes = 64 << 20
)

// report is the note on probesTopic. The note on inventoryTopic is a map of inventories by parent.
type report struct {
	// At makes each note differ from the last.
	At     time.Time                     `json:"at"`
	Probes map[string]*hbasemodel.Probes `json:"probes"`
	// Logins are the parents of the clusters that were called with credentials.
	Logins []string `json:"logins,omitempty"`
}

// sharing lets one member, the leader, visit the servers for all. A member takes over if no other member has a fresh
// note. If several do so at once, the one with the lowest ID stays.
type sharing struct {
	board   Board
	leading bool
	// mayVisit is the earliest time at which this member may visit a server.
	mayVisit time.Time

	// What the other members have posted.
	notes     map[string]sighting // on probesTopic, by id
	report    report
	inventory struct {
		note     []byte
		byParent map[string]*hbasemodel.Inventory
	}

	// What this member has posted last.
	posted          report
	postedInventory map[string]*hbasemodel.Inventory
	failing         bool
}

// sighting is a note, with the time at which it last changed.
type sighting struct {
	note  []byte
	since time.Time
}

// follow reports whether another member is the leader. If so, it adopts that member's results.
func (s *sharing) follow(p *Prober, now time.Time) bool {
	if s.board == nil {
		return false
	}
	before, leader := s.notes, ""
	s.notes = map[string]sighting{}
	for id, note := range s.board.Peers(probesTopic) {
		seen := before[id]
		if !bytes.Equal(seen.note, note) {
			seen = sighting{note, now}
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
	if seen := s.notes[leader]; s.leading || seen.since.Equal(now) || s.report.Probes == nil {
		s.report = decode[report](seen.note)
		for _, parent := range s.report.Logins {
			p.o.Model.NoteLogin(parent)
		}
	}
	if note := s.board.Peers(inventoryTopic)[leader]; !bytes.Equal(note, s.inventory.note) {
		s.inventory.note, s.inventory.byParent = note, decode[map[string]*hbasemodel.Inventory](note)
	}
	s.leading, s.mayVisit = false, now.Add(visitInterval) // the leader may have called any server just now
	for parent, c := range p.clusters {
		p.forgetServers(c)
		c.probes, c.inventory = s.report.Probes[parent], s.inventory.byParent[parent]
	}
	return true
}

// lead makes this member the leader, starting from the previous leader's results.
func (s *sharing) lead(p *Prober, now time.Time) {
	if s.leading {
		return
	}
	s.leading, s.posted, s.postedInventory = true, report{}, nil
	if len(s.notes) > 0 && s.mayVisit.Before(now.Add(claimDelay)) {
		s.mayVisit = now.Add(claimDelay)
	}
	for _, c := range p.clusters {
		if c.changed, c.coprocessors = true, (coprocessors{}); c.probes == nil {
			continue
		}
		last := c.probes
		c.master = last.Master
		c.census = census{survey: c.census.survey, result: last.Census, strays: last.Strays, unread: last.Unread}
		c.writes = writes{survey: c.writes.survey, hung: last.Hung, unknown: last.HungUnknown}
	}
}

// post shares new results with the other members. A single server writes nothing.
func (s *sharing) post(ctx context.Context, p *Prober, now time.Time) {
	if len(s.notes) == 0 {
		s.posted, s.postedInventory = report{}, nil
		return
	}
	found := report{At: now, Probes: map[string]*hbasemodel.Probes{}}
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
	if err != nil && !s.failing {
		p.o.Log.Warn().Err(err).Msg("cannot share the results of the HBase checks with the other members")
	}
	s.failing = err != nil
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
