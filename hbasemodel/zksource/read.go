package zksource

import (
	"context"
	"errors"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

// deepestACL is how far below the root of a cluster ACLs are read: as far as HBase
// tells clients from servers.
const deepestACL = 2

// visit is a read of one znode, and what came of it.
type visit struct {
	n    *node
	want need
	// wait says that nobody watches for the znode's creation but this visit.
	wait bool
	// rights says that the ACL is read with the data.
	rights bool
	// lists is how many lists of the parent's children had been read before.
	lists int

	missing bool
	denied  bool // the data or the children may not be read
	torn    bool // it was created anew between two reads
	data    []byte
	stat    *znode.Stat // with data; nil if that was not read
	acl     []hbasemodel.ACLEntry
	listed  bool        // the children were read
	names   []string    // of the children
	list    *znode.Stat // with names; nil if these may not be read
	err     error
}

// reborn reports whether another znode was found than was told.
func (v *visit) reborn() bool {
	return v.stat != nil && v.stat.Czxid != v.n.stat.Czxid || v.list != nil && v.list.Czxid != v.n.stat.Czxid
}

// read does v and sets watches for all that it reads.
func (l *link) read(ctx context.Context, v visit) visit {
	p := znode.Path(v.n.path)
	if v.want&needData != 0 {
		var stat znode.Stat
		if v.data, stat, v.err = l.Get(ctx, p, true); v.err == nil {
			v.stat = &stat
		}
		v.denied = errors.Is(v.err, proto.NoAuth)
		if v.err == nil && v.rights {
			v.acl, v.err = l.acl(ctx, p)
		}
	}
	if v.want&(needACL|needData) == needACL {
		if v.acl, v.err = l.acl(ctx, p); v.err == nil && v.acl == nil {
			v.err, v.denied = proto.NoAuth, true
		}
	}
	if v.err == nil && v.want&needChildren != 0 && (v.stat == nil || v.stat.EphemeralOwner == 0) {
		v.listed = true
		var stat znode.Stat
		if v.names, stat, v.err = l.Children(ctx, p, true); v.err == nil {
			v.list = &stat
		} else if v.n.parent != nil && errors.Is(v.err, proto.NoAuth) {
			v.err, v.denied = nil, true
		}
		v.torn = v.stat != nil && v.list != nil && v.stat.Czxid != v.list.Czxid
	}
	if errors.Is(v.err, proto.NoNode) {
		v.missing, v.err = true, nil
		if v.wait {
			if _, err := l.Exists(ctx, p, true); !errors.Is(err, proto.NoNode) {
				v.torn, v.err = err == nil, err
			}
		}
	}
	return v
}
