package move

import "fmt"

// State classifies an Event.
type State string

// The states.
const (
	OK      State = "ok"
	Note    State = "note"    // for the operator's information
	Do      State = "do"      // the operator must act now
	Warning State = "warning" // may cause trouble
	Problem State = "problem" // prevents the move from starting; after Taken, it keeps clients out
	Taken   State = "taken"   // hquorum takes over now; the move can no longer be cancelled
)

// Event is one line of a move's report.
type Event struct {
	State State `json:"state"`
	// Text describes a finding or a required action. Remedy suggests what to do about it.
	Text   string `json:"text"`
	Remedy string `json:"remedy,omitempty"`
	// Command is a shell command that performs the action, if systemd runs the ZooKeepers.
	Command string `json:"command,omitempty"`
}

func fine(format string, args ...any) Event {
	return Event{State: OK, Text: fmt.Sprintf(format, args...)}
}

func note(text, remedy string) Event { return Event{State: Note, Text: text, Remedy: remedy} }

func do(text, remedy string) Event { return Event{State: Do, Text: text, Remedy: remedy} }

func warning(text, remedy string) Event { return Event{State: Warning, Text: text, Remedy: remedy} }

func problem(text, remedy string) Event { return Event{State: Problem, Text: text, Remedy: remedy} }
