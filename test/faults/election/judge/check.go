package judge

import (
	"fmt"
	"slices"
	"time"
)

// Check returns what was not kept, and what the contest was good for.
func Check(h *History) ([]Violation, Figures) {
	w := newWalk(h)
	w.beliefs()
	w.fences()
	w.events()
	for i, r := range w.reigns {
		w.order(r)
		w.ending(i)
	}
	if len(w.tolerated) > 3+len(w.reigns)/1000 { // too many to be chance
		w.out = append(w.out, w.tolerated...)
	}
	w.wellness()
	return w.out, w.figures()
}

// late is when a holder must know at last.
func (w *walk) late(r *Reign) time.Duration { return r.Ended + w.h.Timeout + w.h.Slack }

// beliefs judges what holders believed: E2 to E5.
func (w *walk) beliefs() {
	var last int64
	for _, r := range w.reigns {
		t := r.Term
		if t == nil {
			continue
		}
		if t.Epoch <= last {
			w.violate("E2", r.From, t.Won, "%s has epoch %#x after %#x", t.Life.Name, t.Epoch, last)
		}
		last = t.Epoch
		if t.Life.Java {
			continue // a master of HBase does not look after its znode
		}
		switch {
		case r.To == 0 && t.Cause == Deposed:
			w.violate("E5", r.From, t.Lost, "%s was told that its znode was deleted, which is there", t.Life.Name)
		case r.To == 0:
			continue
		case t.Cause == Deposed && t.Lost+w.h.Slack < r.Ended:
			w.violate("E5", r.To, t.Lost, "%s was told that its znode was deleted, %v before", t.Life.Name, r.Ended-t.Lost)
		}
		killed := t.Life.Killed != Never
		if killed && (t.Lost == Never || t.Lost >= t.Life.Killed) {
			continue // it believes nothing
		}
		if closing := t.Life.Closed != Never && t.Life.Closed <= r.Ended; r.ByEnd && !closing && (t.Lost == Never || t.Lost > r.Ended+w.h.Slack) {
			w.violate("E3", r.To, r.Ended, "the session of %s ended, its term lasts (lost at %v)", t.Life.Name, t.Lost)
		}
		if t.Lost == Never && w.late(r) < w.h.End || t.Lost > w.late(r) {
			w.violate("E4", r.To, r.Ended, "%s did not learn that its znode was gone (lost at %v)", t.Life.Name, t.Lost)
		}
	}
}

// fences judges what was written: E6.
func (w *walk) fences() {
	for _, x := range w.h.Writes {
		at, landed := w.landed[x.Key]
		switch {
		case x.Answer == Landed && (!landed || at != x.Rev):
			w.violate("E6", x.Rev, 0, "%s was acknowledged, and is not there", x.Key)
		case x.Answer == Refused && landed:
			w.violate("E6", at, 0, "%s was refused, and is there", x.Key)
		case x.Answer == Refused:
			if r := w.at(x.Rev); r != nil && r.Epoch == x.Epoch {
				w.violate("E6", x.Rev, 0, "%s was refused in its own term %#x", x.Key, x.Epoch)
			}
		}
		if !landed {
			continue
		}
		if r := w.at(at); r == nil || r.Epoch != x.Epoch {
			w.violate("E6", at, 0, "%s landed under the fence of epoch %#x, which was over", x.Key, x.Epoch)
		}
	}
}

// events judges what the observer was told: E7.
func (w *walk) events() {
	told := map[int64]int{}
	for _, e := range w.h.Elected {
		told[e.Epoch]++
		if !slices.ContainsFunc(w.reigns, func(r *Reign) bool { return r.Epoch == e.Epoch }) {
			w.violate("E7", 0, e.At, "the election of epoch %#x was told, and did not happen", e.Epoch)
		}
		if told[e.Epoch] == 2 {
			w.violate("E7", 0, e.At, "the election of epoch %#x was told twice", e.Epoch)
		}
	}
	for _, r := range w.reigns {
		if w.h.Unobserved {
			break
		}
		// What came and went while the observer looked away need not be told.
		if told[r.Epoch] == 0 && (r.To != 0 && r.Ended-r.Began > w.h.Slack || r.To == 0 && w.h.End-r.Began > w.h.Slack) {
			w.violate("E7", r.From, r.Began, "an election was not told")
		}
	}
}

// order judges the queue: E8.
func (w *walk) order(r *Reign) {
	if r.Term == nil || !r.Life.Queues { // nobody knew: a create that was given up, and came late
		return
	}
	switch {
	case !r.queued && r.leftRecently: // its request was on its way
		w.tolerated = append(w.tolerated,
			Violation{"E8", r.From, r.Began, r.Life.Name + " won and was not in the queue any more"})
	case !r.queued:
		w.violate("E8", r.From, r.Began, "%s won and was not in the queue", r.Life.Name)
	case !r.first:
		w.violate("E8", r.From, r.Began, "%s won and was not the first of the queue", r.Life.Name)
	}
}

// held is how long a server may hold a request to create while the store is out of its
// reach. By then others may be the first in the queue.
const held = 5 * time.Second

// moment is how old a request to delete may be that meets another's znode in the
// place of the one that was meant: znodes are deleted by version, which all fresh
// ones share. Masters of HBase do not even compare that.
const moment = 1200 * time.Millisecond

// ending judges how a reign ended: E9.
func (w *walk) ending(i int) {
	r := w.reigns[i]
	if r.To == 0 || r.ByEnd || w.licensed(r, r.Ended, r.Replaced) {
		return
	}
	name := "a stranger"
	if r.Life != nil {
		name = r.Life.Name
	}
	v := Violation{"E9", r.To, r.Ended, fmt.Sprintf("the znode of %s (session %x) was deleted by nobody who may", name, r.Session)}
	for i--; i >= 0 && w.reigns[i].Ended >= r.Ended-moment; i-- {
		if w.licensed(w.reigns[i], r.Ended, false) {
			w.tolerated = append(w.tolerated, v)
			return
		}
	}
	w.out = append(w.out, v)
}

// licensed says that somebody might end r at that time.
func (w *walk) licensed(r *Reign, at time.Duration, replaced bool) bool {
	for _, a := range w.h.Acts {
		during := a.From <= at+w.h.Slack && (a.To == Never || a.To+w.h.Slack >= at)
		if during && (a.Kind != Resign || a.Session == r.Session) && (a.Kind == Coup || !replaced) {
			return true
		}
	}
	if r.Life == nil || replaced {
		return false
	}
	for _, l := range w.h.Lives {
		if l != r.Life && l.Address == r.Life.Address && l.From <= at+w.h.Slack && (l.Killed == Never || l.Killed > r.Began) {
			return true
		}
	}
	return false
}

// wellness judges the end: E10 and E11.
func (w *walk) wellness() {
	var now *Reign
	var empty time.Duration // since when nobody had been in office
	for i, r := range w.reigns {
		if r.Began <= w.h.End && (r.To == 0 || r.Ended > w.h.End) {
			now = r
			if i > 0 {
				empty = w.reigns[i-1].Ended
			}
		}
	}
	switch grace := w.h.Timeout + w.h.TTL + w.h.Slack; {
	case now == nil:
		w.violate("E10", 0, w.h.End, "nobody is in office, %v after the last fault", w.h.End-w.h.Healed)
		return
	case now.Began > max(w.h.Healed, empty)+grace:
		w.violate("E10", now.From, now.Began, "the office was empty for %v", now.Began-max(w.h.Healed, empty))
	}
	there := map[string]bool{}
	for _, b := range w.backups {
		if b.at <= w.h.End {
			there[b.name] = b.exists
		}
	}
	for name, is := range there {
		if is && !slices.Contains(w.h.Waiting, name) {
			w.violate("E11", 0, w.h.End, "%s is a backup master and does not wait", name)
		}
	}
	for _, name := range w.h.Waiting {
		if !there[name] {
			w.violate("E11", 0, w.h.End, "%s waits and is no backup master", name)
		}
	}
}
