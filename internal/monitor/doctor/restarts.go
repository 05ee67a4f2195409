package doctor

import (
	"fmt"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
)

// loop is a pattern of restarts: so many lives in a row, each shorter than a limit.
type loop struct {
	lives int
	limit time.Duration
	// failures means that only crashes and aborts count. An operator may restart a server at this pace.
	failures bool
}

var loops = []loop{{3, 2 * time.Minute, false}, {5, 10 * time.Minute, true}}

// streak is the latest short lives of the processes at one address.
type streak struct {
	first, last *hbasemodel.Leaver
	lives       int
	longest     time.Duration // of the latest lives that make a loop
	// complete means that an earlier life did not belong to it.
	complete bool
}

// streaks returns the streaks by address.
func (x *examination) streaks(l loop) map[string]*streak {
	all := map[string]*streak{}
	for _, d := range x.Snapshot.Departures.Rows { // the newest first
		if d.Server.Host == "" || !x.recent(d.Left, Memory) {
			continue
		}
		s, life := all[d.Server.Address()], d.Left.Sub(d.Since)
		if s == nil {
			s = &streak{first: d, last: d}
			all[d.Server.Address()] = s
		} else if s.first.Server == d.Server { // one process can have several znodes
			continue
		}
		brief := life < l.limit && (!l.failures || d.Failed() && d.Cause != hbasemodel.CauseUnknown)
		if s.complete = s.complete || !brief || s.first.Since.Sub(d.Left) > x.t.Recent; s.complete {
			continue
		}
		if s.first, s.lives = d, s.lives+1; s.lives <= l.lives {
			s.longest = max(s.longest, life)
		}
	}
	return all
}

// continues reports whether another death is to be expected. A loop is over when a process has clearly outlived the
// ones before it, or when nobody starts another.
func (x *examination) continues(s *streak) bool {
	name, proof := x.latest(s.last.Server), s.longest*3/2+15*time.Second
	if r := x.servers[name]; r != nil {
		return x.recent(r.Since, proof)
	}
	for _, m := range x.masters {
		if m.Server == name {
			return x.recent(m.Since, proof) && x.recent(s.last.Left, x.t.Recent+proof)
		}
	}
	return x.recent(s.last.Left, x.t.Recent)
}

func restartLoops(x *examination) {
	if !x.Snapshot.Cluster.HasHBase() {
		return
	}
	for _, l := range loops { // the first finding for an address counts
		for address, s := range x.streaks(l) {
			if s.lives < l.lives || !x.continues(s) {
				continue
			}
			f := finding{subject: address, about: []string{s.last.Name}, since: s.first.Left}
			f.summary = address + " restarts again and again"
			f.detail = fmt.Sprintf(" It has left %d times in a row, lately within %s of its start. The last time: %s.",
				s.lives, textfmt.Duration(s.longest), s.last.Explanation)
			if l.failures || s.last.Exit == hbasemodel.ExitStopped {
				f.severity = Warning
			}
			x.add(f)
		}
	}
}
