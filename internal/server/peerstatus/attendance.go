package peerstatus

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/monitor/incident"
)

const absencesPath = "/absences"

func (c *Collector) serveAbsences(w http.ResponseWriter, r *http.Request) {
	since, _ := strconv.ParseInt(r.FormValue("since"), 10, 64)       // 0 on failure, which means all
	_ = json.NewEncoder(w).Encode(c.o.Absences(time.Unix(since, 0))) // the caller may have gone
}

// Attendance asks all servers when they served no client. While a ZooKeeper serves the tree, nobody misses them.
func (c *Collector) Attendance(ctx context.Context, since time.Time) incident.Attendance {
	a := incident.Attendance{Self: c.o.Name, External: !c.o.Backend.Embedded, Absences: map[string][]incident.Absence{}}
	if c.o.Server.Source() != nil {
		return a
	}
	answers := askAll[[]incident.Absence](ctx, c, fmt.Sprintf("%s?since=%d", absencesPath, since.Unix()))
	answers[c.o.Name] = c.o.Absences(since)
	for _, m := range c.Membership().Members {
		if m.Role == membership.MemberLearner {
			continue
		}
		a.Size++
		own, answered := answers[m.Name]
		ahead := time.Duration(m.ClockAheadMs) * time.Millisecond
		for i := range own {
			own[i].From, own[i].Until = own[i].From.Add(-ahead), own[i].Until.Add(-ahead)
		}
		if answered {
			a.Absences[m.Name] = own
		}
	}
	return a
}
