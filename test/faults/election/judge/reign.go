package judge

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Reign is the period in which one session held the master's znode.
type Reign struct {
	Epoch        int64 // the zxid that created the znode
	Session      int64
	From, To     int64 // revisions; To is 0 while it lasts
	Began        time.Duration
	Ended        time.Duration
	Life         *Life // nil if no known candidate holds it
	Term         *Term // nil if its holder never learned that it had won
	ByEnd        bool  // it ended together with its session
	Replaced     bool  // it ended because another znode replaced it
	first        bool  // its holder was first in the queue
	queued       bool  // its holder was in the queue
	leftRecently bool  // its holder left the queue within the time that a request may be held
}

// queueEntry is a candidate's place in the queue.
type queueEntry struct {
	name    string
	created int64 // revision
}

// backupChange records that a backup master's znode was created or deleted.
type backupChange struct {
	name   string
	exists bool
	at     time.Duration
}

// walk is the state of the single pass over the revisions.
type walk struct {
	h          *History
	master     string // the path of the master's znode
	reigns     []*Reign
	masterKeys map[string]bool          // the keys of active masters
	queue      map[string]queueEntry    // by key
	left       map[string]time.Duration // when each candidate left the queue, by name
	backups    []backupChange
	landed     map[string]int64 // key of a write → revision
	out        []Violation
	tolerated  []Violation // violations that chance explains, if there are few

	lives map[int64]*Life
	terms map[int64]*Term // by epoch
}

func newWalk(h *History) *walk {
	w := &walk{
		h: h, master: h.Parent + "/master", masterKeys: map[string]bool{}, queue: map[string]queueEntry{},
		left: map[string]time.Duration{}, landed: map[string]int64{}, lives: map[int64]*Life{}, terms: map[int64]*Term{},
	}
	for _, l := range h.Lives {
		w.lives[l.Session] = l
	}
	for _, t := range h.Terms {
		if was := w.terms[t.Epoch]; was != nil {
			w.violate("E2", 0, t.Won, "%s and %s both have epoch %#x", was.Life.Name, t.Life.Name, t.Epoch)
		}
		w.terms[t.Epoch] = t
	}
	for _, r := range h.Revisions {
		w.revision(r)
	}
	for _, t := range h.Terms {
		if !slices.ContainsFunc(w.reigns, func(r *Reign) bool { return r.Term == t }) {
			w.violate("E2", 0, t.Won, "%s believes in epoch %#x, in which no such znode was made", t.Life.Name, t.Epoch)
		}
	}
	return w
}

func (w *walk) violate(property string, rev int64, at time.Duration, format string, args ...any) {
	w.out = append(w.out, Violation{property, rev, at, fmt.Sprintf(format, args...)})
}

// current returns the current reign, or nil if there is none.
func (w *walk) current() *Reign {
	if n := len(w.reigns); n > 0 && w.reigns[n-1].To == 0 {
		return w.reigns[n-1]
	}
	return nil
}

func (w *walk) revision(r Revision) {
	for _, t := range r.Txns {
		w.transaction(r, t)
	}
	masterPrefix, queuePrefix := "o"+w.master+"/", "e"+w.master+"/"
	for _, e := range r.Events {
		key, ours := strings.CutPrefix(e.Key, w.h.Prefix)
		switch {
		case !ours && !e.Delete:
			w.landed[e.Key] = r.Rev
		case !ours:
		case strings.HasPrefix(key, masterPrefix) && e.Delete:
			delete(w.masterKeys, key)
		case strings.HasPrefix(key, masterPrefix):
			w.masterKeys[key] = true
		case strings.HasPrefix(key, queuePrefix) && e.Delete:
			w.left[w.queue[key].name] = r.At
			delete(w.queue, key)
		case strings.HasPrefix(key, queuePrefix):
			if _, there := w.queue[key]; !there {
				w.queue[key] = queueEntry{e.Value, r.Rev}
			}
		}
	}
	w.checkMasterKeys(r)
}

// checkMasterKeys checks that etcd has the active master's key, and no other such key.
func (w *walk) checkMasterKeys(r Revision) {
	want := map[string]bool{}
	if now := w.current(); now != nil {
		want[fmt.Sprintf("o%s/%016x", w.master, now.Epoch)] = true
	}
	if !maps.Equal(w.masterKeys, want) {
		w.violate("E1", r.Rev, r.At, "etcd has the offices %v, and the tree %v",
			slices.Collect(maps.Keys(w.masterKeys)), slices.Collect(maps.Keys(want)))
		w.masterKeys = want
	}
}

func (w *walk) transaction(r Revision, t Txn) {
	for _, s := range t.Steps {
		name, backup := strings.CutPrefix(s.Path, w.h.Parent+"/backup-masters/")
		switch {
		case s.Kind == Ended:
		case backup:
			w.backups = append(w.backups, backupChange{name, s.Kind == Made, r.At})
		case s.Path == w.master && s.Kind == Made:
			w.begin(r, t.Zxid, s.Session)
		case s.Path == w.master:
			w.end(r, t)
		}
	}
}

// end records that t has ended the current reign.
func (w *walk) end(r Revision, t Txn) {
	now := w.current()
	if now == nil {
		w.violate("E1", r.Rev, r.At, "a master's znode ended that had not begun")
		return
	}
	now.To, now.Ended = r.Rev, r.At
	now.ByEnd = slices.Contains(t.Steps, Step{Kind: Ended, Session: now.Session})
	now.Replaced = slices.ContainsFunc(t.Steps, func(s Step) bool { return s.Kind == Made && s.Path == w.master })
}

func (w *walk) begin(r Revision, zxid, session int64) {
	if now := w.current(); now != nil {
		w.violate("E1", r.Rev, r.At, "a master's znode was made where session %x has one", now.Session)
		return
	}
	begun := &Reign{Epoch: zxid, Session: session, From: r.Rev, Began: r.At, Ended: Never, Life: w.lives[session]}
	if t := w.terms[zxid]; t != nil && t.Life.Session == session {
		begun.Term = t
	}
	if begun.Life != nil {
		begun.queued, begun.first = w.position(begun.Life.Name)
		left, ever := w.left[begun.Life.Name]
		begun.leftRecently = ever && r.At-left <= held
	}
	w.reigns = append(w.reigns, begun)
}

// position reports whether a candidate is in the queue, and whether it is first.
func (w *walk) position(name string) (queued, first bool) {
	if len(w.queue) == 0 {
		return false, false
	}
	oldest := slices.MinFunc(slices.Collect(maps.Values(w.queue)), func(a, b queueEntry) int {
		return cmp.Compare(a.created, b.created)
	})
	for _, p := range w.queue {
		queued = queued || p.name == name
	}
	return queued, oldest.name == name
}

// at returns the reign that was current at a revision, or nil if there was none.
func (w *walk) at(rev int64) *Reign {
	i, _ := slices.BinarySearchFunc(w.reigns, rev+1, func(r *Reign, rev int64) int { return cmp.Compare(r.From, rev) })
	if i--; i < 0 || w.reigns[i].To != 0 && w.reigns[i].To <= rev {
		return nil
	}
	return w.reigns[i]
}
