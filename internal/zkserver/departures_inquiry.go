package zkserver

import (
	"cmp"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/conn"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file answers clients that ask for departures with a getData of a proto.DeparturesPath. They page through a feed
// with a cursor, and see only what the ACLs or the admin port would show them anyway.

// Publicity describes what a server's admin port shows to anybody. Clients that ask for departures may see that, too.
// Its methods must be safe for concurrent use, and are called without a lock.
type Publicity interface {
	// MemberName returns the name of the server with an ID, or "".
	MemberName(id string) string
	// Shows reports whether a cluster's servers are public, and whether the reasons for their aborts are.
	Shows(cluster znode.Path) (servers, abortReasons bool)
}

// SetPublicity lets clients see the details of departures that p declares public. Before the first call, none are.
func (s *Server) SetPublicity(p Publicity) {
	s.publicity.Store(&p)
	s.republishDepartures(allDepartures)
}

// noPublicity is the Publicity of a server without an admin port.
type noPublicity struct{}

func (noPublicity) MemberName(string) string { return "" }

func (noPublicity) Shows(znode.Path) (servers, abortReasons bool) { return false, false }

// answerInquiry implements conn.Options.Departures.
func (s *Server) answerInquiry(q conn.Inquiry) (data []byte) {
	if s.cfg.Noted != nil {
		s.observers.hooks.Try(func() { data, _ = json.Marshal(s.departuresFor(q)) }) // plain data
	}
	return data
}

// departuresFor returns the departures that a client may see. The client must be allowed to read the departed znode's
// parent. Unless the cluster's servers are public, it must also be allowed to read the parent's ancestors, and the
// znodes of the cluster's current servers.
func (s *Server) departuresFor(q conn.Inquiry) proto.Departures[departureRow] {
	var public Publicity = noPublicity{}
	if p := s.publicity.Load(); p != nil {
		public = *p
	}
	found, answer := s.findDepartures(q)
	for _, f := range found {
		d, ok := departureOf(f.Ephemeral, f.stored)
		if !ok {
			continue
		}
		var servers, reasons bool
		if d = s.Corrected(d); f.protected || d.AbortReason != "" {
			servers, reasons = public.Shows(s.clusterOf(d.Path))
		}
		if f.protected && !servers {
			answer.Withheld = true
			continue
		}
		if !reasons {
			d.AbortReason = ""
		}
		answer.Rows = append(answer.Rows, rowOf(d, public.MemberName(d.Shim)))
	}
	return answer
}

// foundDeparture is the departure of a znode whose parent the client may read. protected means that the client fails
// one of the other conditions of departuresFor.
type foundDeparture struct {
	record.Ephemeral
	stored    *record.Departure
	protected bool
}

// findDepartures does the part of departuresFor that needs the replica's lock.
func (s *Server) findDepartures(q conn.Inquiry) (found []foundDeparture, answer proto.Departures[departureRow]) {
	s.replica.View(func(v *replica.View) {
		page, cursor, more := s.feed.after(q.Cursor, q.Root)
		if answer.Cursor, answer.More = cursor, more; len(page) == 0 {
			return
		}
		closed := s.protectedClusters(v, q.MayRead)
		for _, e := range page {
			stored, parent := v.Departure(e), v.Node(e.Path.Parent())
			if stored == nil {
				continue
			}
			if parent == nil || !q.MayRead(parent.ACL) {
				answer.Withheld = true
				continue
			}
			protected := closed[s.clusterOf(e.Path)] || parent.Czxid > stored.Czxid // it had another parent then
			for p := e.Path.Parent(); p != znode.Root && !protected; p = p.Parent() {
				protected = !q.MayRead(v.Node(p).ACL)
			}
			found = append(found, foundDeparture{e, stored, protected})
		}
	})
	return found, answer
}

// protectedClusters returns the clusters that have a server whose znode the client may not read.
func (s *Server) protectedClusters(v *replica.View, mayRead func([]znode.ACL) bool) map[znode.Path]bool {
	if readsAll(v, mayRead) {
		return nil
	}
	closed := map[znode.Path]bool{}
	for e := range v.Arrivals() {
		if cluster := s.clusterOf(e.Path); !closed[cluster] {
			n := v.Node(e.Path)
			closed[cluster] = n != nil && !mayRead(n.ACL)
		}
	}
	return closed
}

// readsAll reports whether the client may read every znode. A tree has far fewer ACLs than servers.
func readsAll(v *replica.View, mayRead func([]znode.ACL) bool) bool {
	for acl := range v.ACLs() {
		if !mayRead(acl) {
			return false
		}
	}
	return true
}

func (s *Server) clusterOf(p znode.Path) znode.Path {
	if s.cfg.ProcessCluster == nil {
		return p.Parent()
	}
	return s.cfg.ProcessCluster(p)
}

// departureRow is a row of proto.Departures.
type departureRow struct {
	Path        znode.Path `json:"path"`
	Session     string     `json:"session"`
	Since       time.Time  `json:"since,omitzero"`
	Left        time.Time  `json:"left,omitzero"`
	Czxid       znode.Zxid `json:"czxid,omitempty"`
	Cause       Cause      `json:"cause"`
	Address     string     `json:"address,omitempty"`
	TimeoutMs   int64      `json:"timeoutMs,omitempty"`
	Heard       time.Time  `json:"heard,omitzero"`
	SilenceMs   int64      `json:"silenceMs,omitempty"`
	Connection  Connection `json:"connection,omitempty"`
	Crashed     bool       `json:"crashed,omitempty"`
	Returned    time.Time  `json:"returned,omitzero"`
	EndedBy     string     `json:"endedBy,omitempty"`
	Paused      bool       `json:"paused,omitempty"`
	MachineLost time.Time  `json:"machineLost,omitzero"`
	Limit       string     `json:"limit,omitempty"`
	By          string     `json:"by"`
	ByAddress   string     `json:"byAddress,omitempty"`
	Shim        string     `json:"shim,omitempty"`
	Member      string     `json:"member,omitempty"`
	Exit        string     `json:"exit,omitempty"`
	AbortReason string     `json:"abortReason,omitempty"`
}

func rowOf(d Departure, member string) departureRow {
	return departureRow{
		Path: d.Path, Session: d.Session.Hex(), Since: d.Since, Left: d.Left, Czxid: d.Czxid, Cause: d.Cause,
		Address: d.Address, TimeoutMs: d.Timeout.Milliseconds(), Heard: d.Heard, SilenceMs: d.Silence.Milliseconds(),
		Connection: d.Connection, Crashed: d.Crashed, Returned: d.Returned, EndedBy: d.EndedBy, Paused: d.Paused,
		MachineLost: d.MachineLost, Limit: d.Limit, By: d.By.Hex(), ByAddress: d.ByAddress, Shim: d.Shim,
		Member: member, Exit: d.Exit, AbortReason: d.AbortReason,
	}
}

// maxPageBytes limits the size of one page of the feed. A row is estimated at rowBytes plus the length of its path.
const maxPageBytes, rowBytes = 128 << 10, 512

// departureFeed numbers the departures in the order in which this server has learned of them or corrected them. A
// client passes the last number that it has seen as a cursor, so a request costs only as much as there is news.
type departureFeed struct {
	mu      sync.Mutex  // guards the fields below; it is taken after the replica's lock
	last    uint64      // the highest number so far; it only grows
	entries []feedEntry // sorted by number, and no number occurs twice
}

type feedEntry struct {
	record.Ephemeral
	number uint64
}

func (f *departureFeed) add(e record.Ephemeral) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.last++
	f.entries = append(f.entries, feedEntry{e, f.last})
}

// republish moves the chosen departures of v to the end of the feed, and returns them. It also drops the entries whose
// departures v no longer has.
func (f *departureFeed) republish(
	v *replica.View, chosen func(record.Ephemeral) bool,
) map[record.Ephemeral]*record.Departure {
	news := map[record.Ephemeral]*record.Departure{}
	for e, d := range v.Departures() {
		if chosen(e) {
			news[e] = d
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.entries = slices.DeleteFunc(f.entries, func(e feedEntry) bool {
		return news[e.Ephemeral] != nil || v.Departure(e.Ephemeral) == nil
	})
	for e := range news {
		f.last++
		f.entries = append(f.entries, feedEntry{e, f.last})
	}
	return news
}

// after returns the next departures at or below root, and the cursor that follows them.
func (f *departureFeed) after(cursor uint64, root znode.Path) (page []record.Ephemeral, next uint64, more bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	first, _ := slices.BinarySearchFunc(f.entries, min(cursor, f.last)+1, func(e feedEntry, number uint64) int {
		return cmp.Compare(e.number, number)
	})
	size := 0
	for _, e := range f.entries[first:] {
		if size >= maxPageBytes {
			return page, e.number - 1, true
		}
		if isAtOrBelow(e.Path, root) {
			page, size = append(page, e.Ephemeral), size+rowBytes+len(e.Path)
		}
	}
	return page, f.last, false
}

// republishDepartures calls departureFeed.republish with a view of the replica.
func (s *Server) republishDepartures(chosen func(record.Ephemeral) bool) {
	s.replica.View(func(v *replica.View) { s.feed.republish(v, chosen) })
}

func allDepartures(record.Ephemeral) bool { return true }

func noDepartures(record.Ephemeral) bool { return false }
