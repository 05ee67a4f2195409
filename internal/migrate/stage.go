package migrate

import (
	"fmt"
	"slices"
	"strings"
)

// This file lists the states of a move from ZooKeeper and back. For each state, one table gives who serves the clients,
// what the operator does next, and which commands are allowed. `hquorum status` and the commands' refusals come from
// that table.
//
// The caller gathers the facts, and StageOf only evaluates them. Everything here is safe for concurrent use.

// State is a state of the move.
type State string

// The states.
const (
	Starting  State = "starting"  // the server has not loaded its data
	Copying   State = "copying"   // a member follows the ZooKeeper
	Detached  State = "detached"  // the tree is a copy, and no member follows the ZooKeeper
	Moving    State = "moving"    // hquorum move waits for the ZooKeepers to stop
	Moved     State = "moved"     // hquorum serves, and a rollback is possible
	Stranded  State = "stranded"  // as Moved, but without a majority
	Contested State = "contested" // hquorum is the quorum, and a former ZooKeeper runs
	Leaving   State = "leaving"   // hquorum has left, and no ZooKeeper runs
	Returned  State = "returned"  // hquorum has left, and a ZooKeeper runs
	Withdrawn State = "withdrawn" // the ZooKeepers returned during a handover
	Settled   State = "settled"   // there was no move, or the operator has ruled out a rollback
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
	Left      bool // hquorum leave has handed the tree back to ZooKeeper
	Withdrawn bool // see mirror.Position
	CanReturn bool // a rollback is possible
	Majority  bool // a majority of hquorum's members, or of etcd's, is up
	// Copier names the member that follows the ZooKeeper, and Mover the one on which a move waits.
	Copier, Mover string
	// Running names the former ZooKeepers that run.
	Running []string
}

// stateRow describes a state. In its texts, ZOOKEEPERS stands for StageFacts.Running, and MOVER for StageFacts.Mover.
type stateRow struct {
	state        State
	when         func(StageFacts) bool
	serves, next string
	transitions  transitions
}

// transitions lists the commands that a state accepts, each with the state that follows if it succeeds.
type transitions map[Command]State

const (
	// BlockAdvice is advice on how to keep a ZooKeeper from starting, whatever manages it.
	BlockAdvice = "in each ZooKeeper's dataDir, run `mv version-2 version-2.moved-$(date +%s) && touch version-2`"
	// startOverAdvice explains how to replace hquorum's tree with a new copy.
	startOverAdvice = "stop hquorum on all machines, rename its data directories (with your own etcd, choose another " +
		"prefix), and start it with the line `join` in hquorum.yaml"
	// NoMajorityAdvice is advice on what to do if hquorum has lost its majority.
	NoMajorityAdvice = "Restore the majority, and do not start the ZooKeepers on their old data. To go back without " +
		"the other members, stop hquorum on all machines, and run `hquorum member survive` and `hquorum leave` here."
	rejoinAdvice = "To move in again, restart hquorum on all machines with the line `join` in hquorum.yaml."
)

// stateTable lists the states. The first row that matches applies.
var stateTable = []stateRow{
	{
		Starting, func(f StageFacts) bool { return !f.Loaded },
		"hquorum is starting here, and does not know yet whether it or ZooKeeper should serve",
		"Run `hquorum health` to see what it waits for.",
		nil,
	}, {
		Moving, func(f StageFacts) bool { return f.Copy && f.Mover != "" },
		"ZooKeeper serves until you stop it, and hquorum move is already running on MOVER",
		"Do what that command says. To cancel, interrupt it, and start the ZooKeepers that you stopped.",
		transitions{CommandMove: Moved}, // Mover may be a second old, so the store decides if another move may begin
	}, {
		Copying, func(f StageFacts) bool { return f.Copy && f.Copier != "" },
		"ZooKeeper serves the clients, and hquorum keeps a copy",
		"Rehearse with `hquorum move --dry-run`, and then run `hquorum move`.",
		transitions{CommandMove: Moved},
	}, {
		Detached, func(f StageFacts) bool { return f.Copy },
		"only ZooKeeper can serve the clients, and no member reports that it receives its changes",
		"Start the ZooKeepers if they have stopped. hquorum needs its majority, and the line `join` in " +
			"hquorum.yaml.",
		transitions{CommandMove: Moved}, // with --logs
	}, {
		Withdrawn, func(f StageFacts) bool { return f.Left && f.Withdrawn },
		"only ZooKeeper can serve the clients: it was started while hquorum took over, so hquorum stepped back",
		"Start the ZooKeepers that have stopped. " + rejoinAdvice,
		nil,
	}, {
		Returned, func(f StageFacts) bool { return f.Left && len(f.Running) > 0 },
		"this quorum has gone back to a ZooKeeper, which runs at ZOOKEEPERS, and hquorum serves no clients",
		"Finish the steps that hquorum leave printed. If the ZooKeepers have started without its snapshot, stop " +
			"them, and run `hquorum leave` again. If another ensemble has their ports, stop it while you run " +
			"`hquorum stay --for-good`. " + rejoinAdvice,
		nil,
	}, {
		Leaving, func(f StageFacts) bool { return f.Left },
		"hquorum serves no clients: this quorum has gone back to a ZooKeeper, but sees none running",
		"Run `hquorum leave` with ZooKeeper's dataDir to see the steps again, or `hquorum stay` to cancel. " +
			"If the ZooKeepers have served since, start them instead. " + rejoinAdvice,
		transitions{CommandLeave: Leaving, CommandStay: Moved},
	}, {
		Contested, func(f StageFacts) bool { return len(f.Running) > 0 },
		"hquorum is the quorum, but ZooKeeper runs again at ZOOKEEPERS, and its clients may see old data",
		"Stop these ZooKeepers. Then, " + BlockAdvice + ". Only if you went back to them on purpose, keep them: " +
			startOverAdvice +
			". If another ensemble has their ports now, leave it alone, and run `hquorum stay --for-good`.",
		transitions{CommandStay: Settled}, // with --for-good
	}, {
		Stranded, func(f StageFacts) bool { return f.CanReturn && !f.Majority },
		"nobody serves the clients: hquorum is the quorum, and has no majority",
		NoMajorityAdvice,
		nil,
	}, {
		Moved, func(f StageFacts) bool { return f.CanReturn },
		"hquorum serves the clients, and has replaced the ZooKeeper",
		"Keep the ZooKeepers from starting. Finish with `hquorum stay --for-good`, or go back with `hquorum leave`.",
		transitions{CommandLeave: Leaving, CommandStay: Settled},
	}, {
		Settled, func(StageFacts) bool { return true },
		"hquorum is the quorum, and its tree is not a copy",
		"To replace that tree with a ZooKeeper's, " + startOverAdvice + ".",
		transitions{CommandLeave: Leaving, CommandStay: Settled},
	},
}

// Stage is a State with the texts for the operator: who serves the clients, and what to do next.
type Stage struct {
	State        State
	Serves, Next string
	transitions  transitions
}

// StageOf returns the stage that the facts describe.
func StageOf(f StageFacts) Stage {
	r := stateTable[slices.IndexFunc(stateTable, func(r stateRow) bool { return r.when(f) })]
	names := strings.NewReplacer("ZOOKEEPERS", strings.Join(f.Running, ", "), "MOVER", f.Mover)
	return Stage{r.state, names.Replace(r.serves), r.next, r.transitions}
}

// String returns who serves, and what to do next.
func (s Stage) String() string { return s.Serves + ". " + s.Next }

// After returns the state to which a command leads. If the command is not possible now, the error explains what to do.
func (s Stage) After(c Command) (State, error) {
	next, possible := s.transitions[c]
	if !possible {
		return s.State, fmt.Errorf("cannot %s now: %v", c, s)
	}
	return next, nil
}
