package sourcetest

import (
	"cmp"
	"context"
	"maps"
	"path"
	"slices"
	"sync"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// Quorum is a quorum in memory. Make it with NewQuorum.
type Quorum struct {
	mu       sync.Mutex
	now      func() time.Time
	zxid     int64
	nodes    map[string]hbasemodel.Znode
	left     []hbasemodel.Departure
	sessions map[hbasemodel.SessionID]*hbasemodel.Session
	about    hbasemodel.About
	watches  *hbasemodel.Watches // nil: what the sessions say
	traffic  hbasemodel.Traffic
	slow     time.Duration // of Sessions
	asked    map[Question]int
	refused  map[Question]error
	away     error
	sink     hbasemodel.Sink
	broken   chan struct{} // closed when the quorum goes away
}

var _ hbasemodel.Quorum = (*Quorum)(nil)

// openACL is that of all znodes but those of SetACL.
var openACL = []hbasemodel.ACLEntry{{Scheme: "world", ID: "anyone", Perms: "cdrwa"}}

// NewQuorum makes a quorum that holds the root alone. Now is its clock: it is asked once
// for each change, and when somebody begins to follow.
func NewQuorum(now func() time.Time) *Quorum {
	return &Quorum{
		now: now, nodes: map[string]hbasemodel.Znode{"/": {Path: "/", Data: []byte{}, ACL: openACL}},
		sessions: map[hbasemodel.SessionID]*hbasemodel.Session{}, broken: make(chan struct{}),
		asked: map[Question]int{}, refused: map[Question]error{},
		about: hbasemodel.About{
			Kind: "hquorum", Version: "played", Servers: []string{"zk1.example:2181", "zk2.example:2181"},
			MaxClientCnxns: 60, MaxBuffer: 1 << 20, KeepsDepartures: true,
		},
	}
}

// Zxid is that of the last change.
func (q *Quorum) Zxid() int64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.zxid
}

// Put makes or writes a znode, with its parents. An owner other than 0 makes it
// ephemeral.
func (q *Quorum) Put(p string, data []byte, owner hbasemodel.SessionID) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.ready(q.put(p, data, owner))
}

// Write writes a message as HBase does.
func (q *Quorum) Write(p string, m payload.Encodable, owner hbasemodel.SessionID) {
	q.Put(p, payload.Encode("master:16000", m), owner)
}

func (q *Quorum) put(p string, data []byte, owner hbasemodel.SessionID) (at time.Time) {
	if _, ok := q.nodes[path.Dir(p)]; !ok {
		q.put(path.Dir(p), []byte{}, 0)
	}
	q.zxid++
	at = q.now()
	z, ok := q.nodes[p]
	if ok {
		z.Stat.Version++
	} else {
		z = hbasemodel.Znode{Path: p, ACL: openACL, Stat: hbasemodel.Stat{Czxid: q.zxid, Ctime: at, EphemeralOwner: int64(owner)}}
	}
	z.Data, z.Stat.Mzxid, z.Stat.Mtime = data, q.zxid, at
	q.nodes[p] = z
	if q.sink != nil {
		q.sink.Put(z)
	}
	return at
}

// SetACL says who may do what with a znode that is there.
func (q *Quorum) SetACL(p string, acl ...hbasemodel.ACLEntry) {
	q.mu.Lock()
	defer q.mu.Unlock()
	z := q.nodes[p]
	z.ACL = acl
	q.nodes[p] = z
	if q.sink != nil {
		q.sink.Put(z)
	}
	q.ready(q.now())
}

// Hide makes the znode at p one that who asks for it may not read.
func (q *Quorum) Hide(p string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	z := q.nodes[p]
	z.Hidden = true
	q.nodes[p] = z
}

// Delete deletes a znode that has no children.
func (q *Quorum) Delete(p string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.delete(p)
	q.ready(q.now())
}

func (q *Quorum) delete(p string) {
	q.zxid++
	delete(q.nodes, p)
	if q.sink != nil {
		q.sink.Delete(p, q.zxid)
	}
}

// ready ends a change.
func (q *Quorum) ready(at time.Time) {
	if q.sink != nil {
		q.sink.Ready(q.zxid, at)
	}
}

// Leave ends an ephemeral znode and says why, and its session with it unless the znode
// alone was deleted. Path, Session and Since are filled in, and Left if it is zero.
func (q *Quorum) Leave(p string, d hbasemodel.Departure) {
	q.mu.Lock()
	defer q.mu.Unlock()
	now := q.now()
	z := q.nodes[p]
	d.Path, d.Session, d.Since = p, hbasemodel.SessionID(z.Stat.EphemeralOwner), z.Stat.Ctime
	if d.Left.IsZero() {
		d.Left = now
	}
	q.left = append(q.left, d)
	if q.sink != nil {
		q.sink.Departed(d)
	}
	q.delete(p)
	if d.Cause != hbasemodel.CauseDeleted && d.Cause != hbasemodel.CauseWithdrawn {
		delete(q.sessions, d.Session)
	}
	q.ready(now)
}

// Past adds departures that the quorum knows, of znodes that are gone for long. Who
// follows already is not told.
func (q *Quorum) Past(all ...hbasemodel.Departure) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.left = append(q.left, all...)
}

// Go takes the quorum away, for the reason why.
func (q *Quorum) Go(why error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.away == nil {
		q.away, q.sink = why, nil
		close(q.broken)
	}
}

// Return brings it back.
func (q *Quorum) Return() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.away != nil {
		q.away, q.broken = nil, make(chan struct{})
	}
}

// Follow implements hbasemodel.Source. One follows at a time.
func (q *Quorum) Follow(ctx context.Context, sink hbasemodel.Sink) error {
	broken, err := q.begin(sink)
	if err != nil {
		return err
	}
	select {
	case <-broken:
		return q.reason()
	case <-ctx.Done():
		q.end()
		return ctx.Err()
	}
}

// Tell is a Follow that does not end: each change is told before what made it returns.
func (q *Quorum) Tell(sink hbasemodel.Sink) {
	_, _ = q.begin(sink) // away, it tells nothing
}

func (q *Quorum) begin(sink hbasemodel.Sink) (<-chan struct{}, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.away != nil {
		return nil, q.away
	}
	sink.Reset()
	for _, p := range slices.Sorted(maps.Keys(q.nodes)) {
		if p != "/" {
			sink.Put(q.nodes[p])
		}
	}
	for _, d := range slices.SortedStableFunc(slices.Values(q.left), func(a, b hbasemodel.Departure) int { return a.Left.Compare(b.Left) }) {
		sink.Departed(d)
	}
	sink.Ready(q.zxid, q.now())
	q.sink = sink
	return q.broken, nil
}

func (q *Quorum) end() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.sink = nil
}

// reason is why the quorum went, which may be back by now.
func (q *Quorum) reason() error {
	q.mu.Lock()
	defer q.mu.Unlock()
	return cmp.Or(q.away, errBroke)
}
