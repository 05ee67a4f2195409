package replica

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file reads and exports a tree in format 1, which has one key per znode.

// ReadFormat1 builds an Image from a tree in format 1, which has one key per znode. Build 70f9f03 stores its tree
// in that format, and so do snapshots. load is the same as for Replica.Load.
//
// A value that cannot be decoded is logged, and does not stop the read. Such a znode has no data and only the super
// user can access it, a counter is recomputed, and a session counts as ended.
func ReadFormat1(load func(each func(store.KV) error) (store.Revision, error), log zerolog.Logger) (*Image, error) {
	f := format1Reader{contents: newContents(), log: log, orphans: map[record.Ephemeral]bool{}}
	rev, err := load(f.each)
	if err != nil {
		return nil, err
	}
	last := record.LastZxid(f.meta.Base, int64(rev))
	f.fillCounters(last)
	f.setDepartures()
	r := New(log, Hooks{})
	return &Image{view: f.view(r), last: last}, nil
}

// format1Reader reads a tree in format 1.
type format1Reader struct {
	contents
	log      zerolog.Logger
	meta     record.Meta
	clock    record.Clock
	deferred []store.KV // decoded last, because they depend on the meta record or on znodes that come later
	// orphans are the ephemeral znodes that came without their sessions, as in a restore.
	orphans map[record.Ephemeral]bool
}

// denyAll is the ACL of a znode that could not be decoded. It is not empty, because an empty ACL allows everyone
// (ZooKeeperServer.checkACL).
var denyAll = []znode.ACL{{Perms: 0, ID: znode.Anyone}}

func (f *format1Reader) each(kv store.KV) error {
	var err error
	switch kind, p, id := record.ParseKey(string(kv.Key)); kind {
	case record.KindMeta:
		if f.meta, err = record.DecodeMeta(kv.Value); err != nil {
			return fmt.Errorf("%s: %w", kv.Key, err)
		}
	case record.KindClock:
		f.clock, err = record.DecodeClock(kv.Value)
	case record.KindCounter, record.KindArrival, record.KindDeparture:
		f.deferred = append(f.deferred, kv)
	case record.KindSession:
		var s record.Session
		if s, err = record.DecodeSession(kv.Value); err == nil {
			f.sessions[id] = &s
		}
	case record.KindNode:
		var n record.Node
		if n, err = record.DecodeNode(kv.Value); err != nil {
			n = record.Node{
				ACL: denyAll, Czxid: record.PendingZxid(0), Mzxid: record.PendingZxid(0), Owner: znode.Owner(kv.Lease),
			}
		}
		n.Czxid, n.Mzxid = f.zxid(n.Czxid, kv), f.zxid(n.Mzxid, kv)
		f.add(p, &tree.Node{Node: n, Pzxid: n.Czxid})
	default:
	}
	if err != nil {
		f.logUnreadable(kv, err)
	}
	return nil
}

func (f *format1Reader) logUnreadable(kv store.KV, err error) {
	f.log.Error().Err(err).Str("key", string(kv.Key)).Int64("revision", int64(kv.ModRevision)).
		Msg("stored record cannot be read")
}

// zxid resolves z if it is a placeholder for the revision of its key.
func (f *format1Reader) zxid(z znode.Zxid, kv store.KV) znode.Zxid {
	return record.ResolveZxid(z, f.meta.Base, int64(kv.ModRevision))
}

// fillCounters fills in the child counters. A stored counter is wrong if an expired lease has deleted children. The
// time of that is unknown, so the parent's Pzxid becomes last.
func (f *format1Reader) fillCounters(last znode.Zxid) {
	storedChildren, children := map[znode.Path]int32{}, map[znode.Path]int32{}
	for _, kv := range f.deferred {
		if kind, p, _ := record.ParseKey(string(kv.Key)); kind == record.KindCounter && f.nodes[p] != nil {
			c, err := record.DecodeCounter(kv.Value)
			if err != nil {
				f.logUnreadable(kv, err)
				continue
			}
			n := f.nodes[p]
			storedChildren[p], n.Creates, n.Pzxid = c.Children, c.Creates, max(n.Pzxid, f.zxid(c.Pzxid, kv))
		}
	}
	for p, n := range f.nodes {
		if n.Owner.Kind() == znode.Ephemeral && f.sessions[n.Owner.Session()] == nil {
			f.orphans[record.EphemeralOf(p, n.Node.Node)] = true
			f.remove(p) // its session is gone, so nothing would ever delete it
		} else if p != znode.Root {
			children[p.Parent()]++
		}
	}
	for p, n := range f.nodes {
		is, known := storedChildren[p]
		if !known {
			n.Creates = max(n.Creates, children[p])
		}
		if is != children[p] {
			n.Pzxid = last
		}
	}
}

// setDepartures fills in the arrivals and departures. If a znode is gone and has no departure, its lease has expired.
// The departure of an orphan is dated now, because its owner may have worked for long after the snapshot.
func (f *format1Reader) setDepartures() {
	for _, kv := range f.deferred {
		s, ok := record.ParseEphemeral(string(kv.Key))
		if !ok {
			continue
		}
		c, err := record.Change{}, error(nil)
		if kind, _, _ := record.ParseKey(string(kv.Key)); kind == record.KindArrival {
			var a record.Arrival
			a, err = record.DecodeArrival(kv.Value)
			a.Czxid = f.zxid(a.Czxid, kv)
			c.Kind, c.Arrival = record.ArrivalSet, &a
		} else if f.exists(s) {
			continue // it was created again within the same millisecond
		} else {
			var d record.Departure
			d, err = record.DecodeDeparture(kv.Value)
			d.Czxid = f.zxid(d.Czxid, kv)
			c.Kind, c.Departure = record.DepartureSet, &d
		}
		if err != nil {
			f.logUnreadable(kv, err)
			continue
		}
		c = s.About(c)
		f.set(&c) // arrivals sort before departures
	}
	now := time.Now().UnixMilli()
	for s, a := range f.arrivals {
		if f.exists(s) {
			continue
		}
		d := &record.Departure{Cause: record.CauseServerDied, Czxid: a.Czxid, Left: now}
		if f.orphans[s] {
			d.ByAddress = record.ByRestore
		} else {
			d.Left = min(max(f.clock.Time, s.Since)+int64(a.Timeout), now)
		}
		c := s.About(record.Change{Kind: record.DepartureSet, Departure: d})
		f.set(&c)
	}
}

// exists reports whether the ephemeral znode s is in the tree.
func (f *format1Reader) exists(s record.Ephemeral) bool {
	n := f.nodes[s.Path]
	return n != nil && n.Owner.Kind() == znode.Ephemeral && record.EphemeralOf(s.Path, n.Node.Node) == s
}

// Format1Records yields the image's tree in format 1. See View.Format1Records.
func (i *Image) Format1Records() iter.Seq2[string, []byte] { return i.view.Format1Records() }

// Format1Records yields the keys and values of the tree in format 1, the format of build 70f9f03, sorted by key.
// ReadFormat1 is its inverse. All zxids are resolved, and the meta record is not included.
//
// The sequence stays valid after the View, and sorts and encodes only when it is used.
func (v *View) Format1Records() iter.Seq2[string, []byte] {
	type named struct {
		path znode.Path
		*tree.Node
	}
	nodes := make([]named, 0, len(v.nodes))
	for p, n := range v.nodes {
		nodes = append(nodes, named{p, n.Node})
	}
	rest := map[string]interface{ Append([]byte) []byte }{}
	for id, s := range v.sessions {
		rest[record.SessionKey(id)] = s
	}
	for s, a := range v.arrivals {
		rest[s.ArrivalKey()] = a
	}
	for s, d := range v.departures {
		rest[s.DepartureKey()] = d
	}
	return func(yield func(string, []byte) bool) {
		for _, n := range nodes {
			c := record.Counter{Creates: n.Creates, Children: n.Children, Pzxid: n.Pzxid}
			if c != (record.Counter{Pzxid: n.Czxid}) { // it has or had a child
				rest[record.CounterKey(n.path)] = c
			}
		}
		for _, key := range slices.Sorted(maps.Keys(rest)) {
			if !yield(key, rest[key].Append(nil)) {
				return
			}
		}
		slices.SortFunc(nodes, func(a, b named) int { return cmp.Compare(a.path, b.path) })
		for _, n := range nodes { // record.NodePrefix sorts after the other prefixes
			if !yield(record.NodeKey(n.path), record.AppendNode(nil, n.Node.Node)) {
				return
			}
		}
	}
}
