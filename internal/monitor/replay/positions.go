package replay

import (
	"bytes"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/shim/znode"
)

// positions holds back the positions in replication queues until the sink gets something else. They are most of what
// HBase writes, and only the last one matters: a write that replaces one well-formed position with another is no event.
type positions struct {
	// plain has the WALs that were last published with a well-formed position.
	plain map[znode.Path]*position
	due   []*position
}

type position struct {
	path znode.Path
	last datatree.Node
	due  bool // last is not published yet
}

// holdBack reports whether a write to path, which has left the znode n, can wait for publishPositions.
func (p *positions) holdBack(path znode.Path, n *datatree.Node) bool {
	known := p.plain[path]
	if known == nil || n == nil || n.Czxid != known.last.Czxid || !isPosition(n.Data) {
		return false
	}
	if known.last = *n; !known.due {
		known.due, p.due = true, append(p.due, known)
	}
	return true
}

// publishPositions sends the positions that were held back.
func (p *publisher) publishPositions() {
	for _, held := range p.positions.due {
		held.due = false
		p.sink.Put(Znode(held.path, &held.last, p.children[held.path]))
	}
	p.positions.due = p.positions.due[:0]
}

// notePosition notes that the sink has got the znode n at path.
func (p *publisher) notePosition(path znode.Path, n *datatree.Node) {
	if isPosition(n.Data) && p.isWAL(path) {
		p.positions.plain[path] = &position{path: path, last: *n}
	} else {
		delete(p.positions.plain, path)
	}
}

// isPosition reports whether data is a ReplicationHLogPosition and nothing else, which is far cheaper than decoding it.
func isPosition(data []byte) bool {
	frame, err := payload.Open(data)
	number, is := bytes.CutPrefix(frame.Body, []byte("PBUF\x08"))
	_, size := protowire.ConsumeVarint(number)
	return err == nil && is && size == len(number)
}

// isWAL reports whether path is that of a WAL in a queue of one of the clusters.
func (p *publisher) isWAL(path znode.Path) bool {
	at := strings.Index(string(path), "/replication/")
	return at > 0 && znodes.KindAt(string(path[at+1:])) == znodes.KindQueueWAL &&
		p.follows(path[:at]) && !p.follows(path[:at].Parent())
}
