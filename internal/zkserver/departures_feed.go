package zkserver

import (
	"cmp"
	"slices"
	"sync"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/znode"
)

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
