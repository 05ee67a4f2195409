package monitor

import (
	"maps"
	"slices"
	"sync"

	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

// maxQuoted bounds quoted.
const maxQuoted = 8192

// quoted remembers the znodes outside their cluster that findings name. An event has only a finding's message, and
// visitors must not see that once such a znode is protected.
type quoted struct {
	mu     sync.Mutex
	znodes map[findingKey][]string // a key with only a rule means that some of its findings were forgotten
}

func (q *quoted) add(a doctor.Anomaly) {
	if slices.ContainsFunc(a.Znodes, func(at string) bool { return !znodepaths.Within(at, a.Cluster) }) {
		q.addAll(map[findingKey][]string{byMessage(a): a.Znodes})
	}
}

func (q *quoted) recall(earlier *quoted) {
	earlier.mu.Lock()
	defer earlier.mu.Unlock()
	q.addAll(earlier.znodes)
}

func (q *quoted) addAll(more map[findingKey][]string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if all := q.znodes; all == nil || len(all) >= maxQuoted {
		q.znodes = map[findingKey][]string{}
		for key := range all {
			q.znodes[findingKey{rule: key.rule}] = nil
		}
	}
	maps.Copy(q.znodes, more)
}

func (q *quoted) get(a doctor.Anomaly) (znodes []string, forgotten bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	znodes, known := q.znodes[byMessage(a)]
	_, lossy := q.znodes[findingKey{rule: a.Rule}]
	return znodes, !known && lossy
}
