package replay

import (
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
)

// branches opens the files that were abandoned when the tree went back, oldest first, and then the current ones.
func (o Options) branches() (all []*persistence.Archive, err error) {
	for _, dir := range persistence.Abandoned(o.historyDir()) {
		files, err := persistence.Open(dir, persistence.Options{Log: o.Log})
		if err != nil {
			o.Log.Debug().Err(err).Msg("the time before a restore is left out")
			all = nil // an older branch must not answer for this one's time
			continue
		}
		all = append(all, files)
	}
	current, err := persistence.Open(o.Dir, persistence.Options{Logs: o.Logs, Log: o.Log})
	return append(all, current), err
}

// branchOf returns the index of the newest branch that has a point. If none has it, reading that branch says why.
func branchOf(all []*persistence.Archive, at Point) int {
	newest := len(all) - 1
	if newest == 0 || at == (Point{}) {
		return newest
	}
	for i, files := range slices.Backward(all) {
		if has(files, at) {
			return i
		}
	}
	if at.Time.IsZero() {
		return newest
	}
	return 0
}

// has reports whether the files have the point's transaction, or have begun by its time. Errors count as no.
func has(files *persistence.Archive, at Point) (found bool) {
	if !at.Time.IsZero() {
		log, _ := files.LogAt(at.Time)
		return log != 0
	}
	_ = files.Scan(at.Zxid-1, datatree.Headers, func(txn *datatree.Txn) bool {
		found = txn.Zxid == at.Zxid
		return false
	})
	return found
}

// eachEarlier calls use with a reading of each branch that precedes r's and ends after since, oldest first. Those
// only add what has led to the point in time, so their errors are logged.
func (r *reading) eachEarlier(since time.Time, use func(*reading) error) {
	for _, files := range r.earlier {
		last, err := files.Last()
		if last != nil && last.Time >= since.UnixMilli() {
			err = use(&reading{o: r.o, files: files, runs: r.runs, end: r.end, last: last.Zxid})
		}
		if err != nil {
			r.o.Log.Debug().Err(err).Msg("some of the time before a restore is left out")
		}
	}
}
