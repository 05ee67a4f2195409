package serving

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/memberstatus"
	"github.com/hquorum/hquorum/internal/testkit/suite"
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

// TestNoReachableStepBreaksARule takes every step from every state that can be reached. In package zkserver,
// TestAdvertisedIsAdmitted checks that real clients get what the duties say.
func TestNoReachableStepBreaksARule(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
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
	case d.AdmitsClients != plain.AdmitsClients, d.ReadOnly != plain.ReadOnly, d.RenewsLease != plain.RenewsLease:
		return "a guess decides who is admitted, or ends the lease"
	case plain.ShedsClients:
		return "it asks clients to leave although no server is better"
	case (d.Health == nil || d.Serving == nil) && !d.AdmitsClients:
		return "it advertises health, and admits nobody"
	case d.ReadOnly && (d.AdmitsClients || d.Serving == nil):
		return "it advertises read-only mode while it serves"
	case d.ReadOnly && (f.Withheld != nil || f.Retired != nil || f.Stopping):
		return "it advertises read-only mode, and must not show its tree"
	case d.AdmitsClients != (next.Why == nil):
		return "it refuses without a reason, or admits in spite of one"
	case d.AdmitsClients && (f.Retired != nil || e == Tick && f.Withheld != nil):
		return "it serves a tree that it must not show"
	case d.AdmitsClients && old.Mode != Open && (e != Answered || f.Lease != nil || f.Copy):
		return "it opens without an answer, a lease or its own tree"
	case d.AgesSessions && (!d.AdmitsClients || !f.Listening):
		return "sessions age while their clients are locked out"
	case old.Mode >= Retired && next.Mode < old.Mode:
		return "it returns from a final mode"
	case next.Mode < Copying && next.Next(Answered, healthy).Mode != Open:
		return "it stays away after the trouble"
	}
	return ""
}

var (
	modes  = [...]string{"open", "away", "copy", "copying", "retired", "closed"}
	events = map[string]Event{
		"tick": Tick, "answered": Answered, "failed": Failed, "left": Left,
		"copy-begins": CopyBegins, "copy-ends": CopyEnds, "close": Close,
	}
	causes = map[string]error{
		"refused": store.ErrUnreachable, "full": store.ErrNoSpace, "late": errors.New("the answer is late"),
		"differs": errors.New("its tree differs"), "format": errors.New("the format is too new"),
	}
)

// TestScenariosMatchTheirGoldenFiles runs the files in testdata. Each command is an event, and its arguments are the
// facts that differ from those of a healthy server. With disks=(own,other,…), a memberstatus.AsideTracker first
// compares the delays of the servers that serve, out of three. Its verdict stays until the next comparison. Update the
// files with
// -rewrite.
func TestScenariosMatchTheirGoldenFiles(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		var state State
		var race memberstatus.AsideTracker
		var verdict error
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			f, disks := parseFacts(t, d.CmdArgs)
			if disks != nil {
				verdict = race.Evaluate(disks[0], disks[1:], 3)
			}
			f.Aside = verdict
			state = state.Next(lookUp(t, events, d.Cmd), f)
			return describe(state, state.Duties(f))
		})
	})
}

func parseFacts(t *testing.T, args []datadriven.CmdArg) (f Facts, disks []memberstatus.Delays) {
	f = Facts{Tick: timeouts.Tick, Listening: true}
	fields := map[string]any{
		"silence": &f.Silence, "unconfirmed": &f.Unconfirmed, "journal": &f.Journal, "unleased": &f.Unleased,
		"probe": &f.Probe, "lease": &f.Lease, "withheld": &f.Withheld, "retired": &f.Retired,
		"copy": &f.Copy, "stopping": &f.Stopping, "disks": &disks, "slack": &f.Slack,
	}
	parse := func(text string) time.Duration {
		d, err := time.ParseDuration(text)
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	for _, arg := range args {
		switch field := lookUp(t, fields, arg.Key).(type) {
		case *bool:
			*field = true
		case *error:
			*field = lookUp(t, causes, arg.Vals[0])
		case *time.Duration:
			*field = parse(arg.Vals[0])
		default:
			for _, text := range arg.Vals {
				disks = append(disks, memberstatus.Delays{Disk: parse(text)})
			}
		}
	}
	f.Unconfirmed, f.Unanswered = max(f.Unconfirmed, f.Silence), f.Silence
	return f, disks
}

func lookUp[T any](t *testing.T, known map[string]T, word string) T {
	value, ok := known[word]
	if !ok {
		t.Fatalf("the scenario has the unknown word %q", word)
	}
	return value
}

func describe(s State, d Duties) string {
	words := []string{modes[s.Mode] + ":"}
	note := func(word string, applies bool) {
		if applies {
			words = append(words, word)
		}
	}
	note("serving", d.Serving == nil)
	note("admits", d.AdmitsClients)
	note("read-only", d.ReadOnly)
	note("ages", d.AgesSessions)
	note("renews", d.RenewsLease)
	note("relays", d.AcceptsForwardedWrites)
	note("sheds", d.ShedsClients)
	text := strings.Join(words, " ")
	if d.Health != nil {
		text += fmt.Sprint("\nhealth: ", d.Health)
	}
	return text
}
