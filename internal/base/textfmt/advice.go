package textfmt

import (
	"cmp"
	"regexp"
	"sync/atomic"
)

// This file words advice to suit the program that is running. The hquorum command has flags. A Go program that imports
// hquorum's packages has none of them, so its advice names struct fields, or a whole command to run.
//
// It also has the texts that show a visitor, who has no login, that something is hidden and how to see it.

var isCommand, isDashboard atomic.Bool

// AdviseFlags declares that this process is the command hquorum. Call it first of all: some texts are made only once.
func AdviseFlags() { isCommand.Store(true) }

// AdviseDashboard declares whether this process is `hquorum dashboard`, which has no flag --admin.
func AdviseDashboard(is bool) { isDashboard.Store(is) }

// FlagOrField returns forCommand in the hquorum command, and forProgram in any other program.
func FlagOrField(forCommand, forProgram string) string {
	if isCommand.Load() {
		return forCommand
	}
	return forProgram
}

var commandOrFlag = regexp.MustCompile("`[^`]*`|\\B--[a-z][a-z=-]*")

// ServeFlags adapts a text that names flags of the quorum's servers. In a Go program, it puts `hquorum serve` before
// each flag. Commands in backquotes stay as they are.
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

// AdminPort returns the phrase for how to get the information that hquorum does not serve on its client port.
func AdminPort() string {
	if isDashboard.Load() {
		return "on its own dashboard"
	}
	return FlagOrField("with --admin", "on its admin port")
}

// fieldOfFlag has the Go field for each flag that an error of a server can name.
var fieldOfFlag = map[string]string{
	"--data-dir": "Dir", "--etcd-quota": "Quota", "--journal-dir": "Journal", "--prefix": "Prefix",
	"--jute-maxbuffer": "MaxBuffer",

	"--etcd-endpoints": "Endpoints", "--etcd-user": "User", "--etcd-password": "Password",
	"--etcd-password-file": "PasswordFile", "--etcd-cert": "TLS.Cert", "--etcd-cacert": "TLS.CA",

	"--members": "Member.List", "--name": "Member.Name", "--secret-file": "Member.SecretFile",
	"--listen-peer": "Member.Listen", "--peer-cert": "Member.TLS.Cert", "--peer-key": "Member.TLS.Key",
	"--peer-cacert": "Member.TLS.CA",

	"--restored": "`hquorum serve --restored`", // no field does that
}

// FlagsAsFields rewords a server's error, which may be nil, for the Go program that runs that server. The new text
// names fields in place of hquorum's flags. Commands in backquotes, and etcd's own flags, stay as they are.
func FlagsAsFields(err error) error {
	if err == nil || isCommand.Load() {
		return err
	}
	text := commandOrFlag.ReplaceAllStringFunc(err.Error(), func(found string) string {
		return cmp.Or(fieldOfFlag[found], found)
	})
	if text == err.Error() {
		return err
	}
	return &reworded{err, text}
}

type reworded struct {
	cause error
	text  string
}

func (e *reworded) Error() string { return e.text }
func (e *reworded) Unwrap() error { return e.cause }

// HiddenFromVisitors completes a sentence such as "the reason is".
const HiddenFromVisitors = "hidden from visitors"

// VisitorAdvice returns advice on how to see what is hidden.
func VisitorAdvice() string {
	return "to see everything, " + FlagOrField(
		"run hquorum as root on a server without --admin or --zk, "+
			"or set --admin-show-protected behind a proxy with a login",
		"serve Lookout.Unrestricted behind a login")
}

// LoginAdvice returns advice on how to read the znodes that ACLs hide from this process.
func LoginAdvice() string {
	return "log in as HBase's user, for example with " + FlagOrField("--zk-sasl-keytab", "access.Access")
}

// Withhold returns a placeholder for a text that lists what was not checked, and that may name something protected. An
// empty text stays empty.
func Withhold(text string) string {
	if text == "" {
		return ""
	}
	return "some details, which are " + HiddenFromVisitors
}
