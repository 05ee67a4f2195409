package history

import (
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/shim/znode"
)

// Request asks another member for the content of a gap: the transactions after After up to Last, made between
// Since and Until. A member that has no earlier history leaves Since and After zero, and also receives a
// snapshot.
type Request struct {
	Since, Until time.Time
	After, Last  znode.Zxid
}

// part is one message of the answer: a chunk of the snapshot at Zxid, a transaction, or the final message with
// the runs and departures.
type part struct {
	Zxid          znode.Zxid
	Snapshot, Txn []byte
	Runs          []Run
	Departures    []byte
}

const chunkBytes = 1 << 20

func snapshotFile(dir string, zxid znode.Zxid) string {
	return filepath.Join(dir, "version-2", fmt.Sprintf("snapshot.%x", uint64(zxid)))
}

// Share answers a Request from the history in dir. If the history lacks some of the data, the answer has no
// final message.
func Share(dir string, r Request, to io.Writer) error {
	runs, err := Covered(dir)
	if err != nil {
		return err
	}
	if len(runs) == 0 || runs[len(runs)-1].Until.Before(r.Until) {
		return errors.New("this history has not reached that time")
	}
	files, err := persistence.Open(dir, persistence.Options{})
	if err != nil {
		return err
	}
	out := gob.NewEncoder(to)
	from := r.After
	if files.HasSnapshot(r.After + 1) { // its log begins with an empty transaction in place of the first one needed
		from--
	}
	if r.Since.IsZero() {
		if r, err = shareSnapshot(dir, files, runs, r, out); err != nil {
			return err
		}
		from = r.After
	}
	if err := shareTxns(files, from, r, out); err != nil {
		return err
	}
	end := part{Runs: clip(runs, r)}
	if end.Departures, err = departuresSince(dir, r.Since); err != nil {
		return err
	}
	return out.Encode(end)
}

// shareSnapshot sends the oldest snapshot from which the history is complete up to r.Until. It returns a
// request for what remains to be sent.
func shareSnapshot(dir string, files *persistence.Archive, runs []Run, r Request, out *gob.Encoder) (Request, error) {
	i := slices.IndexFunc(runs, func(run Run) bool { return run.Since.Before(r.Until) && !run.Until.Before(r.Until) })
	if i < 0 {
		return r, errors.New("this history did not run then")
	}
	zxid, err := files.SnapshotAt(runs[i].Since)
	if err != nil {
		return r, err
	}
	if !files.HasSnapshot(zxid) { // it was purged
		zxid = files.Oldest()
	}
	if r.Since, r.After = runs[i].Since, zxid-1; zxid >= r.Last {
		return r, errors.New("this history has nothing older")
	}
	in, err := os.Open(snapshotFile(dir, zxid))
	if err != nil {
		return r, err
	}
	defer in.Close()
	for chunk := make([]byte, chunkBytes); ; {
		n, err := in.Read(chunk)
		if errors.Is(err, io.EOF) {
			return r, nil
		}
		if err = errors.Join(err, out.Encode(part{Zxid: zxid, Snapshot: chunk[:n]})); err != nil {
			return r, err
		}
	}
}

// shareTxns sends the requested transactions, and reads the logs for that from the one after from.
func shareTxns(files *persistence.Archive, from znode.Zxid, r Request, out *gob.Encoder) error {
	if r.After >= r.Last {
		return nil
	}
	var failed error
	err := files.ReadAfter(from, func(txn *datatree.Txn) bool {
		if txn.Zxid <= r.After || txn.Zxid > r.Last {
			return txn.Zxid < r.Last
		}
		r.After, failed = txn.Zxid, out.Encode(part{Zxid: txn.Zxid, Txn: txn.Append(nil)})
		return failed == nil && txn.Zxid < r.Last
	})
	if err == nil && failed == nil && r.After != r.Last {
		err = fmt.Errorf("this history ends at 0x%x", int64(r.After))
	}
	return errors.Join(err, failed)
}

// clip returns the parts of runs that lie between r.Since and r.Until.
func clip(runs []Run, r Request) (within []Run) {
	for _, run := range runs {
		if run.Since.Before(r.Since) {
			run.Since = r.Since
		}
		if run.Until.After(r.Until) {
			run.Until = r.Until
		}
		if run.Since.Before(run.Until) {
			within = append(within, run)
		}
	}
	return within
}
