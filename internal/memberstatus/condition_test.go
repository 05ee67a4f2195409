package memberstatus

import (
	"testing"
	"time"
)

func TestJudge(t *testing.T) {
	const ms, s, unheard = time.Millisecond, time.Second, Unheard | Quiet
	says := func(c Causes) Evidence { return Evidence{Report: &Report{Causes: c}} }
	said := func(c Causes, age time.Duration) Evidence {
		return Evidence{Report: &Report{Causes: c, Age: age, Missed: true}}
	}
	waits := func(flush, locked time.Duration, e Evidence) Evidence {
		e.Flush, e.Locked = flush, locked
		return e
	}
	well, lock := says(0), Waits|DatabaseLocked
	for name, c := range map[string]struct {
		Evidence
		state  State
		causes Causes
	}{
		"sound":           {waits(ms, 0, well), Serving, 0},
		"missing":         {Evidence{Missing: true, Report: &Report{Causes: Aside}}, Down, 0},
		"only a greeting": {Evidence{}, Away, unheard},
		"too old":         {Evidence{Report: &Report{Release: "1.2.0"}}, Away, TooOld},

		"suspended":              {says(Suspended | Unready), Away, Suspended | Unready},
		"unproven":               {says(Unproven), Away, Unproven},
		"aside":                  {says(Aside), Slow, Aside},
		"aside, and suspended":   {says(Aside | Suspended), Slow, Aside | Suspended},
		"full":                   {says(Full | NoLease | Unready), Serving, Full | NoLease | Unready},
		"aside, and full":        {says(Aside | NoLease), Serving, Aside | NoLease},
		"no port and a bad disk": {says(NoPort | BadDisk), Serving, NoPort | BadDisk},

		"a missed round":              {said(Full|NoPort, 8*s), Serving, Quiet},
		"a missed round, while aside": {said(Aside|Unready, 8*s), Slow, Aside | Quiet},
		"an old report":               {said(0, 9*s), Away, Stale | Quiet},
		"an old report, while aside":  {said(Aside, 9*s), Away, Stale | Quiet},

		"a slow disk":                  {waits(1500*ms, s, well), Serving, 0},
		"a commit on a slow disk":      {waits(1500*ms, 4*s, well), Serving, Waits},
		"a disk that has just stalled": {waits(3*s, 0, well), Serving, Waits},
		"a hung disk":                  {waits(10*s, 0, says(Suspended)), Hung, Suspended | Waits | DiskHangs},
		"the same, without a report":   {waits(10*s, 0, Evidence{}), Hung, unheard | Waits | DiskHangs},
		"the same, while aside":        {waits(10*s, 0, says(Aside)), Slow, Aside | Waits | DiskHangs},
		"a disk that has woken up":     {waits(10*s, 0, well), Serving, Waits | DiskHangs},
		"a commit on a hung disk":      {waits(60*s, 61*s, Evidence{}), Hung, unheard | Waits | DiskHangs},
		"a new lock":                   {waits(ms, 2*s, well), Serving, lock},
		"a lasting lock":               {waits(ms, 10*s, says(Aside)), Hung, lock | DatabaseHangs},
		"the same on a slow disk":      {waits(2*s, 20*s, well), Hung, lock | DatabaseHangs},
	} {
		if got, want := Evaluate(c.Evidence), (Condition{c.state, c.causes}); got != want {
			t.Errorf("%s: got %+b; want %+b", name, got, want)
		}
	}
}

// Members of two releases exchange these bits during an upgrade.
func TestReportedCausesKeepTheirValues(t *testing.T) {
	for i, got := range []Causes{
		Suspended, Unproven, Aside, NoLease, Full, NoPort, BadDisk, DiskFull, Unready, Unexplained, Standby,
	} {
		if got != 1<<i {
			t.Errorf("cause %d = %#x; want %#x", i, got, 1<<i)
		}
	}
}
