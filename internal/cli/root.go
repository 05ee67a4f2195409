package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/base/version"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/server"
)

// This file has the program's entry point and its root command, which also reports the version.

// Main runs the command that os.Args names, and returns the exit code. commit is the revision that the program was
// built from, if the linker has set it.
func Main(commit string) int {
	tz, _ := input.LookupEnv("TZ")
	if zone, err := parseTZ(tz); err != nil {
		fmt.Fprintln(os.Stderr, "hquorum: warning:", err)
	} else {
		time.Local = zone
	}
	root := Command(commit)
	err := hintCommand(os.Args[1:], root.Execute())
	var code ExitCode
	switch {
	case err == nil:
		return 0
	case errors.As(err, &code): // the command has printed its result
		return int(code)
	case isBrokenPipe(err):
		return 128 + int(syscall.SIGPIPE) // as if the signal had ended the command
	}
	// Print the error on one line, even if it contains line breaks.
	root.PrintErrln("hquorum: " + strings.Join(strings.Fields(err.Error()), " "))
	return 1
}

// isBrokenPipe reports whether err only means that the reader of stdout has gone.
func isBrokenPipe(err error) bool {
	failed, ok := errors.AsType[*fs.PathError](err)
	return ok && failed.Path == os.Stdout.Name() && errors.Is(failed, syscall.EPIPE)
}

// isAdminCommand reports whether cmd belongs to a group whose commands change servers or files. A closed pipe must not
// end such a command halfway.
func isAdminCommand(cmd *cobra.Command) bool {
	return cmd != nil && (slices.Contains([]string{groupServe, groupMove, groupBackup}, cmd.GroupID) ||
		isAdminCommand(cmd.Parent()))
}

// Command returns hquorum with all its commands. commit is as for Main. An error may be an ExitCode.
func Command(commit string) *cobra.Command {
	textfmt.AdviseFlags()
	cobra.EnableCommandSorting = false // --help lists the commands in the order in which people need them
	cmd := &cobra.Command{
		Use:   "hquorum",
		Short: "A quorum for HBase, with its data in etcd",
		Long: `hquorum replaces ZooKeeper under HBase. It speaks ZooKeeper's protocol and keeps its data in etcd.
HBase and its clients run on it unchanged.`,
		Example: `  hquorum status                       # is HBase healthy?
  hquorum incident --since 03:00       # what happened last night?
  hquorum status --zk zk1:2181         # the same for a ZooKeeper
  hquorum serve --admin-listen :8080   # port 2181, and a dashboard on 8080`,
		SilenceErrors: true,
		SilenceUsage:  true,
		PersistentPreRun: func(cmd *cobra.Command, _ []string) {
			if isAdminCommand(cmd) {
				server.IgnoreSIGPIPE()
			}
			for _, w := range misspelt(os.Environ()) {
				cmd.PrintErrln("hquorum: warning:", w)
			}
		},
	}
	serve := serveCommand()
	cmd.AddGroup(groups...)
	cmd.AddCommand(environment{input.LookupEnv, time.Now, time.Local, thisMachine}.commands()...)
	cmd.AddCommand(inGroup(groupServe, serve, healthCommand(), checkCommand(), checkBackendCommand(), memberCommand(),
		secretCommand(), expireCommand(), crashDetectionCommand(), dashboardCommand())...)
	cmd.AddCommand(inGroup(groupBackup, snapshotCommand())...)
	cmd.AddCommand(inGroup(groupMove,
		joinCommand(), moveCommand(), leaveCommand(), stayCommand(), importCommand(), exportCommand())...)
	cmd.AddCommand(manCommand(), versionCommand(commit), credentialsTopic())
	cmd.AddCommand(serverTopics(serve)...)
	cmd.Version = describeBuild(commit).String()
	cmd.SetVersionTemplate("{{.Version}}\n")
	compareChecks(cmd)
	cmd.SetFlagErrorFunc(hintFlag)
	addUsageToErrors(cmd)
	refuseUnknownSubcommands(cmd)
	completeFlags(cmd)
	groupFlags(cmd)
	return cmd
}

// inGroup puts commands into a group of --help, and returns them.
func inGroup(id string, commands ...*cobra.Command) []*cobra.Command {
	for _, c := range commands {
		c.GroupID = id
	}
	return commands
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

// parseTZ returns the time zone that the variable TZ names. Go by itself silently uses UTC for anything but the name or
// the file of a zone, such as the POSIX rule JST-9.
func parseTZ(tz string) (*time.Location, error) {
	tz = strings.TrimPrefix(strings.Trim(tz, "\"' \t"), ":")
	if tz == "" || filepath.IsAbs(tz) {
		return time.Local, nil
	}
	zone, err := time.LoadLocation(tz)
	if err != nil {
		return nil, fmt.Errorf("TZ=%s does not name a time zone, so all times are in UTC; use a name such as "+
			"Asia/Tokyo", tz)
	}
	return zone, nil
}

// pseudoVersionCommit matches the commit in a pseudo-version, which go install records for an untagged commit.
var pseudoVersionCommit = regexp.MustCompile(`\d{14}-([0-9a-f]{12})$`)

// build describes this program.
type build struct {
	Version string `json:"version"`
	Commit  string `json:"commit,omitempty"`
	Go      string `json:"go"`
	Etcd    string `json:"etcd"`
}

// describeBuild describes this program. It uses commit if the build information has none.
func describeBuild(commit string) build {
	b := build{Version: version.Number, Commit: commit, Go: runtime.Version(), Etcd: "v" + embedded.Version}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return b
	}
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" {
			b.Commit = s.Value
		}
	}
	if m := pseudoVersionCommit.FindStringSubmatch(info.Main.Version); m != nil {
		b.Commit = cmp.Or(b.Commit, m[1])
	}
	return b
}

// String returns the line that `version` and --version print.
func (b build) String() string {
	return strings.TrimSpace(fmt.Sprintf("hquorum %s (%s, etcd %s) %s", b.Version, b.Go, b.Etcd, b.Commit))
}

func versionCommand(commit string) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if asJSON {
				return json.NewEncoder(cmd.OutOrStdout()).Encode(describeBuild(commit))
			}
			_, err := fmt.Fprintln(cmd.OutOrStdout(), describeBuild(commit))
			return err
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON")
	return cmd
}
