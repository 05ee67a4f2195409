package wide

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/historytest"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// The members' history is as short as the benchmark, but the cost of a replay also grows with the time that it covers.
// So the commands about the past also read two prepared histories with the same transactions.

// periods has the length of each prepared history, by the name of its directory.
var periods = []struct {
	name   string
	length time.Duration
}{{"burst", 40 * time.Second}, {"day", 23 * time.Hour}}

// pastCommands are called for each of periods. FIRST and LAST stand for times near its start and its end.
var pastCommands = []string{
	"history /hbase/master", "incident", "incident --since FIRST", "diff --from FIRST", "events", "rs --dead",
	"status --at LAST", "doctor",
}

// writePeriods writes a day's work for each of periods: a region server rolls its WAL every hour, and restarts once.
func (q *quorum) writePeriods(b *testing.B) {
	work := historytest.Work{
		Servers: q.size * servers, Tables: q.size * tables, Rolls: 24 * q.size * servers, Restarts: q.size * servers,
	}
	for _, p := range periods {
		peer.Need(b, work.Write(filepath.Join(q.dir, p.name), q.filledAt.Add(-p.length), q.filledAt))
	}
}

// periodCalls returns the calls of pastCommands, each one for a burst and then for a day.
func (q *quorum) periodCalls() (all []call) {
	for _, line := range pastCommands {
		for _, p := range periods {
			at := func(before time.Duration) string { return q.filledAt.Add(-before).UTC().Format(time.RFC3339Nano) }
			times := strings.NewReplacer("FIRST", at(p.length-time.Second), "LAST", at(time.Second))
			c := q.command(times.Replace(line) + " --zk-data " + p.name)
			c.name = line + " --zk-data " + p.name
			all = append(all, c)
		}
	}
	return all
}
