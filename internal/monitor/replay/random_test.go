package replay

import (
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/shim/znode"
)

// randomPaths has several clusters at different depths, and the znodes of other programs.
var randomPaths = []znode.Path{
	"/hbase/hbaseid", "/hbase/master", "/hbase/rs/a,1,1", "/hbase/rs/b,1,1", "/hbase/replication/peers/p",
	"/hbase/replication/rs/a,1,1/p/wal.1", "/hbase/replication/rs/a,1,1/p/wal.2", "/hbase/table/t",
	"/hbase2/rs/c,1,1", "/hbase2/table/t", "/deep/er/one/table/t", "/deep/er/one/rs/d,1,1", "/deep/er/one/hbaseid",
	"/deep/er/other", "/app/a/1", "/app/a/2", "/app/a/3", "/app/b/c/d/1", "/app/b/c/d/2", "/app/b/e", "/apple", "/z/y",
}

var protectedACL = []znode.ACL{{Perms: znode.OpenACL[0].Perms, ID: znode.ID{Scheme: "digest", ID: "joe:x"}}}

// randomHistory is a history with several snapshots and logs, and the transactions in them.
type randomHistory struct {
	*rand.Rand
	dir      string
	entries  [][]byte
	tree     *datatree.Tree
	sessions [4]znode.SessionID
	txn      *datatree.Txn // the one that is being made
}

func pick[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

func newRandomHistory(t *testing.T, seed uint64) *randomHistory {
	t.Helper()
	h := &randomHistory{Rand: rand.New(rand.NewPCG(seed, 0)), dir: t.TempDir(), tree: datatree.New()}
	for range 3 {
		last := h.tree.Zxid
		must(t, persistence.Keep(h.dir, last, func(out io.Writer) (znode.Zxid, error) { return last, h.tree.Write(out) }))
		log, err := persistence.NewLog(h.dir, 0, last+1)
		must(t, err)
		for range 100 {
			must(t, log.Write(h.next()))
		}
		must(t, log.Close())
	}
	return h
}

// timeOf returns the time of a transaction. There are four in a second.
func timeOf(zxid znode.Zxid) time.Time { return began.Add(time.Duration(zxid) * time.Second / 4) }

// next returns the log's next entry.
func (h *randomHistory) next() []byte {
	zxid, session := h.tree.Zxid+1, &h.sessions[h.IntN(len(h.sessions))]
	h.txn = &datatree.Txn{Session: *session, Request: 1, Zxid: zxid, Time: timeOf(zxid).UnixMilli()}
	switch {
	case *session == 0:
		*session, h.txn.Session = znode.SessionID(zxid), znode.SessionID(zxid)
		h.do(record.Change{Kind: record.SessionSet, ID: *session, Session: &record.Session{Timeout: 9000}}, 0)
	case h.IntN(20) == 0:
		if h.IntN(2) == 0 { // old ZooKeepers do not list them
			for _, p := range slices.Sorted(h.tree.Ephemerals(*session)) {
				h.delete(p)
			}
		}
		h.do(record.Change{Kind: record.SessionEnded, ID: *session}, 0)
		*session = 0
	default:
		for range pick(h.Rand, 1, 1, 1, 4) {
			h.change()
		}
	}
	h.tree.Zxid = zxid
	h.entries = append(h.entries, h.txn.Append(nil))
	return h.entries[zxid-1]
}

func (h *randomHistory) change() {
	p := pick(h.Rand, randomPaths...)
	for p.Parent() != znode.Root && h.IntN(4) == 0 {
		p = p.Parent()
	}
	if h.IntN(3) == 0 {
		p = "/hbase/replication/rs/a,1,1/p/wal.1"
	}
	switch n, dice := h.tree.Node(p), h.IntN(10); {
	case n == nil:
		h.create(p, slices.Contains(randomPaths, p) && h.IntN(2) == 0)
	case dice == 0:
		h.delete(p)
	case dice == 1:
		h.do(record.Change{Kind: record.ACLSet, Path: p, ACL: h.acl()}, n.Aversion+1)
	default:
		h.do(record.Change{Kind: record.DataSet, Path: p, Data: h.data()}, n.Version+1)
	}
}

func (h *randomHistory) acl() []znode.ACL {
	return pick(h.Rand, znode.OpenACL, znode.OpenACL, znode.OpenACL, protectedACL)
}

// data usually returns a WAL's position.
func (h *randomHistory) data() []byte {
	position := protowire.AppendVarint([]byte("PBUF\x08"), h.Uint64N(1000))
	return pick(h.Rand, position, position, position, position, []byte("PBUF\x08"), []byte{}, make([]byte, 900))
}

func (h *randomHistory) create(p znode.Path, ephemeral bool) {
	if h.tree.Node(p.Parent()) == nil {
		h.create(p.Parent(), false)
	}
	c := record.Change{Kind: record.ZnodeCreated, Path: p, ACL: h.acl(), Data: h.data()}
	if ephemeral {
		c.Owner = znode.Owner(h.txn.Session)
	}
	h.do(c, h.tree.Node(p.Parent()).Creates+1)
}

func (h *randomHistory) delete(p znode.Path) {
	for _, name := range h.tree.Children()[p] {
		h.delete(p + "/" + znode.Path(name))
	}
	h.do(record.Change{Kind: record.ZnodeDeleted, Path: p}, 0)
}

// do adds a change to the transaction, and applies it.
func (h *randomHistory) do(c record.Change, number int32) {
	h.txn.Add(c, number)
	one := &datatree.Txn{Session: h.txn.Session, Zxid: h.txn.Zxid, Time: h.txn.Time}
	one.Add(c, number)
	h.tree.Apply(one)
}

// replay returns the whole tree after a transaction. each must apply the transactions to it.
func (h *randomHistory) replay(t *testing.T, last znode.Zxid, each func(*datatree.Tree, *datatree.Txn)) *datatree.Tree {
	t.Helper()
	tree := datatree.New()
	for _, entry := range h.entries[:last] {
		txn, err := datatree.Decode(entry)
		must(t, err)
		each(tree, txn)
	}
	return tree
}

// everyPath returns the paths that may exist, and one that never does.
func everyPath() []znode.Path {
	all := map[znode.Path]bool{"/app/a/none": true, "/zookeeper": true}
	for _, p := range randomPaths {
		all[p] = true
		addAncestors(all, p)
	}
	return slices.Sorted(maps.Keys(all))
}
