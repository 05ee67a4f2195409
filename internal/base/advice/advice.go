// Package advice words advice for whoever runs this process. The command hquorum has flags. A Go program that imports
// hquorum's packages has none of them, so it is told of fields, or of a whole command to run.
package advice

import (
	"regexp"
	"sync/atomic"
)

var command atomic.Bool

// ForCommand declares that this process is the command hquorum. Call it first of all: some texts are made only once.
func ForCommand() { command.Store(true) }

// Either returns the words for this process.
func Either(forCommand, forProgram string) string {
	if command.Load() {
		return forCommand
	}
	return forProgram
}

var commandOrFlag = regexp.MustCompile("`[^`]*`|\\B--[a-z][a-z=-]*")

// Serve returns a text whose flags are those of the quorum's servers. For a Go program, it names their command too.
// Commands in backquotes stay as they are.
func Serve(text string) string {
	return Either(text, commandOrFlag.ReplaceAllStringFunc(text, func(found string) string {
		if found[0] == '`' {
			return found
		}
		return "`hquorum serve " + found + "`"
	}))
}

// Silence names the setting that silences a finding, with that entry.
func Silence(entry string) string {
	return Either("--silence "+entry, entry+" to lookout.Options.Silence")
}

// Counters names the setting that lets the checks read a region server's counters.
func Counters() string { return Either("--hbase-counters", "lookout.Options.Counters") }

// AdminPort says how to ask hquorum what its client port does not tell.
func AdminPort() string { return Either("with --admin", "on its admin port") }
