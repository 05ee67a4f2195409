package hbasemodel

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// ErrNoCluster: no HBase cluster is known under that parent.
var ErrNoCluster = errors.New("hbasemodel: no such cluster")

// Options are what a Model may be told.
type Options struct {
	// Parents are the clusters' parents (zookeeper.znode.parent), such as
	// "/hbase". Without any the model finds them among the top znodes: those that
	// have hbaseid, or rs and one of master and running, or master and
	// backup-masters. A deeper znode counts as a top one if the source tells nothing above it.
	Parents []string
	// Events is how many events are held, 4096 if it is 0.
	Events int
	// KeepDepartures is for how long the servers that have left are remembered. If it is 0, only their number is
	// limited.
	KeepDepartures time.Duration
	// Author, if set, knows who asked for the quorum's last transactions.
	Author func(zxid int64) (Author, bool)
	// MemberName, if set, returns the name of the hquorum server with an ID, or "" if it is not known.
	MemberName func(id string) string
	// States: what differs between two trees is told as that, and not as what must have happened in between.
	States bool
	// Endings makes the model fill in Cluster.Ended, and show a deleted cluster for a day.
	Endings bool
	// RequiresLogin means that the quorum serves no client without a login, so that all znodes are protected.
	RequiresLogin bool
	// Instance tells this process from others that watch the same quorum, and stays the same across its restarts.
	// Each instance has its own range of event ids.
	Instance string
	// Now is the clock that dates what the quorum does not, time.Now if nil.
	Now func() time.Time
}

// Model holds what HBase's znodes mean. Make it with New.
type Model struct {
	*knowledge
	visitor *Visitor // nil unless Public has made it
}

// knowledge is what a Model shares with its public views.
type knowledge struct {
	parents []string // the longest first; none: find them
	now     func() time.Time
	author  func(zxid int64) (Author, bool)
	member  func(id string) string
	states  bool
	keep    time.Duration // Options.KeepDepartures
	log     *log
	closed  bool // Options.RequiresLogin

	mu       sync.Mutex
	observed Observed
	ready    bool  // a whole tree was told
	away     error // why the source is unreachable, or nil
	clusters map[string]*cluster
	endings  map[string]ending   // by parent; nil without Options.Endings
	secrets  map[string]*secrets // by parent
	// coming is the tree that is being told, from New or Reset to Ready, else nil.
	coming map[string]*cluster
	told   map[string][]Departure // since Reset
}

var _ Sink = (*Model)(nil)

// New makes a model that knows nothing yet.
func New(o Options) *Model {
	m := &Model{knowledge: &knowledge{
		now: o.Now, author: o.Author, states: o.States, keep: o.KeepDepartures, closed: o.RequiresLogin,
		clusters: map[string]*cluster{}, coming: map[string]*cluster{}, secrets: map[string]*secrets{},
	}}
	if m.member = o.MemberName; m.member == nil {
		m.member = func(string) string { return "" }
	}
	if o.Endings {
		m.endings = map[string]ending{}
	}
	if m.now == nil {
		m.now = time.Now
	}
	for _, p := range o.Parents {
		m.parents = append(m.parents, "/"+strings.Trim(p, "/"))
	}
	slices.SortFunc(m.parents, func(a, b string) int { return cmp.Compare(len(b), len(a)) })
	m.log = newLog(cmp.Or(max(o.Events, 0), 4096), firstID(o.Instance, m.now()))
	return m
}

// Writer adds to a Model what no znode shows, such as the answers of HBase's servers. Only hquorum's own doctor and
// history need it.
type Writer struct{ model *Model }

// Writer returns the Writer of m.
func (m *Model) Writer() Writer { return Writer{m} }

// Observed gives the state of the quorum that the views show. It is false while no
// whole tree was told: until then there is no cluster.
func (m *Model) Observed() (Observed, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.observed, m.ready
}

// MemberName returns the name of the hquorum server with an ID, or "" if it is not known.
func (m *Model) MemberName(id string) string { return m.member(id) }

// locate finds the cluster that a path belongs to. told says that the source has just told the znode. m.mu is held.
func (m *Model) locate(path string, told bool) (parent, rel string, ok bool) {
	for _, p := range m.parents {
		if rest, below := strings.CutPrefix(path, p); below && (rest == "" || rest[0] == '/') {
			return p, strings.TrimPrefix(rest, "/"), true
		}
	}
	if len(m.parents) > 0 || len(path) < 2 {
		return "", "", false
	}
	known := m.clusters
	if m.coming != nil {
		known = m.coming
	}
	for end := len(path); end > 0; end = strings.LastIndexByte(path[:end], '/') {
		if parent, rel = path[:end], strings.TrimPrefix(path[end:], "/"); known[parent] != nil {
			return parent, rel, true
		}
	}
	if told && znodes.KindAt(rel) == znodes.KindUnknown { // parents come first, so a subtree begins here
		return path, "", parent != "/zookeeper"
	}
	return parent, rel, parent != "/zookeeper"
}

func (m *Model) lockAndLocate(path string, told bool) (parent, rel string, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.locate(path, told)
}

// Reset implements Sink. Views show the tree as it was until Ready.
func (m *Model) Reset() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.coming, m.told = map[string]*cluster{}, nil
}

// Put implements Sink.
func (m *Model) Put(z Znode) {
	parent, rel, ok := m.lockAndLocate(z.Path, true)
	if !ok {
		return
	}
	n := newNode(rel, z)
	n.closed = m.closed || !z.Public()
	m.set(parent, rel, n, z.Stat.Mzxid)
}

// Delete implements Sink.
func (m *Model) Delete(path string, zxid int64) {
	parent, rel, ok := m.lockAndLocate(path, false)
	if ok {
		m.set(parent, rel, nil, zxid)
	}
}

// mostTold bounds the departures that are held for one cluster between Reset and Ready; it is more than
// hquorum keeps.
const mostTold = 16384

// Departed implements Sink. Between Reset and Ready it is held until Ready, since only then
// it is known which znodes are there.
func (m *Model) Departed(d Departure) {
	d.Member = cmp.Or(d.Member, m.MemberName(d.Shim))
	m.mu.Lock()
	defer m.mu.Unlock()
	parent, rel, ok := m.locate(d.Path, false)
	if !ok || roleAt(rel) == "" {
		return
	}
	if m.coming != nil {
		if m.told == nil {
			m.told = map[string][]Departure{}
		}
		if m.told[parent] = append(m.told[parent], d); len(m.told[parent]) > mostTold {
			m.told[parent] = m.told[parent][1:]
		}
		return
	}
	if c := m.clusters[parent]; c != nil {
		m.log.append(c.markJob(c.explain(rel, d, m.now(), false)))
	}
}

// set makes n the znode at a place, nil for none, and logs the events of it.
func (m *Model) set(parent, rel string, n *node, zxid int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	clusters, live := m.clusters, m.coming == nil
	if !live {
		clusters = m.coming
	}
	c := clusters[parent]
	if c == nil {
		if n == nil {
			return
		}
		c = newCluster(parent, len(m.parents) > 0)
		clusters[parent] = c
	}
	if n != nil {
		m.noteACL(parent, n)
	}
	was, from := c.found, c.stage()
	old := c.set(rel, n)
	if len(c.nodes) == 0 {
		delete(clusters, parent)
	}
	if !live {
		return
	}
	m.observed.Zxid = max(m.observed.Zxid, zxid)
	m.forgetDepartures(c)
	b := &eventBuilder{cluster: c, author: m.author}
	if n != nil {
		b.at = n.origin.Mtime
	} else {
		b.at, b.zxid = m.now(), zxid
	}
	if b.at.After(m.observed.At) {
		m.observed.At = b.at
	}
	if to := c.stage(); to != from {
		m.noteEnding(from, to, Event{Cluster: parent, Time: b.at, Zxid: zxid, Note: b.describeOutsider(zxid, true)})
	}
	if n == nil && old != nil && old.origin.Session == 0 && b.mayBeOutsider(zxid) {
		m.noteDeletion(c, zxid, b.at)
	}
	switch {
	case old == nil && n == nil:
	case was:
		b.change(old, n)
		if !c.found {
			b.events = append(b.events, Event{Kind: ClusterLost, Cluster: parent, Time: b.at, Zxid: zxid})
		}
	case c.found:
		b.events = found(c, b.at, zxid, false)
	}
	m.log.append(c.markJob(b.events))
	if n == nil {
		delete(c.history.pending, rel)
	}
}

// Ready implements Sink. After the first one views show something; after a later
// Reset the differences become events.
func (m *Model) Ready(zxid int64, at time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.observed = Observed{Zxid: zxid, At: at}
	if m.coming == nil {
		return
	}
	// Deferred, so that an old znode that causes a panic here does so only once.
	defer func() { m.clusters, m.coming = m.coming, nil }()
	all := maps.Clone(m.clusters)
	for parent, now := range m.coming {
		if before := m.clusters[parent]; before != nil {
			now.history, now.usedByHBase = before.history, now.usedByHBase || before.usedByHBase
			for rel, n := range now.nodes {
				n.keepSince(before.nodes[rel])
			}
		}
		all[parent] = now
	}
	events := m.explain(at)
	for _, parent := range slices.Sorted(maps.Keys(all)) {
		events = append(events, all[parent].markJob(compare(m.clusters[parent], m.coming[parent], at, m.states))...)
		m.noteEnding(m.clusters[parent].stage(), m.coming[parent].stage(), Event{Cluster: parent, Time: at, Late: true})
	}
	if m.ready { // what was there when the model first looked is no news
		m.log.append(events)
	}
	m.ready = true
}

// explain gives the departures that were told since Reset to the clusters as they were
// before it, where the znodes that are gone meanwhile still are, or else to the new ones.
func (m *Model) explain(at time.Time) (events []Event) {
	var all []Departure
	for _, parent := range slices.Sorted(maps.Keys(m.told)) {
		all = append(all, m.told[parent]...)
	}
	for _, d := range all {
		parent, rel, _ := m.locate(d.Path, false)
		now := m.coming[parent]
		if now == nil { // what is gone has no views
			continue
		}
		if n, before := now.nodes[rel], m.clusters[parent]; before != nil && (n == nil || n.key() != d.key()) {
			now = before
		}
		events = append(events, now.markJob(now.explain(rel, d, at, true))...)
	}
	m.told = nil
	return events
}
