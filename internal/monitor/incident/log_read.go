package incident

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

// MaxBreak is how long a finding may go unobserved, as during a restart, and still count as the same one.
const MaxBreak = 2 * time.Minute

// LogRecord is what a FindingLog knows about a cluster between two times.
type LogRecord struct {
	// Assessment is the state at the end of the period. Its State is empty if that moment was not watched.
	Assessment
	// Verdicts cover the time that was watched, in chronological order.
	Verdicts []apitypes.Period
	// Ended are the findings that were resolved or were no longer observed, ordered by their end.
	Ended []Problem
	// Masters has the last readiness of each master, by epoch.
	Masters map[int64]*hbasemodel.Readiness

	open    []Problem   // each at its worst; Over is when it was last seen
	changes []time.Time // when a finding began, was raised, grew worse or ended; sorted by finish
}

// Read returns the records between two times, by cluster. It leaves out whatever it cannot read.
func (b *FindingLog) Read(from, to time.Time) map[string]LogRecord {
	_ = b.flush(context.Background()) // Run reports failures
	records, entries := map[string]LogRecord{}, decoder{}
	all, _ := files(filepath.Join(b.o.Dir, folder))
	for n, f := range all {
		if n+1 < len(all) && all[n+1].began.Before(from) {
			continue
		}
		content, _ := os.ReadFile(f.path)
		for text := range bytes.Lines(content) {
			began, until, intact := timesOf(text)
			if !intact || until.Before(from) || began.After(to) {
				continue
			}
			e, err := entries.decode(text[textColumn:], until.After(to))
			if err != nil {
				continue
			}
			r := records[e.Cluster]
			r.add(e, began, until)
			if until.After(to) {
				r.addLast(e)
			}
			records[e.Cluster] = r
		}
	}
	for cluster, r := range records {
		r.finish(to)
		records[cluster] = r
	}
	return records
}

func (r *LogRecord) add(e logEntry, from, until time.Time) {
	switch {
	case e.State != "" && until.After(from):
		r.Verdicts = append(r.Verdicts, apitypes.Period{From: from, Until: until, State: e.State})
	case e.Found != nil && !e.Found.Early:
		if at := r.find(*e.Found); at < 0 || !sameExtent(r.open[at].Anomaly, *e.Found) {
			r.changes = append(r.changes, e.Found.Since, from)
		}
		r.see(unpack(*e.Found), until)
	case e.Masters != nil && r.Masters == nil:
		r.Masters = e.Masters
	case e.Masters != nil:
		maps.Copy(r.Masters, e.Masters)
	case e.Resolved != nil:
		p := Problem{Anomaly: unpack(*e.Resolved), Over: until}
		if at := r.find(p.Anomaly); at >= 0 {
			p.Anomaly = worst(r.open[at].Anomaly, p.Anomaly)
			r.open = slices.Delete(r.open, at, at+1)
		}
		r.Ended, r.changes = append(r.Ended, p), append(r.changes, until)
	}
}

// sameExtent reports whether two states of a finding have the same severity and the same number of subjects.
func sameExtent(a, b doctor.Anomaly) bool {
	return a.Severity == b.Severity && len(a.Instances) == len(b.Instances)
}

// addLast adds an entry that is still true at the end of the period.
func (r *LogRecord) addLast(e logEntry) {
	switch {
	case e.State != "":
		r.State, r.Details = e.State, e.Details
	case e.Found != nil:
		a := unpack(*e.Found)
		if at := r.find(a); at >= 0 && !a.Early {
			a.Since = r.open[at].Since
		}
		r.Found = append(r.Found, a)
	case e.Silenced != nil:
		r.Silenced = append(r.Silenced, unpack(*e.Silenced))
	case e.Skipped != nil:
		r.Skipped = e.Skipped
	}
}

// see notes that a finding was open until the given time.
func (r *LogRecord) see(a doctor.Anomaly, until time.Time) {
	r.open = slices.DeleteFunc(r.open, func(p Problem) bool {
		switch {
		case p.Rule != a.Rule || !Covers(a, p.Subject):
			return false
		case a.Since.Sub(p.Over) > MaxBreak:
			r.Ended = append(r.Ended, p)
		case p.Subject == a.Subject:
			a = worst(p.Anomaly, a)
		}
		return true
	})
	r.open = append(r.open, Problem{Anomaly: a, Over: until, Unseen: true})
}

// Covers reports whether a finding is about a subject, alone or among several.
func Covers(a doctor.Anomaly, subject string) bool {
	return a.Subject == subject ||
		slices.ContainsFunc(a.Instances, func(i doctor.Instance) bool { return i.Subject == subject })
}

func (r *LogRecord) find(a doctor.Anomaly) int {
	return slices.IndexFunc(r.open, func(p Problem) bool { return p.Rule == a.Rule && p.Subject == a.Subject })
}

// worst returns the more severe state of a finding, or else the later one, with the earlier start.
func worst(before, after doctor.Anomaly) doctor.Anomaly {
	since := slices.MinFunc([]time.Time{before.Since, after.Since}, time.Time.Compare)
	if before.Severity.Rank() < after.Severity.Rank() {
		after = before
	}
	after.Since = since
	return after
}

// finish moves the findings that are no longer observed to Ended, and sorts everything.
func (r *LogRecord) finish(to time.Time) {
	for _, p := range r.open {
		if !p.Over.After(to) {
			r.Ended = append(r.Ended, p)
		}
	}
	r.open = nil
	slices.SortFunc(r.changes, time.Time.Compare)
	slices.SortStableFunc(r.Ended, func(a, b Problem) int { return a.Over.Compare(b.Over) })
	slices.SortStableFunc(r.Verdicts, func(a, b apitypes.Period) int { return a.From.Compare(b.From) })
	slices.SortStableFunc(r.Found, func(a, b doctor.Anomaly) int { // causes before their consequences
		return cmp.Or(a.Severity.Rank()-b.Severity.Rank(), cmp.Compare(a.Cause, b.Cause), a.Since.Compare(b.Since))
	})
}

// Changed reports whether a finding began, changed its extent or ended between two times.
func (r *LogRecord) Changed(from, until time.Time) bool {
	first, _ := slices.BinarySearchFunc(r.changes, from, time.Time.Compare)
	return first < len(r.changes) && !r.changes[first].After(until)
}

// Watched reports whether the doctor watched without a break between two times.
func (r *LogRecord) Watched(from, until time.Time) bool {
	first, _ := slices.BinarySearchFunc(r.Verdicts, from, func(p apitypes.Period, t time.Time) int {
		return p.Until.Compare(t)
	})
	for _, p := range r.Verdicts[first:] {
		if p.From.After(from) {
			return false
		}
		if !p.Until.Before(until) {
			return true
		}
		from = p.Until
	}
	return false
}
