package persistence

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/shim/znode"
)

// Member describes a server of an ensemble by its directories.
type Member struct {
	// ID is the server's myid. It is empty for a standalone server.
	ID string
	// Dir is its data directory, and Logs its dataLogDir, if it has one.
	Dir, Logs string
}

// Members groups directories by server. A dataLogDir has no myid file, and must follow its server's data
// directory in dirs.
func Members(dirs []string) ([]Member, error) {
	var all []Member
	for _, dir := range dirs {
		dir = strings.TrimSuffix(filepath.Clean(dir), string(filepath.Separator)+versionDir)
		id, err := os.ReadFile(filepath.Join(dir, "myid"))
		switch last := len(all) - 1; {
		case err == nil:
			all = append(all, Member{ID: strings.TrimSpace(string(id)), Dir: dir})
		case !errors.Is(err, fs.ErrNotExist):
			return nil, err
		case last < 0 || all[last].Logs != "":
			return nil, fmt.Errorf("%w in %s: it has no file myid; name a dataLogDir after the dataDir of its server", ErrNoData, dir)
		default:
			all[last].Logs = dir
		}
	}
	for _, m := range all {
		if _, err := openFiles(m.Dir, Options{Logs: m.Logs}); err != nil {
			return nil, fmt.Errorf("%w; if the server has a dataLogDir, name it after %s", err, m.Dir)
		}
	}
	return all, nil
}

// TxnsAfter returns the transactions after last from the logs of stopped servers. It uses the logs of the server
// that they would elect as their leader.
func TxnsAfter(members []Member, last znode.Zxid) ([]*datatree.Txn, error) {
	var best history
	for _, m := range members {
		h, err := m.historyAfter(last)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", m.Dir, err)
		}
		if h.epoch > best.epoch || h.epoch == best.epoch && h.last > best.last {
			best = h
		}
	}
	begun := znode.Zxid(best.epoch << 32) // a follower has everything from before its leader's epoch
	if len(members) > 0 && max(best.last, begun) < last {
		return nil, fmt.Errorf("%w: the logs end at 0x%x, before the copy, which has 0x%x: they are not those of the servers that stopped last",
			datatree.ErrDamaged, int64(best.last), int64(last))
	}
	return best.txns, nil
}

// history is what one server has logged.
type history struct {
	epoch int64
	last  znode.Zxid
	txns  []*datatree.Txn // the transactions that the copy lacks
}

func (m Member) historyAfter(last znode.Zxid) (h history, err error) {
	a, err := openFiles(m.Dir, Options{Logs: m.Logs})
	if err != nil {
		return h, err
	}
	if h.epoch, err = m.epoch(); err != nil {
		return h, err
	}
	if len(a.snapshots) > 0 { // the leader may have sent a snapshot, whose changes are in no log
		newest := a.snapshots[len(a.snapshots)-1]
		if h.last = newest.zxid; h.last&counterMask == 0 { // the first zxid of an epoch is not a transaction
			t, err := readSnapshot(newest)
			if err != nil {
				return h, err
			}
			h.last = t.Newest()
		}
	}
	if newest, err := a.Last(); err != nil {
		return h, err
	} else if newest != nil {
		h.last = max(h.last, newest.Zxid)
	}
	err = a.ReadAfter(last, func(txn *datatree.Txn) bool {
		h.txns, last = append(h.txns, txn), txn.Zxid
		return true
	})
	if err == nil && last < h.last {
		err = fmt.Errorf("%w: it has no log of the transactions from 0x%x to 0x%x", datatree.ErrDamaged, int64(last), int64(h.last))
	}
	return h, err
}

// epoch returns the epoch of the last leader that the server followed.
func (m Member) epoch() (int64, error) {
	where, err := filesDir(m.Dir)
	if err != nil {
		return 0, err
	}
	text, err := os.ReadFile(filepath.Join(where, "currentEpoch"))
	if errors.Is(err, fs.ErrNotExist) { // a standalone server has no epoch
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	epoch, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
	if err != nil {
		err = fmt.Errorf("%w: currentEpoch: %w", datatree.ErrDamaged, err)
	}
	return epoch, err
}
