package locate

import (
	"bytes"
	"slices"
	"sort"
	"sync"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// cache is what is known of regions. It holds none on a server that is known to be gone.
type cache struct {
	ttl  time.Duration
	most int // regions

	mu     sync.RWMutex
	tables map[payload.TableName][]entry // sorted by start; none overlap
	size   int
	live   map[payload.ServerName]struct{}
	// era changes with whatever makes an answer that is under way too old to keep.
	era uint64
}

type entry struct {
	region *Region
	read   time.Time
	// expired means that the entry needs confirming, however young it is.
	expired bool
}

func newCache(ttl time.Duration, most int) *cache {
	return &cache{ttl: ttl, most: most, tables: map[payload.TableName][]entry{}}
}

// get returns the last known region of a row, or nil, and when it was read. stale means that hbase:meta should be
// asked again.
func (c *cache) get(table payload.TableName, row []byte, now time.Time) (r *Region, read time.Time, stale bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	t := c.tables[table]
	i := find(t, row)
	if i < 0 || c.ttl < 0 {
		return nil, time.Time{}, false
	}
	return t[i].region, t[i].read, t[i].expired || now.Sub(t[i].read) >= c.ttl
}

// find gives the place of the entry that has a row, -1 if there is none.
func find(t []entry, row []byte) int {
	behind := sort.Search(len(t), func(i int) bool { return bytes.Compare(t[i].region.Start, row) > 0 })
	if behind == 0 || !t[behind-1].region.Contains(row) {
		return -1
	}
	return behind - 1
}

// now is the era that an answer belongs to which is asked for now.
func (c *cache) now() uint64 {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.era
}

// put keeps regions that were asked for in an era, unless that is over. Regions that
// are not open on a live server only displace what was known. Nor are those kept that a later question has
// told something else of. With whole all else that was known of the table goes.
func (c *cache) put(table payload.TableName, regions []*Region, read time.Time, era uint64, whole bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if era != c.era {
		return
	}
	if whole {
		c.set(table, slices.DeleteFunc(c.tables[table], func(e entry) bool { return !e.read.After(read) }))
	}
	if c.size+len(regions) > c.most {
		c.empty()
	}
	t := c.tables[table]
	for _, r := range regions {
		// A quorum that only has copies for clients lists no servers, and so will not tell when one is gone.
		_, live := c.live[r.Server]
		t = insert(t, entry{region: r, read: read, expired: !live}, r.serving() && (live || len(c.live) == 0))
	}
	c.set(table, t)
}

// set replaces what is known of a table.
func (c *cache) set(table payload.TableName, t []entry) {
	c.size += len(t) - len(c.tables[table])
	if c.tables[table] = t; len(t) == 0 {
		delete(c.tables, table)
	}
}

// insert removes the entries that e overlaps, and puts e in their place if keep is set. It does nothing if one of
// them is newer.
func insert(t []entry, e entry, keep bool) []entry {
	from := sort.Search(len(t), func(i int) bool {
		end := t[i].region.End
		return len(end) == 0 || bytes.Compare(end, e.region.Start) > 0
	})
	to := from
	for to < len(t) && (len(e.region.End) == 0 || bytes.Compare(t[to].region.Start, e.region.End) < 0) {
		to++
	}
	for _, known := range t[from:to] {
		if known.read.After(e.read) {
			return t
		}
	}
	if !keep {
		return slices.Delete(t, from, to)
	}
	return slices.Replace(t, from, to, e)
}

// empty forgets all.
func (c *cache) empty() {
	clear(c.tables)
	c.size = 0
}

// forget forgets a table, or all for the zero value, and what is under way.
func (c *cache) forget(table payload.TableName) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.era++
	if table == (payload.TableName{}) {
		c.empty()
	} else {
		c.set(table, nil)
	}
}

// expire makes all entries stale, and forgets what is under way.
func (c *cache) expire() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.era++
	for _, t := range c.tables {
		for i := range t {
			t[i].expired = true
		}
	}
}

// expireRow makes the entry of a row stale.
func (c *cache) expireRow(table payload.TableName, row []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.tables[table]
	if i := find(t, row); i >= 0 {
		t[i].expired = true
	}
}

// forgetRow forgets the region of a row. What is under way may bring it back, until a
// later question is answered.
func (c *cache) forgetRow(table payload.TableName, row []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := c.tables[table]
	if i := find(t, row); i >= 0 {
		c.set(table, slices.Delete(t, i, i+1))
	}
}

// retain asks for the servers that live, which is nil if they are the same as
// before, and forgets what is on others. It gives the servers that are gone.
func (c *cache) retain(ask func() map[payload.ServerName]struct{}) (gone []payload.ServerName) {
	c.mu.Lock()
	defer c.mu.Unlock()
	live := ask() // under the lock: of two who ask, the later one knows more
	if live == nil {
		return nil
	}
	before := c.live
	c.live = live
	for s := range before {
		if _, ok := c.live[s]; !ok {
			gone = append(gone, s)
		}
	}
	if len(gone) == 0 {
		return nil
	}
	c.era++
	for table, t := range c.tables {
		c.set(table, slices.DeleteFunc(t, func(e entry) bool {
			_, ok := c.live[e.region.Server]
			return !ok
		}))
	}
	return gone
}

// lives says whether a server is up.
func (c *cache) lives(s payload.ServerName) Liveness {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if _, ok := c.live[s]; ok {
		return Live
	}
	return Gone
}

// count gives how many regions are known.
func (c *cache) count() int {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.size
}
