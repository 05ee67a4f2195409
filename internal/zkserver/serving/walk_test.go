package serving

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/shim/store"
)

var healthy = Facts{Tick: timeouts.Tick, Listening: true}

// allFacts returns every combination of facts, with a value on each side of every limit.
func allFacts() []Facts {
	const s = time.Second
	all, cause := []Facts{healthy}, errors.New("a cause")
	vary := func(changes ...func(*Facts)) {
		for _, f := range all {
			for _, change := range changes {
				change(&f)
				all = append(all, f)
			}
		}
	}
	vary(func(f *Facts) { f.Silence = s }, func(f *Facts) { f.Silence = 2 * s }, func(f *Facts) { f.Silence = 10 * s })
	vary(func(f *Facts) { f.Unconfirmed = 5 * s }, func(f *Facts) { f.Unanswered = 5 * s })
	vary(func(f *Facts) { f.Journal = 4 * s }, func(f *Facts) { f.Journal = 10 * s })
	vary(func(f *Facts) { f.Probe = store.ErrUnreachable })
	vary(func(f *Facts) { f.Lease = cause }, func(f *Facts) { f.Unleased = 10 * s },
		func(f *Facts) { f.Lease, f.Unleased = store.ErrNoSpace, 0 })
	vary(func(f *Facts) { f.Withheld = cause })
	vary(func(f *Facts) { f.Retired = cause })
	vary(func(f *Facts) { f.Aside = cause })
	vary(func(f *Facts) { f.Copy = true })
	vary(func(f *Facts) { f.Listening = false })
	vary(func(f *Facts) { f.Stopping = true })
	return all
}

// TestWalk takes every step from every state that can be reached. In package shim, TestAdvertisedIsAdmitted checks that
// real clients get what the duties say.
func TestWalk(t *testing.T) {
	reached, facts := []State{{}}, allFacts()
	for i := 0; i < len(reached); i++ {
		for name, e := range events {
			for _, f := range facts {
				next := reached[i].Next(e, f)
				if fault := faultOf(reached[i], e, f, next); fault != "" {
					t.Fatalf("%+v becomes %+v after %s with %+v: %s", reached[i], next, name, f, fault)
				}
				same := func(s State) bool { return s.Mode == next.Mode && s.Aside == next.Aside }
				if !slices.ContainsFunc(reached, same) {
					reached = append(reached, next)
				}
			}
		}
	}
	for mode, name := range modes {
		if !slices.ContainsFunc(reached, func(s State) bool { return s.Mode == Mode(mode) }) {
			t.Errorf("the walk has missed the mode %s; want all modes", name)
		}
	}
}

// faultOf returns the rule that a step breaks, or "".
func faultOf(old State, e Event, f Facts, next State) string {
	unjudged := f
	unjudged.Aside = nil
	switch d, plain := next.Duties(f), old.Next(e, unjudged).Duties(unjudged); {
	case d.Admits != plain.Admits, d.ReadOnly != plain.ReadOnly, d.Renews != plain.Renews:
		return "a guess decides who is admitted, or ends the lease"
	case plain.Sheds:
		return "it asks clients to leave although no server is better"
	case (d.Health == nil || d.Serving == nil) && !d.Admits:
		return "it advertises health, and admits nobody"
	case d.ReadOnly && (d.Admits || d.Serving == nil):
		return "it advertises read-only mode while it serves"
	case d.ReadOnly && (f.Withheld != nil || f.Retired != nil || f.Stopping):
		return "it advertises read-only mode, and must not show its tree"
	case d.Admits != (next.Why == nil):
		return "it refuses without a reason, or admits in spite of one"
	case d.Admits && (f.Retired != nil || e == Tick && f.Withheld != nil):
		return "it serves a tree that it must not show"
	case d.Admits && old.Mode != Open && (e != Answered || f.Lease != nil || f.Copy):
		return "it opens without an answer, a lease or its own tree"
	case d.Ages && (!d.Admits || !f.Listening):
		return "sessions age while their clients are locked out"
	case old.Mode >= Retired && next.Mode < old.Mode:
		return "it returns from a final mode"
	case next.Mode < Copying && next.Next(Answered, healthy).Mode != Open:
		return "it stays away after the trouble"
	}
	return ""
}
