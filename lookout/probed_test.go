package lookout

import (
	"fmt"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/doctor"
)

// A moment of the past has the problems that calls had shown by then, as far as the present remembers them.
func TestWithProbed(t *testing.T) {
	minute := func(n int) time.Time { return time.Unix(int64(n)*60, 0) }
	present := New(Options{Now: func() time.Time { return minute(10) }})
	present.checkup.anomalies["/hbase"] = &Anomalies{
		Examined: minute(60),
		Rows:     []doctor.Anomaly{{Rule: "A1", Since: minute(40)}, {Rule: "M2", Since: minute(15)}},
		Ended:    []Ended{{doctor.Anomaly{Rule: "C1", Since: minute(20)}, minute(30)}},
	}
	for at, want := range map[int]string{5: "[] [] 2", 15: "[] [] 0", 25: "[C1] [] 0", 45: "[A1] [C1] 0"} {
		past := New(Options{Present: present, Now: func() time.Time { return minute(at) }})
		found := past.withProbed(&Anomalies{Cluster: "/hbase", NotExamined: []doctor.NotExamined{
			{Rule: "A1"}, {Rule: "C1"},
		}})
		var rows, ended []string
		for _, a := range found.Rows {
			rows = append(rows, a.Rule)
		}
		for _, e := range found.Ended {
			ended = append(ended, e.Rule)
		}
		if got := fmt.Sprint(rows, ended, len(found.NotExamined)); got != want {
			t.Errorf("minute %d: got problems, resolved ones and skipped checks %s, want %s", at, got, want)
		}
	}
}

// An incident reads the present from the history, which does not have HBase's answers.
func TestMomentThatHasJustPassedHasThePresentEvidence(t *testing.T) {
	second := func(n int64) func() time.Time { return func() time.Time { return time.Unix(n, 0) } }
	present := New(Options{Now: second(0)})
	present.checkup.anomalies["/hbase"] = &Anomalies{Examined: second(600)(), steady: second(590)()}
	for at, want := range map[int64]Health{589: Unchecked, 599: Healthy, 601: Healthy, 700: Unchecked} {
		found := New(Options{Present: present, Now: second(at)}).withProbed(unexamined("/hbase"))
		if got := decide(found.evidence, found.Rows).State; got != want {
			t.Errorf("second %d: got %s; want %s", at, got, want)
		}
	}
}
