package probe

import (
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// taskRunning is a ServerTask.State.
const taskRunning = 0

// calls are a server's calls in progress that may be writes.
type calls struct {
	count int
	// names has the handler, client and method of each. It is nil before HBase 2.5, which only counts them.
	names []string
}

// listedCalls returns the calls in a server's report.
func listedCalls(load *pb.ClusterWork_Load) calls {
	var names []string
	for _, t := range load.GetTasks() {
		writes := strings.HasSuffix(t.GetStatus(), ": Multi") || strings.HasSuffix(t.GetStatus(), ": Mutate")
		if writes && t.GetState() == taskRunning {
			names = append(names, t.GetDescription()+t.GetStatus())
		}
	}
	return calls{len(names), names}
}

// pile tells writes that hang from writes that are rejected, for example for a wrong column family. Neither advance a
// read point, but only the first keep their handlers: the old calls stay, and new writes add to them.
type pile struct {
	base, peak int   // the number of calls in the first reading, and the largest since
	left       calls // those of them that have been in every reading since
	// readings counts the later readings, and additions those with new writes.
	readings, additions int
}

func newPile(now calls) pile { return pile{base: now.count, peak: now.count, left: now} }

// follow takes in another reading. written means that it has found new writes.
func (p *pile) follow(now calls, written bool) {
	p.readings++
	if written {
		p.additions++
	}
	p.left.count, p.peak = min(p.left.count, now.count), max(p.peak, now.count)
	if p.left.names != nil {
		ended := func(name string) bool { return !slices.Contains(now.names, name) }
		p.left.names = slices.DeleteFunc(slices.Clone(p.left.names), ended)
		p.left.count = len(p.left.names)
	} else if now.count < p.peak-1 { // any of them may have ended
		p.left.count = 0
	}
}

// stands reports whether at least half of the first calls are left. The others may have been reads.
func (p *pile) stands() bool { return p.base > 0 && 2*p.left.count >= p.base }

// lasts reports whether the pile has stood in three readings.
func (p *pile) lasts() bool { return p.stands() && p.readings >= 2 }

// grown reports whether the pile lasts, and has gained a call for each addition. If calls are known by name, two more
// are enough, because the other additions may be a client's mistakes. A mere number must rise for twice as long.
func (p *pile) grown(now calls) bool {
	gain := max(p.additions, 1)
	if now.names != nil {
		return p.lasts() && now.count >= p.base+min(gain, 2)
	}
	return p.lasts() && now.count >= p.base+gain && p.readings >= 4
}

// holdsWriteHandlers reports whether the pile lasts on handlers that the server reserves for writes. It cannot grow
// when these have run out.
func (p *pile) holdsWriteHandlers() bool {
	reserved := func(name string) bool { return strings.Contains(name, ".write.handler=") }
	return p.lasts() && slices.ContainsFunc(p.left.names, reserved)
}
