package logmodel

import (
	"fmt"
	"slices"
)

// This model has one writer with several records in flight, each with one request of the same client. Every proposal
// stays in the network for ever. So it may overtake others, get lost, arrive twice, or outlive the writer's term.

const (
	pipelined = 3               // requests
	rival     = 2*pipelined + 1 // the number of the record with which another server takes over
)

// proposed is a record. Its number is its index in pipelineState.records; 0 is the start of the log.
type proposed struct {
	request, after int8
	seal           uint8  // the set of records that its checksum covers
	compares       uint16 // the set of revisions with which it has been proposed
}

// flight is the last proposal of a record.
type flight struct {
	record, rev    int8
	early, refused bool
}

type pipelineState struct {
	head, headRev, rev int8
	stored             uint8 // the set of records in etcd
	performed          int8  // how many requests they hold
	noted              bool  // a key outside the log has changed
	broken             string

	records         [rival + 1]proposed
	built, answered int8
	flights         [pipelined]flight
	flying          int8
}

func pipeline(bug string) spec[pipelineState] {
	return spec[pipelineState]{
		next: func(s pipelineState) []step[pipelineState] {
			return slices.Concat(s.others(), s.arrivals(bug), s.sends(bug), s.replies(bug))
		},
		wrong: func(s pipelineState) string {
			if s.answered > s.performed {
				return "an answered request is not in the log"
			}
			return s.broken
		},
	}
}

func (s pipelineState) has(record int8) bool { return s.stored&(1<<record) != 0 }

func (s pipelineState) with(record int8) pipelineState {
	s.rev++
	s.head, s.headRev, s.stored = record, s.rev, s.stored|1<<record
	return s
}

func (s pipelineState) others() (steps []step[pipelineState]) {
	if !s.has(rival) {
		steps = append(steps, step[pipelineState]{"another server takes over", s.with(rival)})
	}
	if !s.noted {
		s.noted, s.rev = true, s.rev+1
		steps = append(steps, step[pipelineState]{"another key changes", s})
	}
	return steps
}

// arrivals lets etcd store any proposal whose compare holds, or refuse one for which the writer waits.
func (s pipelineState) arrivals(bug string) (steps []step[pipelineState]) {
	for n, r := range s.records {
		if r.compares&(1<<s.headRev) == 0 || r.after != s.head && bug != "only the revision is compared" {
			continue
		}
		t := s.with(int8(n))
		t.performed++
		switch {
		case r.request != s.performed:
			t.broken = "a request is performed twice, or out of order"
		case r.seal != t.stored:
			t.broken = "the checksum is wrong"
		}
		steps = append(steps, step[pipelineState]{fmt.Sprint("etcd stores record ", n), t})
	}
	for i, f := range s.flights[:s.flying] {
		if f.rev != s.headRev || s.records[f.record].after != s.head {
			t := s
			t.flights[i].refused = true
			steps = append(steps, step[pipelineState]{fmt.Sprint("etcd refuses record ", f.record), t})
		}
	}
	return steps
}

// propose sends the record of flight i, with a guessed revision unless it is the oldest.
func (s pipelineState) propose(i int8) step[pipelineState] {
	f := flight{record: s.flights[i].record, rev: s.headRev, early: i > 0}
	if f.early {
		f.rev = s.flights[i-1].rev + 1
	}
	s.flights[i] = f
	s.records[f.record].compares |= 1 << f.rev
	return step[pipelineState]{fmt.Sprintf("the writer proposes %+v", f), s}
}

// sends proposes a record in flight again, or a new one.
func (s pipelineState) sends(bug string) (steps []step[pipelineState]) {
	for i := range s.flying {
		steps = append(steps, s.propose(i))
	}
	if s.answered+s.flying == pipelined || s.built+1 == rival {
		return steps
	}
	s.built++
	r := proposed{request: s.answered + s.flying, after: s.head, seal: s.stored | 1<<s.built}
	for _, f := range s.flights[:s.flying] {
		r.after = f.record
		if bug != "the checksum omits the records in flight" {
			r.seal |= 1 << f.record
		}
	}
	s.records[s.built], s.flights[s.flying].record = r, s.built
	s.flying++
	return append(steps, s.propose(s.flying-1))
}

// replies handles the outcome of the oldest flight.
func (s pipelineState) replies(bug string) []step[pipelineState] {
	f := s.flights[0]
	final := f.refused && (!f.early || bug == "the refusal of an early record is final")
	switch {
	case s.flying == 0:
	case s.has(f.record) && (!final || bug != "a refused duplicate is planned again"),
		f.early && bug == "an early record is answered with its predecessor":
		s.flights = [pipelined]flight(slices.Delete(s.flights[:], 0, 1)[:pipelined])
		s.flying, s.answered = s.flying-1, s.answered+1
		return []step[pipelineState]{{fmt.Sprint("the writer answers record ", f.record), s}}
	case final:
		s.flights, s.flying = [pipelined]flight{}, 0
		return []step[pipelineState]{{"the writer gives up its records", s}}
	}
	return nil
}
