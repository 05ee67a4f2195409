package zkclient

import (
	"context"
	"fmt"
	"slices"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

// watchKind identifies one of the lists in ZooKeeper's SetWatches2.
type watchKind int

const (
	dataWatch watchKind = iota
	existWatch
	childWatch
	persistentWatch
	recursiveWatch
	watchKinds
)

// watches holds a session's watches, which are set again on each new connection.
type watches [watchKinds]map[znode.Path]bool

func (w *watches) add(k watchKind, p znode.Path) {
	if w[k] == nil {
		w[k] = map[znode.Path]bool{}
	}
	w[k][p] = true
}

// removeFired removes the one-shot watches that an event has used up.
func (w *watches) removeFired(e Event) {
	used := []watchKind{dataWatch, existWatch}
	switch e.Type {
	case znode.EventChildrenChanged:
		used = []watchKind{childWatch}
	case znode.EventDeleted:
		used = append(used, childWatch)
	}
	for _, k := range used {
		delete(w[k], e.Path)
	}
}

// update records the watch that a request has set or removed on the server, given the code of its reply.
func (w *watches) update(request appender, code proto.Code) {
	switch r := request.(type) {
	case proto.ExistsRequest:
		switch {
		case r.Watch && code == proto.OK:
			w.add(dataWatch, r.Path)
		case r.Watch && code == proto.NoNode:
			w.add(existWatch, r.Path)
		}
	case proto.GetDataRequest:
		if r.Watch && code == proto.OK {
			w.add(dataWatch, r.Path)
		}
	case proto.GetChildrenRequest:
		if r.Watch && code == proto.OK {
			w.add(childWatch, r.Path)
		}
	case proto.AddWatchRequest:
		if code == proto.OK {
			w.add(persistentKind(r.Mode == proto.AddPersistentRecursive), r.Path)
		}
	case proto.RemoveWatchesRequest:
		if code == proto.OK {
			w.remove(r.Type, r.Path)
		}
	}
}

// persistentKind returns the kind of a watch that AddWatch sets.
func persistentKind(recursive bool) watchKind {
	if recursive {
		return recursiveWatch
	}
	return persistentWatch
}

// kindsByType maps a WatcherType to the kinds of watches that it covers.
var kindsByType = map[proto.WatcherType][]watchKind{
	proto.WatcherChildren: {childWatch}, proto.WatcherData: {dataWatch, existWatch}, proto.WatcherPersistent: {persistentWatch},
	proto.WatcherPersistentRecursive: {recursiveWatch}, proto.WatcherAny: {dataWatch, existWatch, childWatch, persistentWatch, recursiveWatch},
}

// remove removes the watches of type t from p, and reports whether there were any.
func (w *watches) remove(t proto.WatcherType, p znode.Path) (removed bool) {
	for _, k := range kindsByType[t] {
		removed = removed || w[k][p]
		delete(w[k], p)
	}
	return removed
}

// maxPathBytes limits the paths in one request, because servers refuse a request that exceeds jute.maxbuffer.
const maxPathBytes = 128 << 10

// requests returns the requests that set the watches again. They fire for changes after the zxid since.
func (w *watches) requests(since znode.Zxid) (all []proto.SetWatches2) {
	size := maxPathBytes
	for k, paths := range w {
		for p := range paths {
			if size += len(p); size > maxPathBytes {
				none := []znode.Path{} // servers refuse a null list
				all = append(all, proto.SetWatches2{
					SetWatches: proto.SetWatches{RelativeZxid: since, Data: none, Exist: none, Child: none}, Persistent: none, PersistentRecursive: none,
				})
				size = len(p)
			}
			r := &all[len(all)-1]
			list := [watchKinds]*[]znode.Path{&r.Data, &r.Exist, &r.Child, &r.Persistent, &r.PersistentRecursive}[k]
			*list = append(*list, p)
		}
	}
	return all
}

// restore authenticates the identities on a new connection and sets the watches again.
func (s *Session) restore(c *connection, identities []Identity, watches []proto.SetWatches2) error {
	ask := func(op proto.OpCode, request appender) error {
		r, err := s.send(s.ctx, c, op, request)
		if err == nil && r.code != proto.OK {
			err = &Error{Code: r.code}
		}
		return err
	}
	for _, i := range identities {
		if err := ask(proto.OpAuth, proto.AuthPacket{Scheme: i.Scheme, Auth: i.Credentials}); err != nil {
			return fmt.Errorf("authenticating by %s: %w", i.Scheme, err)
		}
	}
	for _, w := range watches {
		var err error
		if len(w.Persistent)+len(w.PersistentRecursive) > 0 {
			err = ask(proto.OpSetWatches2, w)
		} else {
			err = ask(proto.OpSetWatches, w.SetWatches) // older servers do not know SetWatches2
		}
		if err != nil {
			return fmt.Errorf("setting the watches again: %w", err)
		}
	}
	return nil
}

// Watches reports whether the session has a watch on p that AddWatch set with the same value of recursive.
func (s *Session) Watches(p znode.Path, recursive bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.watches[persistentKind(recursive)][p]
}

// AddWatch sets a persistent watch on a znode and, if recursive is true, on its descendants. The watch lasts
// until RemoveWatches removes it.
func (s *Session) AddWatch(ctx context.Context, p znode.Path, recursive bool) error {
	mode := proto.AddPersistent
	if recursive {
		mode = proto.AddPersistentRecursive
	}
	return s.call(ctx, proto.OpAddWatch, p, proto.AddWatchRequest{Path: p, Mode: mode}, nil)
}

// RemoveWatches removes the session's watches of type t from a znode. If local is true and there is no
// connection, it removes them from the client only.
func (s *Session) RemoveWatches(ctx context.Context, p znode.Path, t proto.WatcherType, local bool) error {
	if connected, _, _ := s.Connected(); local && !connected {
		s.mu.Lock()
		defer s.mu.Unlock()
		if !s.watches.remove(t, p) {
			return &Error{proto.NoWatcher, p}
		}
		return nil
	}
	return s.call(ctx, proto.OpRemoveWatches, p, proto.RemoveWatchesRequest{Path: p, Type: t}, nil)
}

// AddIdentity authenticates the session as i, now and on every later connection.
func (s *Session) AddIdentity(ctx context.Context, i Identity) error {
	if err := s.call(ctx, proto.OpAuth, "", proto.AuthPacket{Scheme: i.Scheme, Auth: i.Credentials}, nil); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.identities = append(slices.Clip(s.identities), i)
	return nil
}
