package cli

import (
	"cmp"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/internal/server"
)

func stayCommand() *cobra.Command {
	var forGood bool
	cmd := &cobra.Command{
		Use:   "stay",
		Short: "Cancel hquorum leave; with --for-good, give up the way back to ZooKeeper",
		Long: `Cancels hquorum leave. Clients are served again, and you can still leave later. The command refuses
if a ZooKeeper runs, or if its files show that it has served since. You can safely repeat it.

--for-good gives up the way back to ZooKeeper, and cancels hquorum leave too. Until then, new
sessions get passwords that a ZooKeeper would accept, so anyone who sees a session's id can derive
its password. Afterwards they get random passwords, and they expire if you go back. It also
ends the search for the old ZooKeepers, so use it if another ensemble has their ports now.`,
		Example: `  hquorum stay --data-dir /var/lib/hquorum              # cancel hquorum leave
  hquorum stay --data-dir /var/lib/hquorum --for-good   # finish the move from ZooKeeper`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, stop := server.NotifyWorking(cmd.Context())
			defer stop()
			dir, err := dataDir(cmd)
			if err != nil {
				return err
			}
			route, err := server.FindRoute(ctx, dir)
			if err := cmp.Or(err, route.Served()); err != nil { // this user may read files that the server cannot
				return err
			}
			stay := server.Stay
			if forGood {
				stay = server.StayForGood
			}
			said, err := stay(ctx, dir)
			if err == nil {
				cmd.PrintErrln("hquorum:", said)
			}
			return err
		},
	}
	flags := cmd.Flags()
	registerDataDir(flags)
	flags.BoolVar(&forGood, "for-good", false, "give up the way back to ZooKeeper")
	return cmd
}
