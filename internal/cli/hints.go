package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// foreignCommands holds the advice for commands that people know from other programs, such as zkServer.sh and zkCli.sh.
// Suggestions by spelling would mislead here: they lead from "start" and "stop" to "stay".
var foreignCommands = map[string]string{
	"start":            "did you mean hquorum serve?",
	"start-foreground": "did you mean hquorum serve?",
	"run":              "did you mean hquorum serve?",
	"stop":             "stop a server with Ctrl-C, SIGTERM or systemctl stop hquorum",
	"restart":          "for the service, run systemctl restart hquorum",
	"top":              "hquorum rs and hquorum tables show the load, and hquorum rs NAME the busiest regions",
	"regions":          "hquorum rs NAME lists a server's regions, and hquorum locate TABLE --all a table's",
	"clusters":         "hquorum status shows all clusters",
	"backup":           "did you mean hquorum snapshot save?",
	"restore":          "did you mean hquorum snapshot restore?",
	"ls":               "did you mean hquorum zk ls?",
	"get":              "did you mean hquorum zk get?",
}

// hintCommand replaces the error of a command line that begins with one of foreignCommands.
func hintCommand(args []string, err error) error {
	if err == nil || len(args) == 0 || foreignCommands[args[0]] == "" {
		return err
	}
	return fmt.Errorf("unknown command %q; %s", args[0], foreignCommands[args[0]])
}

// refuseUnknownSubcommands makes groups such as "member" fail on a mistyped command. Cobra would print their help, and
// exit with 0.
func refuseUnknownSubcommands(root *cobra.Command) {
	for _, group := range root.Commands() {
		if group.Runnable() || !group.HasSubCommands() {
			continue
		}
		group.SuggestionsMinimumDistance, group.DisableFlagsInUseLine = 2, true
		group.RunE = func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 || args[0] == "help" {
				return cmd.Help()
			}
			hint := "see " + cmd.CommandPath() + " --help"
			if like := cmd.SuggestionsFor(args[0]); len(like) > 0 {
				hint = "did you mean " + strings.Join(like, " or ") + "?"
			}
			return fmt.Errorf("unknown command %q for %q; %s", args[0], cmd.CommandPath(), hint)
		}
	}
}

// foreignFlags maps flags that people know from zetcd, etcdctl and others to our equivalents. The hint is the first
// equivalent that the command has.
var foreignFlags = map[string][]string{
	"endpoints": {"etcd-endpoints", "zk"},
	"zkaddr":    {"listen", "zk"},
	"cafile":    {"etcd-cacert"},
	"certfile":  {"etcd-cert"},
	"keyfile":   {"etcd-key"},
	"server":    {"zk"},
	"quorum":    {"zk"},
	"parent":    {"cluster"},
	"port":      {"listen"},
	"json":      {"output json"},
	"yaml":      {"output yaml"},
}

// maxHints is the largest number of flags that a hint names. More would be no help.
const maxHints = 3

// hintFlag adds a suggestion to the error about an unknown flag.
func hintFlag(cmd *cobra.Command, err error) error {
	unknown, is := errors.AsType[*pflag.NotExistError](err)
	if !is {
		return err
	}
	word := unknown.GetSpecifiedName()
	if letters := unknown.GetSpecifiedShortnames(); len(letters) > 1 { // a long name after one dash
		word, _, _ = strings.Cut(letters, "=")
	}
	owner, prefix := cmd, "--"
	if !cmd.HasParent() { // the user probably left out "serve", which other servers do not need
		owner, _, _ = cmd.Find([]string{"serve"}) // it exists
		prefix = owner.CommandPath() + " --"
	}
	like := likelyFlags(strings.ToLower(word), owner.Flags())
	if len(like) == 0 || len(like) > maxHints {
		return fmt.Errorf("%w; see %s --help", err, cmd.CommandPath())
	}
	return fmt.Errorf("%w; did you mean %s%s?", err, prefix, strings.Join(like, " or --"))
}

// likelyFlags returns the flags that word may stand for, without their dashes.
func likelyFlags(word string, flags *pflag.FlagSet) []string {
	for _, ours := range append([]string{word}, foreignFlags[word]...) {
		if name, _, _ := strings.Cut(ours, " "); flags.Lookup(name) != nil {
			return []string{ours}
		}
	}
	if len(word) < 3 || foreignFlags[word] != nil { // a similar spelling would be a coincidence
		return nil
	}
	var names []string
	flags.VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	})
	similar := nearest(word, names)
	return slices.DeleteFunc(names, func(name string) bool {
		return !slices.Contains(similar, name) && !strings.HasSuffix(name, "-"+word)
	})
}
