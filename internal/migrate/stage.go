// Package stage lists the states of a move from ZooKeeper and back. For each, one table says who serves the clients,
// what the operator does next, and which commands lead on. `hquorum status` and the commands' refusals come from it.
//
// The package only decides: the caller gathers the facts. Everything is safe for concurrent use.
package migrate

import (
	"fmt"
	"slices"
	"strings"
)

// State is a state of the move.
type State string

// The states.
const (
	Starting  State = "starting"  // the server has not loaded its data
	Copying   State = "copying"   // a member follows the ZooKeeper
	Detached  State = "detached"  // the tree is a copy, and no member follows the ZooKeeper
	Moving    State = "moving"    // hquorum move waits for the ZooKeepers to stop
	Moved     State = "moved"     // hquorum serves, and the way back is open
	Stranded  State = "stranded"  // as Moved, but without a majority
	Contested State = "contested" // hquorum is the quorum, and a former ZooKeeper runs
	Leaving   State = "leaving"   // hquorum has left, and no ZooKeeper runs
	Returned  State = "returned"  // hquorum has left, and a ZooKeeper runs
	Withdrawn State = "withdrawn" // the ZooKeepers returned during a handover
	Settled   State = "settled"   // there was no move, or the way back is given up
)

// Command is a command that changes the state.
type Command string

// The commands.
const (
	CommandMove  Command = "move"
	CommandLeave Command = "leave"
	CommandStay  Command = "stay"
)

// StageFacts is what a server knows about the move.
type StageFacts struct {
	Loaded    bool // the other facts are known
	Copy      bool // the tree is a copy of a ZooKeeper's
	Left      bool // the tree was handed back
	Withdrawn bool // see mirror.Position
	CanReturn bool // the way back is open
	Majority  bool // of hquorum's members, or of etcd's
	// Copier names the member that follows the ZooKeeper, and Mover the one on which a move waits.
	Copier, Mover string
	// Running names the former ZooKeepers that run.
	Running []string
}

// row describes a state. In its texts, ZOOKEEPERS stands for StageFacts.Running, and MOVER for StageFacts.Mover.
type row struct {
	state        State
	when         func(StageFacts) bool
	serves, next string
	leads        leads
}

// leads lists the commands that a state accepts, each with the state that follows if it succeeds.
type leads map[Command]State

const (
	// Block tells the operator how to keep a ZooKeeper from starting, whatever manages it.
	Block = "in each ZooKeeper's dataDir, run `mv version-2 version-2.moved-$(date +%s) && touch version-2`"
	// startOver tells the operator how to replace hquorum's tree with a new copy.
	startOver = "stop hquorum on all machines, rename its data directories (with your own etcd, choose another " +
		"prefix), and start it with the line `join` in hquorum.yaml"
	// WithoutMajority tells the operator what to do if hquorum has lost its majority.
	WithoutMajority = "Restore the majority, and do not start the ZooKeepers on their old data. To go back without " +
		"the other members, stop hquorum on all machines, and run `hquorum member survive` and `hquorum leave` here."
	rejoin = "To move in again, restart hquorum on all machines with the line `join` in hquorum.yaml."
)

// table lists the states. The first row that matches applies.
var table = []row{
	{
		Starting, func(f StageFacts) bool { return !f.Loaded },
		"hquorum is starting here, and does not know yet whether it or ZooKeeper should serve",
		"Run `hquorum health` to see what it waits for.",
		nil,
	}, {
		Moving, func(f StageFacts) bool { return f.Copy && f.Mover != "" },
		"ZooKeeper serves until you stop it, and hquorum move is already running on MOVER",
		"Do what that command says. To cancel, interrupt it, and start the ZooKeepers that you stopped.",
		leads{CommandMove: Moved}, // the report may be a second old, so the store decides whether a second move may begin
	}, {
		Copying, func(f StageFacts) bool { return f.Copy && f.Copier != "" },
		"ZooKeeper serves the clients, and hquorum keeps a copy",
		"Rehearse with `hquorum move --dry-run`, and then run `hquorum move`.",
		leads{CommandMove: Moved},
	}, {
		Detached, func(f StageFacts) bool { return f.Copy },
		"only ZooKeeper can serve the clients, and no member reports that it receives its changes",
		"Start the ZooKeepers if they have stopped. hquorum needs its majority, and the line `join` in " +
			"hquorum.yaml.",
		leads{CommandMove: Moved}, // with --logs
	}, {
		Withdrawn, func(f StageFacts) bool { return f.Left && f.Withdrawn },
		"only ZooKeeper can serve the clients: it was started while hquorum took over, so hquorum stepped back",
		"Start the ZooKeepers that have stopped. " + rejoin,
		nil,
	}, {
		Returned, func(f StageFacts) bool { return f.Left && len(f.Running) > 0 },
		"this quorum has gone back to a ZooKeeper, which runs at ZOOKEEPERS, and hquorum serves no clients",
		"Finish the steps that hquorum leave printed. If the ZooKeepers have started without its snapshot, stop " +
			"them, and run `hquorum leave` again. If another ensemble has their ports, stop it while you run " +
			"`hquorum stay --for-good`. " + rejoin,
		nil,
	}, {
		Leaving, func(f StageFacts) bool { return f.Left },
		"hquorum serves no clients: this quorum has gone back to a ZooKeeper, but sees none running",
		"Run `hquorum leave` with ZooKeeper's dataDir to see the steps again, or `hquorum stay` to cancel. " +
			"If the ZooKeepers have served since, start them instead. " + rejoin,
		leads{CommandLeave: Leaving, CommandStay: Moved},
	}, {
		Contested, func(f StageFacts) bool { return len(f.Running) > 0 },
		"hquorum is the quorum, but ZooKeeper runs again at ZOOKEEPERS, and its clients may see old data",
		"Stop these ZooKeepers. Then, " + Block + ". Only if you went back to them on purpose, keep them: " +
			startOver + ". If another ensemble has their ports now, leave it alone, and run `hquorum stay --for-good`.",
		leads{CommandStay: Settled}, // with --for-good
	}, {
		Stranded, func(f StageFacts) bool { return f.CanReturn && !f.Majority },
		"nobody serves the clients: hquorum is the quorum, and has no majority",
		WithoutMajority,
		nil,
	}, {
		Moved, func(f StageFacts) bool { return f.CanReturn },
		"hquorum serves the clients, and has replaced the ZooKeeper",
		"Keep the ZooKeepers from starting. Finish with `hquorum stay --for-good`, or go back with `hquorum leave`.",
		leads{CommandLeave: Leaving, CommandStay: Settled},
	}, {
		Settled, func(StageFacts) bool { return true },
		"hquorum is the quorum, and its tree is not a copy",
		"To replace that tree with a ZooKeeper's, " + startOver + ".",
		leads{CommandLeave: Leaving, CommandStay: Settled},
	},
}

// Stage is the state that some facts describe.
type Stage struct {
	State        State
	Serves, Next string
	leads        leads
}

// StageOf returns the stage that the facts describe.
func StageOf(f StageFacts) Stage {
	r := table[slices.IndexFunc(table, func(r row) bool { return r.when(f) })]
	names := strings.NewReplacer("ZOOKEEPERS", strings.Join(f.Running, ", "), "MOVER", f.Mover)
	return Stage{r.state, names.Replace(r.serves), r.next, r.leads}
}

// String returns who serves, and what to do next.
func (s Stage) String() string { return s.Serves + ". " + s.Next }

// After returns the state to which a command leads. If the command is not possible now, the error says what to do.
func (s Stage) After(c Command) (State, error) {
	next, possible := s.leads[c]
	if !possible {
		return s.State, fmt.Errorf("cannot %s now: %v", c, s)
	}
	return next, nil
}
