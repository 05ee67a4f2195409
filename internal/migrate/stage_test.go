package migrate

import (
	"slices"
	"testing"
)

func TestEachStateAcceptsOnlyItsCommands(t *testing.T) {
	running, reached := []string{"zk2"}, map[State]bool{StageOf(StageFacts{}).State: true}
	for _, c := range []struct {
		facts    StageFacts
		state    State
		accepted []Command
	}{
		{StageFacts{Copy: true, Copier: "a"}, Copying, []Command{CommandMove}},
		{StageFacts{Copy: true, Mover: "a"}, Moving, []Command{CommandMove}},
		{StageFacts{Copy: true}, Detached, []Command{CommandMove}},
		{StageFacts{CanReturn: true, Majority: true}, Moved, []Command{CommandLeave, CommandStay}},
		{StageFacts{CanReturn: true}, Stranded, nil},
		{StageFacts{CanReturn: true, Running: running}, Contested, []Command{CommandStay}},
		{StageFacts{Left: true}, Leaving, []Command{CommandLeave, CommandStay}},
		{StageFacts{Left: true, Running: running}, Returned, nil},
		{StageFacts{Left: true, Withdrawn: true}, Withdrawn, nil},
		{StageFacts{Majority: true}, Settled, []Command{CommandLeave, CommandStay}},
	} {
		c.facts.Loaded = true
		got := StageOf(c.facts)
		reached[got.State] = true
		accepted := slices.DeleteFunc([]Command{CommandMove, CommandLeave, CommandStay}, func(c Command) bool {
			_, err := got.After(c)
			return err != nil
		})
		if got.State != c.state || !slices.Equal(accepted, c.accepted) {
			t.Errorf("Of(%+v) = %s, which accepts %v; want %s and %v",
				c.facts, got.State, accepted, c.state, c.accepted)
		}
	}
	if len(reached) != len(stateTable) {
		t.Errorf("got the states %v; want all %d", reached, len(stateTable))
	}
}
