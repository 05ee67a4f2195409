package replay

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkserver/history"
)

// This file reads what hquorum records beside ZooKeeper's files: the periods in which it recorded every change (runs),
// the outages between them, and the server's load.

const (
	// writeTimeout is how long a running hquorum may take to write a change. It may have to write a snapshot first.
	writeTimeout = 10 * time.Second
	// pollInterval is the time between two checks of how far it has written.
	pollInterval = 100 * time.Millisecond
)

// historyDir returns the directory in which hquorum keeps its history: Dir without a final version-2.
func (o Options) historyDir() string {
	if dir := filepath.Clean(o.Dir); filepath.Base(dir) == "version-2" {
		return filepath.Dir(dir)
	}
	return o.Dir
}

// waitForRuns returns the periods for which hquorum has recorded every change. ZooKeeper's files have none. It
// waits until the periods reach at. If they do not, and the server may have been running at that time, it
// returns an error, because there may have been changes that were not recorded.
func (o Options) waitForRuns(ctx context.Context, at time.Time) ([]history.Run, error) {
	for {
		runs, err := history.Covered(o.historyDir())
		if err != nil || len(runs) == 0 || at.IsZero() {
			return runs, err
		}
		latest := runs[len(runs)-1]
		timeout := history.Delay
		if latest.End == history.Running {
			timeout = writeTimeout
		}
		switch now := time.Now(); {
		case !latest.Until.Before(at):
			return runs, nil
		case at.After(now):
			return nil, timeErrorf("%s is %w", at, ErrFuture)
		case now.After(at.Add(timeout)) && latest.End == history.Stopped:
			return runs, nil // Outages reports it
		case now.After(at.Add(timeout)):
			return nil, timeErrorf("%w: the history ends at %s, when %s",
				ErrNotRecorded, latest.Until, endReasons[latest.End])
		}
		if err := timeouts.Sleep(ctx, pollInterval); err != nil {
			return nil, err
		}
	}
}

// recording reports whether a running hquorum has recently written to the history.
func (o Options) recording() bool {
	runs, _ := history.Runs(o.historyDir(), time.Now().Add(-writeTimeout)) // waitForRuns reports the errors
	return len(runs) > 0 && runs[len(runs)-1].End == history.Running
}

// endReasons explains why the history stops after a run.
var endReasons = map[history.End]string{
	history.Running: "hquorum crashed, or could no longer write",
	history.Failed:  "it could no longer be written; hquorum's log says why",
}

// Outages implements sourceapi.Outages.
func (q *Quorum) Outages(since time.Time) ([]hbasemodel.Outage, error) {
	runs, err := history.Covered(q.o.historyDir())
	end := q.Now()
	return slices.DeleteFunc(outagesOf(runs), func(o hbasemodel.Outage) bool {
		return !o.From.Before(end) || !o.Until.IsZero() && !o.Until.After(since)
	}), err
}

// covered reports whether hquorum was recording every change at the given time.
func (r *reading) covered(at time.Time) bool {
	return slices.ContainsFunc(r.runs, func(k history.Run) bool { return !at.Before(k.Since) && !at.After(k.Until) })
}

// inOutage reports whether the given time lies within an outage.
func (r *reading) inOutage(at time.Time) bool {
	return slices.ContainsFunc(outagesOf(r.runs), func(o hbasemodel.Outage) bool {
		return at.After(o.From) && at.Before(o.Until)
	})
}

// hasUnexplainedGap reports whether changes before tree are missing, and no outage accounts for them. tree is the
// snapshot with which the reading continues after the error failed. An outage accounts for a gap if it ends at the time
// of the next transaction.
func (r *reading) hasUnexplainedGap(failed error, tree *datatree.Tree) bool {
	gap, isGap := errors.AsType[*persistence.Gap](failed)
	if !isGap || gap.Next.Zxid != tree.Zxid {
		return failed != nil
	}
	next := time.UnixMilli(gap.Next.Time)
	return !slices.ContainsFunc(outagesOf(r.runs), func(o hbasemodel.Outage) bool { return o.Until.Equal(next) })
}

// outagesOf returns the periods between the runs, and the one after the last run if the server has stopped.
func outagesOf(runs []history.Run) (all []hbasemodel.Outage) {
	for i := range runs[:max(len(runs)-1, 0)] {
		from, until := runs[i], runs[i+1]
		if until.Since.Before(from.Until) { // the clock was set back
			continue
		}
		unwritten := from.End == history.Failed
		all = append(all, hbasemodel.Outage{From: from.Until, Until: until.Since, Unwritten: unwritten})
	}
	if last := len(runs) - 1; last >= 0 && runs[last].End == history.Stopped {
		all = append(all, hbasemodel.Outage{From: runs[last].Until})
	}
	return all
}

// Oldest returns the earliest moment that the files in dir can show, or the zero time if that is unknown.
func Oldest(dir string) time.Time {
	all, err := Options{Dir: dir}.branches()
	if err != nil {
		return time.Time{}
	}
	return timeOfFirstTxn(all[0], all[0].Oldest())
}

// Absences returns the periods from since on in which the server that wrote the files served no client.
func (q *Quorum) Absences(since time.Time) []incident.Absence {
	return Absences(q.o.historyDir(), since)
}

// Absences is Quorum.Absences for the history in dir. It leaves out what cannot be read.
func Absences(dir string, since time.Time) (all []incident.Absence) {
	all = Downtimes(dir, since)
	loads, _ := history.Loads(dir, since, time.Time{})
	for _, l := range loads {
		if l.Away > 0 {
			all = append(all, incident.Absence{From: l.At, Until: l.At.Add(l.Away)})
		}
	}
	return all
}

// Downtimes returns those of the Absences in which the server did not run.
func Downtimes(dir string, since time.Time) (all []incident.Absence) {
	runs, _ := history.Runs(dir, time.Time{})
	for _, o := range outagesOf(runs) {
		if !o.Unwritten && o.Until.After(since) {
			all = append(all, incident.Absence{From: o.From, Until: o.Until, Down: true})
		}
	}
	return all
}

var _ sourceapi.Loads = (*Quorum)(nil)

// Loads implements sourceapi.Loads. ZooKeeper's files contain no loads.
func (q *Quorum) Loads(since time.Time) ([]sourceapi.Load, error) {
	return loads(q.o.historyDir(), since, q.Now())
}

// Loads returns the loads that the history in dir has recorded from since until now.
func Loads(dir string, since time.Time) ([]sourceapi.Load, error) {
	return loads(dir, since, time.Time{})
}

func loads(dir string, since, until time.Time) (all []sourceapi.Load, err error) {
	recorded, err := history.Loads(dir, since, until)
	for _, l := range recorded {
		all = append(all, sourceapi.Load(l))
	}
	return all, err
}
