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

// Publicity says what a server's admin port shows to anybody. Clients that ask for departures may learn that, too.
// Its methods must be safe for concurrent use, and are called without a lock.
type Publicity interface {
	// MemberName returns the name of the server with an ID, or "".
	MemberName(id string) string
	// Shows reports whether the servers of a cluster are public, and the reasons for which they have aborted.
	Shows(cluster znode.Path) (servers, abortReasons bool)
}

// SetPublicity widens what clients learn of departures. Before the first call, nothing counts as public.
func (s *Server) SetPublicity(p Publicity) {
	s.publicity.Store(&p)
	s.renewFeed(allDepartures)
}

// noPublicity is that of a server without an admin port.
type noPublicity struct{}

func (noPublicity) MemberName(string) string { return "" }

func (noPublicity) Shows(znode.Path) (servers, abortReasons bool) { return false, false }

// answerInquiry is conn.Options.Departures.
func (s *Server) answerInquiry(q conn.Inquiry) (data []byte) {
	if s.cfg.Noted != nil {
		s.observers.hooks.Try(func() { data, _ = json.Marshal(s.departuresFor(q)) }) // plain data
	}
	return data
}

// departuresFor returns what a client may learn. It must be able to read a znode's parent. Unless the cluster's servers
// are public, it must also be able to read those that are there now, and the parent's ancestors.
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

// foundDeparture is that of a znode whose parent the client may read. protected means that other ACLs object.
type foundDeparture struct {
	record.Ephemeral
	stored    *record.Departure
	protected bool
}

// findDepartures is the part of an answer that needs the replica's lock.
func (s *Server) findDepartures(q conn.Inquiry) (found []foundDeparture, answer proto.Departures[departureRow]) {
	s.replica.View(func(v *replica.View) {
		page, cursor, more := s.feed.after(q.Cursor, q.Root)
		if answer.Cursor, answer.More = cursor, more; len(page) == 0 {
			return
		}
		closed := s.closedClusters(v, q.MayRead)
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

// closedClusters returns the clusters that have a server whose znode the client may not read.
func (s *Server) closedClusters(v *replica.View, mayRead func([]znode.ACL) bool) map[znode.Path]bool {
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

// maxPageBytes bounds one answer of the feed, if a row takes rowBytes beside its path.
const maxPageBytes, rowBytes = 128 << 10, 512

// departureFeed numbers the departures in the order in which this server has learned or corrected them. So a client
// that asks for news pays for the news only. Its lock is taken after the replica's.
type departureFeed struct {
	mu      sync.Mutex
	last    uint64
	entries []feedEntry // by number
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

// renew makes the chosen departures of v news again, and returns them. It drops those that v has forgotten.
func (f *departureFeed) renew(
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
		if below(e.Path, root) {
			page, size = append(page, e.Ephemeral), size+rowBytes+len(e.Path)
		}
	}
	return page, f.last, false
}

// renewFeed calls departureFeed.renew.
func (s *Server) renewFeed(chosen func(record.Ephemeral) bool) {
	s.replica.View(func(v *replica.View) { s.feed.renew(v, chosen) })
}

func allDepartures(record.Ephemeral) bool { return true }

func noDepartures(record.Ephemeral) bool { return false }
