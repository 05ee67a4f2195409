package judge

// Figures count what happened: a contest in which little did shows little.
type Figures map[string]int

// Add adds other's.
func (f Figures) Add(other Figures) {
	for k, v := range other {
		f[k] += v
	}
}

func (w *walk) figures() Figures {
	f := Figures{}
	for _, r := range w.reigns {
		f["terms"]++
		switch {
		case r.Life == nil:
			f["terms of strangers"]++
		case r.Life.Queues:
			f["terms of those who queue"]++
		default:
			f["terms of those who do not"]++
		}
		if r.Life == nil || r.To == 0 {
			continue
		}
		switch l := r.Life; {
		case r.Replaced:
			f["ended by a coup"]++
		case r.ByEnd && l.Killed != Never:
			f["ended by a kill"]++
		case r.ByEnd && l.Paused != Never && l.Paused < r.Ended && (l.Closed == Never || l.Closed > l.Paused):
			f["ended by a pause"]++
		case r.ByEnd && l.Closed != Never:
			f["ended by a close"]++
		case r.ByEnd:
			f["ended by an expiry"]++
		default:
			f[w.deed(r)]++
		}
		if r.Term != nil && r.Term.Cause == Doubt {
			f["lost in doubt"]++
		}
	}
	for _, x := range w.h.Writes {
		f["writes "+string(x.Answer)]++
	}
	f["requests that came too late"] = len(w.tolerated)
	f["elections told"] = len(w.h.Elected)
	return f
}

// deed names what deleted a znode whose session lives on.
func (w *walk) deed(r *Reign) string {
	for _, a := range w.h.Acts {
		during := a.From <= r.Ended+w.h.Slack && (a.To == Never || a.To+w.h.Slack >= r.Ended)
		if during && a.Kind == Resign && a.Session == r.Session {
			return "ended by resigning"
		}
		if during && a.Kind == Delete {
			return "ended by a third party"
		}
	}
	return "ended by a successor at the same address"
}
