package monitor

import (
	"testing"

	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/incident"
)

// A record can be older than the znodes of its moment. Its findings stand unless those znodes refute them.
func TestOutdatedRecord(t *testing.T) {
	found := []doctor.Anomaly{{Rule: "M2", Severity: doctor.Critical}}
	for name, c := range map[string]struct {
		replay doctor.Anomalies
		want   int
	}{
		"refuted":      {doctor.Anomalies{}, 0},
		"confirmed":    {doctor.Anomalies{Rows: found}, 1},
		"pending":      {doctor.Anomalies{Pending: found}, 1},
		"not examined": {doctor.Anomalies{NotExamined: []doctor.NotExamined{{Rule: "M2"}}}, 1},
	} {
		got := assessment{Anomalies: c.replay}
		got.addRecord(incident.LogRecord{Assessment: incident.Assessment{Found: found}})
		if len(got.Rows) != c.want || (got.Verdict.State == Critical) != (c.want > 0) {
			t.Errorf("%s: got %v and %+v; want %d critical findings", name, got.Verdict.State, got.Rows, c.want)
		}
	}
}
