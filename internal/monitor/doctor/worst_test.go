package doctor

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

func TestResolvedProblemKeepsItsWorst(t *testing.T) {
	q, model := sourcetest.NewQuorum(time.Now), hbasemodel.New(hbasemodel.Options{})
	q.Cluster(1, 0)
	q.Tell(model)
	snapshot, err := model.Snapshot("/hbase")
	if err != nil {
		t.Fatal(err)
	}
	subjects := func(n int) (all []finding) {
		for i := range n {
			all = append(all, finding{subject: fmt.Sprint(i), summary: "Bad"})
		}
		return all
	}
	for want, course := range map[string][][]finding{
		"Bad. In all, there are 50 such cases.": {subjects(5), subjects(50), subjects(14), subjects(1)},

		"many.":     {{{summary: "many", extent: 27}}, {{summary: "few", extent: 2}}},
		"critical.": {{{summary: "critical", severity: Critical}}, {{summary: "milder", extent: 9}}},
		"longer.":   {{{summary: "long"}}, {{summary: "longer"}}},
	} {
		e := NewEvaluator(DefaultThresholds())
		var cleared []Anomaly
		for _, found := range append(course, nil) {
			e.table = []Rule{{ID: "X", Severity: Warning, look: &look{check: func(x *examination) { x.found = found }}}}
			cleared = append(cleared, e.Evaluate(&Input{Now: time.Now(), Snapshot: snapshot}).Cleared...)
		}
		if len(cleared) != 1 || cleared[0].Message != want {
			t.Errorf("Cleared = %+v; want one problem, %q", cleared, want)
		}
	}
}

// A master that ends an outage is a backup for a moment, which must not become the story of the whole outage.
func TestOutageWithoutAnyMasterIsRememberedSo(t *testing.T) {
	q, model := sourcetest.NewQuorum(time.Now), hbasemodel.New(hbasemodel.Options{})
	q.Cluster(1, 0)
	q.Tell(model)
	e := NewEvaluator(DefaultThresholds())
	resolved := func() []Anomaly {
		snapshot, err := model.Snapshot("/hbase")
		if err != nil {
			t.Fatal(err)
		}
		return of(e.Evaluate(&Input{Now: time.Now().Add(time.Hour), Snapshot: snapshot}).Cleared, "M2")
	}
	q.Delete("/hbase/master")
	q.Delete("/hbase/backup-masters/" + sourcetest.Master(2).String())
	for _, role := range []string{"backup-masters", "master"} {
		resolved()
		q.Join(role, sourcetest.Master(3), 3)
	}
	if got, want := resolved(), "no master is running"; len(got) != 1 || !strings.Contains(got[0].Message, want) {
		t.Errorf("Cleared = %+v; want one problem with %q", got, want)
	}
}

func TestResolvedLossOfTheMajorityNamesWhoWasDown(t *testing.T) {
	quorum := func(state membership.State, problem string) *membership.Membership {
		absent := membership.Member{Name: "c", Problem: problem, Condition: membership.Condition{State: state}}
		return &membership.Membership{Survives: -1, Members: []membership.Member{{Name: "a", Up: true}, absent}}
	}
	e := NewEvaluator(DefaultThresholds())
	var cleared []Anomaly
	for _, m := range []*membership.Membership{
		quorum(membership.Away, "is slow"), quorum(membership.Down, "is dead"), quorum(membership.Away, "is starting"), {},
	} {
		cleared = append(cleared, e.Evaluate(&Input{Now: time.Now(), Members: m}).Cleared...)
	}
	if want := "The quorum has lost its majority: c is dead."; len(cleared) != 1 || cleared[0].Message != want {
		t.Errorf("Cleared = %+v; want one problem, %q", cleared, want)
	}
}
