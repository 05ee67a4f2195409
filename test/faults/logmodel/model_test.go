package logmodel

import (
	"strings"
	"testing"
)

// model is a model and its planted bugs. run fails the test unless it finds the given bug, or finds
// nothing if there is no bug.
type model struct {
	name string
	run  func(t *testing.T, bug string)
	bugs []string
}

func (sc scenario) run(t *testing.T, bug string) {
	sc.planted = bug
	check(t, bug != "", sc.spec())
}

var models = []model{
	{"an office changes hands, a server crashes", scenario{servers: 2, crashes: 1, reqs: []request{
		{home: 0, session: 0, op: create}, {home: 0, session: 0, op: remove, after: 1}, {home: 1, session: 1, op: create},
	}}.run, []string{
		"only who writes is compared", "an office has one key for all its terms", "errors are answered without a look at the log",
		"what was handed over outlives the writer's term", "a connection outlives the writer's term",
		"a broken connection is as good as a refusal", "a request is sent again after a later one",
		"a refusal does not end the connection",
	}},
	{"a session moves, a server crashes", scenario{servers: 2, crashes: 1, reqs: []request{
		{home: 0, session: 0, op: write}, {home: 0, session: 0, op: write, after: 1},
		{home: 1, session: 0, op: move, after: 1}, {home: 1, session: 0, epoch: 1, op: write, after: 3, heard: true},
	}}.run, []string{"a write does not compare the session's epoch"}},
	{"three servers write", scenario{servers: 3, reqs: []request{
		{home: 0, session: 0, op: create}, {home: 1, session: 1, op: create}, {home: 2, session: 1, op: write},
	}}.run, nil},
	{"a backup is restored under running servers", scenario{servers: 2, restore: true, reqs: []request{
		{home: 0, session: 0, op: create}, {home: 0, session: 0, op: remove, after: 1}, {home: 1, session: 1, op: create},
	}}.run, []string{"only the number of the record is compared", "records do not name the one before"}},
	{"several records in flight", func(t *testing.T, bug string) { check(t, bug != "", pipeline(bug)) }, []string{
		"the refusal of an early record is final", "an early record is answered with its predecessor",
		"a refused duplicate is planned again", "only the revision is compared",
		"the checksum omits the records in flight",
	}},
	{"pages, history, and what may go", func(t *testing.T, bug string) { check(t, bug != "", pages(bug)) },
		[]string{"a record is applied to newer pages too", "records go that one page does not need", "old pages go when there is a newer one"}},
	{"sessions of a server that is gone", func(t *testing.T, bug string) { check(t, bug != "", sessions(bug)) },
		[]string{"the lease's time counts for all clients", "a server comes back under its old id"}},
	{"from one key a znode to the log", func(t *testing.T, bug string) { check(t, bug != "", migrate(bug)) },
		[]string{"the tree is read without a claim", "a former server that does not heed the format lives"}},
}

func TestModels(t *testing.T) {
	for _, m := range models {
		t.Run(m.name, func(t *testing.T) { m.run(t, "") })
		for _, bug := range m.bugs {
			t.Run(m.name+"/bug: "+bug, func(t *testing.T) { m.run(t, bug) })
		}
	}
}

func check[S comparable](t *testing.T, finds bool, m spec[S]) {
	t.Helper()
	states, why, way := explore(m)
	switch {
	case finds && why == "":
		t.Errorf("%d states, and the bug is not found", states)
	case !finds && why != "":
		t.Errorf("%s\n%s", why, strings.Join(way, "\n"))
	case !finds && len(way) > 0:
		t.Error(way[0])
	}
}
