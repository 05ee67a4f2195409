package persistence

import (
	"slices"

	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/shim/znode"
)

// Began reports whether the logs contain the creation of a session that a running ZooKeeper server has just
// granted. If so, they are that server's logs, because a server logs a session before it answers.
func Began(dir string, o Options, id znode.SessionID) (began bool, err error) {
	a, err := openFiles(dir, o)
	if err != nil {
		return false, err
	}
	const latest = 2 // the server may have started a new log since
	for _, f := range slices.Backward(a.logs[max(len(a.logs)-latest, 0):]) {
		l, err := openLog(f)
		if err != nil {
			return false, err
		}
		err = l.read(decodeInPlace(datatree.Headers), func(txn *datatree.Txn) error {
			began = began || txn.Begins(id)
			return nil
		})
		l.in.Close()
		if err != nil || began {
			return began, err
		}
	}
	return false, nil
}
