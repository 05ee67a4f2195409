package conn

import (
	"testing"
)

func TestTurnsAreHandedOn(t *testing.T) {
	q := newThrottle(Throttle{Requests: 2})
	for range 2 {
		if q.enqueue() != nil {
			t.Fatal("there is room for two")
		}
	}
	first, second, third := q.enqueue(), q.enqueue(), q.enqueue()
	waits := func(c chan struct{}) bool {
		select {
		case <-c:
			return false
		default:
			return true
		}
	}
	q.leave()
	if waits(first) || !waits(second) || !waits(third) {
		t.Error("it is the turn of the first")
	}
	q.giveUp(second)
	if !waits(third) {
		t.Error("who gives up while it waits has no turn to give")
	}
	q.giveUp(first)
	if waits(third) {
		t.Error("who gives up in its turn gives it to the next")
	}
	q.leave()
	q.leave()
	for n := range 3 {
		if ready := q.enqueue(); (ready == nil) != (n < 2) {
			t.Error("there is room for two again")
		}
	}
}
