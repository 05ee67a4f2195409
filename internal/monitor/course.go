package monitor

import (
	"slices"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

const (
	// maxPeriods bounds the changes of a cluster's verdict that are kept.
	maxPeriods = 1000
	// verdictLife is how long a verdict counts without another examination.
	verdictLife = 2 * maxEffort * pace
)

// course is the verdict over time. It is immutable.
type course struct {
	over    []apitypes.Period
	current apitypes.Period
	// noted is the last examination by this process's own clock, which shows whether the doctor has stood still.
	noted time.Time
}

// extended returns the course after another examination. watched is since when the quorum has been in sight.
func (c course) extended(verdict doctor.Health, now, watched time.Time) course {
	unbroken := time.Since(c.noted) <= verdictLife && !watched.After(c.current.Until)
	if unbroken {
		c.current.Until = now
	}
	if !unbroken || c.current.State != string(verdict) {
		c.over = slices.Concat(c.over[max(len(c.over)-maxPeriods, 0):], []apitypes.Period{c.current})
		c.current = apitypes.Period{From: now, Until: now, State: string(verdict)}
	}
	c.noted = time.Now()
	return c
}

// periods returns all periods. The last one lasts until the next examination is overdue.
func (c course) periods() []apitypes.Period {
	c.current.Until = c.current.Until.Add(examineTimeout)
	return slices.Concat(c.over, []apitypes.Period{c.current})
}
