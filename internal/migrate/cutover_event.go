package migrate

import "fmt"

// EventState classifies an Event.
type EventState string

// The states.
const (
	EventOK      EventState = "ok"
	EventNote    EventState = "note"    // for the operator's information
	EventDo      EventState = "do"      // the operator must act now
	EventWarning EventState = "warning" // may cause trouble
	EventProblem EventState = "problem" // prevents the move from starting; after EventTaken, it keeps clients out
	EventTaken   EventState = "taken"   // hquorum takes over now; the move can no longer be cancelled
)

// Event is one line of a move's report.
type Event struct {
	State EventState `json:"state"`
	// Text describes a finding or a required action. Remedy suggests what to do about it.
	Text   string `json:"text"`
	Remedy string `json:"remedy,omitempty"`
	// Command is a shell command that performs the action, if systemd runs the ZooKeepers.
	Command string `json:"command,omitempty"`
}

func fine(format string, args ...any) Event {
	return Event{State: EventOK, Text: fmt.Sprintf(format, args...)}
}

func note(text, remedy string) Event { return Event{State: EventNote, Text: text, Remedy: remedy} }

func do(text, remedy string) Event { return Event{State: EventDo, Text: text, Remedy: remedy} }

func warning(text, remedy string) Event {
	return Event{State: EventWarning, Text: text, Remedy: remedy}
}

func problem(text, remedy string) Event {
	return Event{State: EventProblem, Text: text, Remedy: remedy}
}
