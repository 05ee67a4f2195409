package memberstatus

import (
	"testing"
	"time"

	"github.com/hquorum/hquorum/api/membership"
)

func TestEvaluateDerivesStateAndCausesFromTheEvidence(t *testing.T) {
	const ms, s, unheard = time.Millisecond, time.Second, membership.Unheard | membership.MissedRound
	reports := func(c membership.Causes) Evidence { return Evidence{Report: &Report{Causes: c}} }
	missedSince := func(c membership.Causes, age time.Duration) Evidence {
		return Evidence{Report: &Report{Causes: c, Age: age, Missed: true}}
	}
	waits := func(flush, locked time.Duration, e Evidence) Evidence {
		e.Flush, e.Locked = flush, locked
		return e
	}
	well, lock := reports(0), membership.Waits|membership.DatabaseLocked
	for name, c := range map[string]struct {
		Evidence
		state  membership.State
		causes membership.Causes
	}{
		"sound":           {waits(ms, 0, well), membership.Serving, 0},
		"missing":         {Evidence{Missing: true, Report: &Report{Causes: membership.Aside}}, membership.Down, 0},
		"only a greeting": {Evidence{}, membership.Away, unheard},
		"too old":         {Evidence{Report: &Report{Release: "1.2.0"}}, membership.Away, membership.TooOld},

		"suspended": {reports(membership.Suspended | membership.Unready), membership.Away,
			membership.Suspended | membership.Unready},
		"unproven": {reports(membership.Unproven), membership.Away, membership.Unproven},
		"aside":    {reports(membership.Aside), membership.Slow, membership.Aside},
		"aside, and suspended": {reports(membership.Aside | membership.Suspended), membership.Slow,
			membership.Aside | membership.Suspended},
		"full": {reports(membership.Full | membership.NoLease | membership.Unready),
			membership.Serving, membership.Full | membership.NoLease | membership.Unready},
		"aside, and full": {reports(membership.Aside | membership.NoLease), membership.Serving,
			membership.Aside | membership.NoLease},
		"no port and a bad disk": {reports(membership.NoPort | membership.BadDisk), membership.Serving,
			membership.NoPort | membership.BadDisk},

		"a missed round": {missedSince(membership.Full|membership.NoPort, 8*s), membership.Serving,
			membership.MissedRound},
		"a missed round, while aside": {missedSince(membership.Aside|membership.Unready, 8*s), membership.Slow,
			membership.Aside | membership.MissedRound},
		"an old report": {missedSince(0, 9*s), membership.Away,
			membership.Stale | membership.MissedRound},
		"an old report, while aside": {missedSince(membership.Aside, 9*s), membership.Away,
			membership.Stale | membership.MissedRound},

		"a slow disk":                  {waits(1500*ms, s, well), membership.Serving, 0},
		"a commit on a slow disk":      {waits(1500*ms, 4*s, well), membership.Serving, membership.Waits},
		"a disk that has just stalled": {waits(3*s, 0, well), membership.Serving, membership.Waits},
		"a hung disk": {waits(10*s, 0, reports(membership.Suspended)), membership.Hung,
			membership.Suspended | membership.Waits | membership.DiskHangs},
		"the same, without a report": {waits(10*s, 0, Evidence{}), membership.Hung,
			unheard | membership.Waits | membership.DiskHangs},
		"the same, while aside": {waits(10*s, 0, reports(membership.Aside)), membership.Slow,
			membership.Aside | membership.Waits | membership.DiskHangs},
		"a disk that has woken up": {waits(10*s, 0, well), membership.Serving,
			membership.Waits | membership.DiskHangs},
		"a commit on a hung disk": {waits(60*s, 61*s, Evidence{}), membership.Hung,
			unheard | membership.Waits | membership.DiskHangs},
		"a new lock": {waits(ms, 2*s, well), membership.Serving, lock},
		"a lasting lock": {waits(ms, 10*s, reports(membership.Aside)), membership.Hung,
			lock | membership.DatabaseHangs},
		"the same on a slow disk": {waits(2*s, 20*s, well), membership.Hung, lock | membership.DatabaseHangs},
	} {
		if got, want := Evaluate(c.Evidence), (membership.Condition{State: c.state, Causes: c.causes}); got != want {
			t.Errorf("%s: got %+b; want %+b", name, got, want)
		}
	}
}

// Members of two releases exchange these bits during an upgrade.
func TestReportedCausesKeepTheirValues(t *testing.T) {
	for i, got := range []membership.Causes{
		membership.Suspended, membership.Unproven, membership.Aside, membership.NoLease, membership.Full,
		membership.NoPort, membership.BadDisk, membership.DiskFull, membership.Unready, membership.Unexplained,
		membership.Standby,
	} {
		if got != 1<<i {
			t.Errorf("cause %d = %#x; want %#x", i, got, 1<<i)
		}
	}
}
