package datatree

import (
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/jute"
	"github.com/hquorum/hquorum/shim/znode"
)

func appendClients(dst []byte, clients map[znode.SessionID]record.Client) []byte {
	dst = jute.AppendVectorLen(dst, len(clients))
	for id, c := range clients {
		dst = jute.AppendString(jute.AppendString(jute.AppendLong(dst, int64(id)), c.Address), c.User)
	}
	return dst
}

func decodeClients(c *jute.Cursor) map[znode.SessionID]record.Client {
	const least = 16
	clients := map[znode.SessionID]record.Client{}
	for range max(c.VectorLen(least), 0) {
		id := znode.SessionID(c.Long())
		clients[id] = record.Client{Address: c.String(), User: c.String()}
	}
	return clients
}

// Client returns the client that requested txn, if it is known. Call it before txn is applied.
func (t *Tree) Client(txn *Txn) record.Client {
	if c, ok := txn.Clients[txn.Session]; ok {
		return c
	}
	return t.Clients[txn.Session]
}
