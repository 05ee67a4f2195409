package hbase

import (
	"context"
	"maps"
	"strings"
)

// newTable and its namespace are created just before an outage.
const newTable = "recent:fresh"

// batchRows is the size of a batch of testdata/Ledger.java. Each write makes six batches.
const batchRows = 10

// java runs a command of a class in testdata.
func (w *watchedCluster) java(class string, command ...string) {
	w.t.Helper()
	w.must(w.client.Do(w.ctx, nil, append([]string{"run", class}, command...)...))
}

// writeRows writes what countRows looks for.
func (w *watchedCluster) writeRows() {
	w.writeFlushedRows()
	w.writeUnflushedRows()
}

// writeFlushedRows also splits a table and creates one. Only the WALs of the system tables record that.
func (w *watchedCluster) writeFlushedRows() {
	w.java("Ledger", "write", judgeTable, "flushed")
	w.java("Ledger", "write", table, "unsplit")
	for _, name := range []string{judgeTable, table, "hbase:namespace", "hbase:meta"} {
		w.stage("flush", name)
	}
	w.must(w.client.Split(w.ctx, table, "3"))
	w.java("Ledger", "namespace", "recent")
	w.must(w.client.Create(w.ctx, newTable, family))
	w.must(w.online(2))
	w.java("Ledger", "write", table, "flushed")
	w.stage("flush", table)
}

func (w *watchedCluster) writeUnflushedRows() {
	for _, name := range []string{judgeTable, table, newTable} {
		w.java("Ledger", "write", name, "unflushed")
	}
}

// countRows fails unless all rows are present. destroyed lists name prefixes of the batches that the injected damage
// itself has destroyed, which are not counted.
func (w *watchedCluster) countRows(destroyed ...string) {
	w.t.Helper()
	command := []string{"run", "Ledger", "count"}
	for _, name := range destroyed {
		command = append(command, strings.ReplaceAll(name, " ", "/"))
	}
	ctx, cancel := context.WithTimeout(w.ctx, 2*spare)
	defer cancel()
	var counts map[string]int
	w.must(w.client.Do(ctx, &counts, command...))
	got, want := 0, len(counts)*batchRows
	for _, n := range counts {
		got += n
	}
	w.log("%d of %d rows are there, not counting %q", got, want, destroyed)
	if got != want || want == 0 {
		maps.DeleteFunc(counts, func(_ string, n int) bool { return n == batchRows })
		w.t.Errorf("got %d rows, want %d; the incomplete batches have %v", got, want, counts)
	}
}
