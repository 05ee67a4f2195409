package cli

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/user"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/server"
)

// This file has the commands that control crash detection on a running server: crash-detection shows it and resumes it
// after a pause, and expire ends the sessions of a machine that is known to be off.

func crashDetectionCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "crash-detection",
		Short: "Check crash detection, and resume it after a wrong verdict",
		Long: `When a server that hquorum declared crashed comes back, hquorum pauses crash detection for that
cluster: all its sessions then wait for their timeouts. These commands show and end that pause, for
the whole quorum. Run them on a machine where hquorum runs, as a user who can open its data
directory.`,
		Example: `  hquorum crash-detection status
  hquorum crash-detection resume`,
	}
	cmd.AddCommand(
		serverRequestCommand("status", "Show whether crash detection is on",
			`Shows whether crash detection is on, and for which clusters it is paused.

Exit code: 0 it is not paused; 1 it is paused for a cluster, or the check failed.`,
			`  hquorum crash-detection status
  hquorum crash-detection status -o json | jq -r '.paused[].cluster'`, cobra.NoArgs, showDetection),
		serverRequestCommand("resume [CLUSTER]", "Turn crash detection on again",
			`Turns crash detection on again for a cluster, or for all. First remove what made a live server
look crashed: a proxy that carries all its connections, or a firewall that resets them.`,
			`  hquorum crash-detection resume
  hquorum crash-detection resume /hbase --data-dir /var/lib/hquorum`, cobra.MaximumNArgs(1), resumeDetection),
	)
	return cmd
}

func showDetection(ctx context.Context, m *backend.Manager, _ []string) (any, lines, error) {
	d, err := server.CrashDetection(ctx, m)
	if err == nil && len(d.Paused) > 0 {
		err = unhealthyError("crash detection is paused: remove the cause, then run hquorum crash-detection resume")
	}
	return d, func(row func(...any)) {
		switch {
		case len(d.Paused) > 0:
			row("PAUSED FOR", "DECLARED CRASHED", "CAME BACK")
		case d.Off != "":
			row("Crash detection is off on this server (" + d.Off + ").")
		default:
			row("Crash detection is on.")
		}
		for _, mistake := range d.Paused {
			row(mistake.Cluster, mistake.Server, mistake.Returned.Local().Format(time.DateTime))
		}
	}, err
}

func resumeDetection(ctx context.Context, m *backend.Manager, args []string) (any, lines, error) {
	cluster := ""
	if len(args) > 0 {
		cluster = znodepaths.Parent(args[0])
	}
	mistakes, err := server.ResumeCrashDetection(ctx, m, cluster, operator())
	clusters := pausedClusters(mistakes)
	if err == nil && len(clusters) == 0 && cluster != "" {
		err = fmt.Errorf("crash detection is not paused for %s: see hquorum crash-detection status", cluster)
	}
	return map[string]any{"resumed": clusters}, func(row func(...any)) {
		if len(clusters) == 0 {
			row("Crash detection was not paused.")
		}
		for _, c := range clusters {
			row("Crash detection is resumed for " + c + ".")
		}
	}, err
}

func pausedClusters(mistakes []hbasemodel.Mistake) []string {
	clusters := []string{}
	for _, m := range mistakes {
		clusters = append(clusters, m.Cluster)
	}
	slices.Sort(clusters)
	return slices.Compact(clusters)
}

// operator returns user@host for the user of this command. Under sudo that is the user who called sudo.
func operator() string {
	name := "uid " + strconv.Itoa(os.Getuid())
	if u, err := user.Current(); err == nil {
		name = u.Username
	}
	host, _ := os.Hostname() // the user alone will do
	return cmp.Or(os.Getenv("SUDO_USER"), name) + "@" + host
}

func expireCommand() *cobra.Command {
	const long = `Ends the sessions of the masters, region servers and other servers on a machine that you know to be
off, so that HBase recovers at once instead of after their timeouts. HOST is the name in the
servers' znodes, as hquorum rs shows it, or the IP address that they connect from.

The command ends nothing while one of those servers is still heard from. A server that only hangs
aborts when it wakes up. hquorum rs --dead shows who ran the command.

Run it on any machine where hquorum runs, as a user who can open its data directory.

Exit code: 0 the sessions have ended; 1 they have not.`
	const example = `  hquorum expire rs7.example.org
  hquorum expire 10.0.0.17 --data-dir /var/lib/hquorum -o json`
	const short = "End the sessions of a machine that is off"
	return serverRequestCommand("expire HOST", short, long, example, cobra.ExactArgs(1), expire)
}

func expire(ctx context.Context, m *backend.Manager, args []string) (any, lines, error) {
	all, err := server.Expire(ctx, m, args[0], operator())
	return map[string]any{"expired": all}, func(row func(...any)) {
		row("EXPIRED", "SESSION", "SILENT FOR")
		for _, e := range all {
			row(e.Znodes[0], e.Session, textfmt.Duration(time.Since(e.Heard)))
		}
	}, err
}
