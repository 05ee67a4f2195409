package stage

import (
	"slices"
	"testing"
)

func TestStates(t *testing.T) {
	running, reached := []string{"zk2"}, map[State]bool{Of(Facts{}).State: true}
	for _, c := range []struct {
		facts    Facts
		state    State
		accepted []Command
	}{
		{Facts{Copy: true, Copier: "a"}, Copying, []Command{Move}},
		{Facts{Copy: true, Mover: "a"}, Moving, []Command{Move}},
		{Facts{Copy: true}, Detached, []Command{Move}},
		{Facts{CanReturn: true, Majority: true}, Moved, []Command{Leave, Stay}},
		{Facts{CanReturn: true}, Stranded, nil},
		{Facts{CanReturn: true, Running: running}, Contested, []Command{Stay}},
		{Facts{Left: true}, Leaving, []Command{Leave, Stay}},
		{Facts{Left: true, Running: running}, Returned, nil},
		{Facts{Left: true, Withdrawn: true}, Withdrawn, nil},
		{Facts{Majority: true}, Settled, []Command{Leave, Stay}},
	} {
		c.facts.Loaded = true
		got := Of(c.facts)
		reached[got.State] = true
		accepted := slices.DeleteFunc([]Command{Move, Leave, Stay}, func(c Command) bool {
			_, err := got.After(c)
			return err != nil
		})
		if got.State != c.state || !slices.Equal(accepted, c.accepted) {
			t.Errorf("Of(%+v) = %s, which accepts %v; want %s and %v",
				c.facts, got.State, accepted, c.state, c.accepted)
		}
	}
	if len(reached) != len(table) {
		t.Errorf("got the states %v; want all %d", reached, len(table))
	}
}
