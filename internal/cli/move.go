package cli

import (
	"cmp"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/internal/migrate"
	"github.com/hquorum/hquorum/internal/server"
)

func moveCommand() *cobra.Command {
	var o migrate.CutoverOptions
	var out output
	cmd := &cobra.Command{
		Use:   "move",
		Short: "Replace the ZooKeeper ensemble with the copy of hquorum join",
		Long: `Replaces a ZooKeeper ensemble with the copy that hquorum join keeps. It first checks everything,
tells you which ZooKeeper servers to stop, and waits until they have stopped. Then hquorum takes
over with all sessions, and lists the clients that are back.

hquorum takes over only if a majority of the servers has stopped and the copy has every change
that they acknowledged. If it cannot be sure, it tells you what it needs.

--dry-run only checks. You do not have to stop any ZooKeeper for it.

Exit code: 0 hquorum has taken over (with --dry-run: it could); 1 it has not, or you interrupted
the command: the message says which; 2 it has taken over, but has refused the logins of clients.`,
		Example: `  hquorum move --data-dir /var/lib/hquorum --dry-run
  hquorum move --data-dir /var/lib/hquorum
  hquorum move --data-dir /var/lib/hquorum --stopped zk3
  hquorum move --data-dir /var/lib/hquorum --logs /var/lib/zookeeper,/mnt/zk2/zookeeper`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, stop := server.NotifyWorking(cmd.Context())
			defer stop()
			dir, err := dataDir(cmd)
			if err != nil {
				return err
			}
			var outcome error
			err = migrate.RequestMove(ctx, dir, o, func(e *migrate.Event) error {
				if e.State == migrate.EventProblem { // before the takeover, Move fails too
					outcome = Warnings
				}
				return out.print(cmd.OutOrStdout(), e, func(row func(...any)) {
					row(e.State, e.Text)
					for _, more := range []string{e.Remedy, e.Command} {
						if more != "" {
							row("", more)
						}
					}
				})
			})
			return cmp.Or(err, outcome)
		},
	}
	flags := cmd.Flags()
	registerDataDir(flags)
	flags.BoolVar(&o.DryRun, "dry-run", false, "only check, and change nothing")
	flags.StringSliceVar(&o.Logs, "logs", nil, "data directories of ZooKeepers, each followed by its dataLogDir if it has one; needed from a majority if you cannot stop the leader last")
	flags.StringSliceVar(&o.Stopped, "stopped", nil, "ZooKeepers, by name or server.N, that you know have stopped but that cannot show it: machine off, pod deleted")
	out.Register(cmd)
	return cmd
}
