// Package advice words advice for whoever runs this process. The command hquorum has flags. A Go program that imports
// hquorum's packages has none of them, so it is told of fields, or of a whole command to run.
package textfmt

import (
	"regexp"
	"sync/atomic"
)

var command atomic.Bool

// AdviseFlags declares that this process is the command hquorum. Call it first of all: some texts are made only once.
func AdviseFlags() { command.Store(true) }

// FlagOrField returns the words for this process.
func FlagOrField(forCommand, forProgram string) string {
	if command.Load() {
		return forCommand
	}
	return forProgram
}

var commandOrFlag = regexp.MustCompile("`[^`]*`|\\B--[a-z][a-z=-]*")

// ServeFlags returns a text whose flags are those of the quorum's servers. For a Go program, it names their command too.
// Commands in backquotes stay as they are.
func ServeFlags(text string) string {
	return FlagOrField(text, commandOrFlag.ReplaceAllStringFunc(text, func(found string) string {
		if found[0] == '`' {
			return found
		}
		return "`hquorum serve " + found + "`"
	}))
}

// SilenceOption names the setting that silences a finding, with that entry.
func SilenceOption(entry string) string {
	return FlagOrField("--silence "+entry, entry+" to lookout.Options.Silence")
}

// CountersOption names the setting that lets the checks read a region server's counters.
func CountersOption() string { return FlagOrField("--hbase-counters", "lookout.Options.Counters") }

// AdminPort says how to ask hquorum what its client port does not tell.
func AdminPort() string { return FlagOrField("with --admin", "on its admin port") }
