package serving

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/memberstatus"
	"github.com/hquorum/hquorum/shim/store"
)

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

// TestScenarios runs the files in testdata. Each command is an event, and its arguments are the facts that differ from
// those of a healthy server. With disks=(own,other,…), a memberstatus.Race first compares the delays of the servers that
// serve, out of three. Its verdict stays until the next comparison. Update the files with -rewrite.
func TestScenarios(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		var state State
		var race memberstatus.Race
		var verdict error
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			f, disks := parseFacts(t, d.CmdArgs)
			if disks != nil {
				verdict = race.Round(disks[0], disks[1:], 3)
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
	note("admits", d.Admits)
	note("read-only", d.ReadOnly)
	note("ages", d.Ages)
	note("renews", d.Renews)
	note("relays", d.Relays)
	note("sheds", d.Sheds)
	text := strings.Join(words, " ")
	if d.Health != nil {
		text += fmt.Sprint("\nhealth: ", d.Health)
	}
	return text
}
