package snapshot

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// Conversions between ZooKeeper's trees, snapshots and stores lose nothing: they keep data, ACLs, versions,
// times, zxids, sequence numbers, sessions and their ephemeral znodes. Only /zookeeper/config is replaced by
// hquorum's own, because ZooKeeper's names the old servers.

// SaveTree writes a ZooKeeper's tree as a snapshot. It calls t.Complete first.
func SaveTree(t *datatree.Tree, out io.Writer, o Options) (Info, error) {
	t.Complete()
	w, err := NewWriter(out, Header{Made: o.made(), Hquorum: o.Version, Origin: FromZooKeeper, Packing: o.Packing})
	if err != nil {
		return Info{}, err
	}
	for key, value := range imageOf(t).Format1Records() {
		if err := w.Put(Record{Key: key, Value: value}); err != nil {
			return Info{}, err
		}
	}
	return w.Close(0, 0, t.Zxid)
}

// ErrUnreadable means that a snapshot contains a value that cannot be decoded.
var ErrUnreadable = errors.New("some of the snapshot cannot be read")

// LoadTree returns the tree of a snapshot in ZooKeeper's form, including its sessions.
func LoadTree(in io.Reader) (*Tree, error) {
	t, err := Open(in)
	if err != nil {
		return nil, err
	}
	if len(t.Unreadable) > 0 {
		return nil, fmt.Errorf("%w: %q", ErrUnreadable, t.Unreadable[0])
	}
	t.AddBuiltIn()
	return t, nil
}

// RestoreTree is like Restore, for a ZooKeeper's tree. It calls t.Complete first, and always keeps the sessions.
func RestoreTree(ctx context.Context, st store.Store, t *datatree.Tree, o RestoreOptions) (Report, error) {
	t.Complete()
	o.KeepSessions = true
	r := &restore{st: st, o: o}
	return r.run(ctx, func() error {
		r.image, r.last = imageOf(t), t.Zxid
		r.image.Copy = o.Source != nil
		r.info.Made, r.info.Origin, r.info.Format, r.info.LastZxid = Options{}.made(), FromZooKeeper, record.Format, Hex(t.Zxid)
		r.info.Znodes, r.info.Sessions = t.Len(), len(t.Sessions)
		for p, n := range t.All() {
			r.info.DataBytes += int64(len(n.Data))
			if size := len(p) + record.NodeSize(n.Node); size > r.largest.bytes {
				r.largest.key, r.largest.bytes = string(p), size
			}
			if n.Owner.Kind() == znode.Ephemeral {
				r.info.Ephemerals++
			}
		}
		r.setFloor()
		r.floor = max(r.floor, t.Zxid+replica.ZxidJump)
		return nil
	})
}

func imageOf(t *datatree.Tree) *replica.Image {
	sessions := make(map[znode.SessionID]*record.Session, len(t.Sessions))
	for id, timeout := range t.Sessions {
		sessions[id] = &record.Session{Timeout: timeout, Password: proto.Password(id)}
	}
	nodes := func(yield func(znode.Path, tree.Node) bool) {
		for p, n := range t.All() {
			if !yield(p, tree.Node{Node: n.Node, Creates: n.Creates, Pzxid: n.Pzxid}) {
				return
			}
		}
	}
	return replica.ImageOf(nodes, sessions, t.Zxid-1)
}
