package peerstatus

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/member"
)

// card is the note that a server posts about itself.
type card struct {
	Name, Address string
	// Began is when the server started.
	Began time.Time
}

// readCards reads the notes of the live servers, and returns their IDs. A server that has restarted has two notes for
// a few seconds, and the new one wins. If their order is not known, the one that remains wins in the end.
func (c *Collector) readCards(notes map[string][]byte) (live map[string]bool) {
	live = map[string]bool{}
	var all []*other
	for id, note := range notes {
		live[id] = true
		o := &other{id: id, silent: time.Now()}
		err := json.Unmarshal(note, &o.card)
		if err == nil {
			all = append(all, o)
		}
	}
	slices.SortFunc(all, func(a, b *other) int { return a.Began.Compare(b.Began) })
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, o := range all {
		known := c.others[o.Name]
		if o.Name != c.o.Name && (known == nil || c.names[o.id] == "" || !live[known.id]) {
			c.others[o.Name] = o
		}
		c.names[o.id] = o.Name
	}
	return live
}

// presumeCards stands in for the cards of members that have started while etcd is full, and so cannot post one. Unless
// --relay-listen says otherwise, a member takes questions at its peer port.
func (c *Collector) presumeCards(members []member.PeerState) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range members {
		if m.Greeting != nil && !m.Self && c.others[m.Name] == nil {
			presumed := card{Name: m.Name, Address: m.Greeting.Own()}
			c.others[m.Name] = &other{card: presumed, silent: time.Now()}
		}
	}
}
