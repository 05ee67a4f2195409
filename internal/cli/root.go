package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/server"
)

// Main runs the command that os.Args names, and returns the exit code. commit is the revision that the program was
// built from, if the linker has set it.
func Main(commit string) int {
	tz, _ := input.LookupEnv("TZ")
	if zone, err := zoneOf(tz); err != nil {
		fmt.Fprintln(os.Stderr, "hquorum: warning:", err)
	} else {
		time.Local = zone
	}
	root := Command(commit)
	err := hintCommand(os.Args[1:], root.Execute())
	var verdict ExitCode
	switch {
	case err == nil:
		return 0
	case errors.As(err, &verdict): // the command has printed its result
		return int(verdict)
	case closedOutput(err):
		return 128 + int(syscall.SIGPIPE) // as if the signal had ended the command
	}
	// Print the error on one line, even if it contains line breaks.
	root.PrintErrln("hquorum: " + strings.Join(strings.Fields(err.Error()), " "))
	return 1
}

// closedOutput reports whether err only says that the reader of the command's output has gone.
func closedOutput(err error) bool {
	failed, ok := errors.AsType[*fs.PathError](err)
	return ok && failed.Path == os.Stdout.Name() && errors.Is(failed, syscall.EPIPE)
}

// administers reports whether cmd belongs to a group whose commands change servers or files. A closed pipe must not
// end those halfway.
func administers(cmd *cobra.Command) bool {
	return cmd != nil && (slices.Contains([]string{"serve", "move", "backup"}, cmd.GroupID) ||
		administers(cmd.Parent()))
}

// Command returns hquorum with all its commands. commit is as for Main. An error may be an ExitCode.
func Command(commit string) *cobra.Command {
	textfmt.AdviseFlags()
	cmd := &cobra.Command{
		Use:   "hquorum",
		Short: "A quorum for HBase, with its data in etcd",
		Long: `hquorum replaces ZooKeeper under HBase. It speaks ZooKeeper's protocol and keeps its data in etcd.
HBase and its clients run on it unchanged.`,
		Example: `  hquorum serve --admin-listen :8080   # port 2181, and the dashboard at http://127.0.0.1:8080
  hquorum status                       # is HBase healthy?
  hquorum incident --since 03:00       # what happened last night?
  hquorum status --zk zk1:2181         # the same for a ZooKeeper
  hquorum completion bash              # shell completion`,
		SilenceErrors: true,
		SilenceUsage:  true,
		PersistentPreRun: func(cmd *cobra.Command, _ []string) {
			if administers(cmd) {
				server.IgnoreSIGPIPE()
			}
			for _, w := range misspelt(os.Environ()) {
				cmd.PrintErrln("hquorum: warning:", w)
			}
		},
	}
	serve := serveCommand()
	for _, group := range []struct {
		id, title string
		commands  []*cobra.Command
	}{
		{"serve", "Running a server:", []*cobra.Command{
			serve, secretCommand(), memberCommand(), healthCommand(), checkCommand(), checkBackendCommand(),
			dashboardCommand(), expireCommand(), crashDetectionCommand(),
		}},
		{"move", "Moving from ZooKeeper, and back:", []*cobra.Command{
			joinCommand(), moveCommand(), leaveCommand(), stayCommand(), importCommand(), exportCommand(),
		}},
		{"backup", "Backups:", []*cobra.Command{snapshotCommand()}},
	} {
		cmd.AddGroup(&cobra.Group{ID: group.id, Title: group.title})
		for _, c := range group.commands {
			c.GroupID = group.id
			cmd.AddCommand(c)
		}
	}
	cmd.AddCommand(manCommand(), versionCommand(commit), credentialsTopic())
	cmd.AddCommand(serverTopics(serve)...)
	cmd.Version = describeBuild(commit).String()
	cmd.SetVersionTemplate("{{.Version}}\n")
	cmd.AddGroup(groups...)
	cmd.AddCommand(environment{input.LookupEnv, time.Now, time.Local, thisMachine}.commands()...)
	cmd.SetFlagErrorFunc(hintFlag)
	addUsageToErrors(cmd)
	refuseUnknownSubcommands(cmd)
	completeFlags(cmd)
	groupFlags(cmd)
	return cmd
}

// addUsageToErrors makes all subcommands of cmd add their usage line to errors about arguments.
func addUsageToErrors(cmd *cobra.Command) {
	for _, c := range cmd.Commands() {
		addUsageToErrors(c)
		if right := c.Args; right != nil {
			c.Args = func(c *cobra.Command, args []string) error {
				if err := right(c, args); err != nil {
					return fmt.Errorf("%w; usage: %s", err, c.UseLine())
				}
				return nil
			}
		}
	}
}
