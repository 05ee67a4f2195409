package cli

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/internal/server"
	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	shimstore "github.com/hquorum/hquorum/shim/store"
)

func importCommand() *cobra.Command {
	var r restoring
	var o persistence.Options
	var incomplete bool
	cmd := &cobra.Command{
		Use:   "import DIR",
		Short: "Import the data directory of a stopped ZooKeeper",
		Long: `Creates a quorum from the data directory of a stopped ZooKeeper (3.4 to 3.9), in a new data
directory or below an empty prefix of an etcd or PD. DIR can also be a copy of the files, or a
single snapshot. DIR is not changed.

Everything is imported: znodes with their versions, times and ACLs, sequence numbers, and sessions
with their ephemeral znodes. Start hquorum on the ZooKeeper's addresses before the sessions time
out, and clients continue. From an ensemble, import the member that stopped last.

The snapshot and every transaction are checked. If something is damaged or missing, nothing is
imported, unless you add --incomplete. Files copied from a running ZooKeeper are fine: they are
like those of a server that lost power.`,
		Example: `  hquorum import /var/lib/zookeeper --data-dir /var/lib/hquorum
  hquorum import /data/zk --log-dir /log/zk --etcd-endpoints etcd1:2379 --prefix /hquorum/
  hquorum import /var/lib/zookeeper --data-dir /tmp/try --dry-run`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if err := r.load(cmd); err != nil {
				return err
			}
			if err := r.options.CheckDir(); err != nil {
				return err
			}
			ctx, stop := server.NotifyWorking(cmd.Context())
			defer stop()
			o.Log = Log(cmd.ErrOrStderr())
			if incomplete {
				o.Missing = func(err error) { cmd.PrintErrln("hquorum: warning: this is incomplete:", err) }
			}
			t, err := persistence.Read(args[0], o)
			switch {
			case errors.Is(err, persistence.ErrNoLogs):
				return fmt.Errorf("%w: name the ZooKeeper's dataLogDir (zoo.cfg) with --log-dir, "+
					"or this directory if there is no other", err)
			case errors.Is(err, datatree.ErrDamaged) && !incomplete:
				return fmt.Errorf("%w; import another member's data, or the rest of this with --incomplete", err)
			case err != nil:
				return err
			}
			if closed := t.OtherHashes(); len(closed) > 0 {
				cmd.PrintErrf("hquorum: warning: only the super user can access %d znodes, such as %s: "+
					"the passwords in their ACLs are not SHA-1 hashes (digestAlg)\n", len(closed), closed[0])
			}
			return r.restore(ctx, cmd, func(st shimstore.Store) (snapshot.Report, error) {
				return snapshot.RestoreTree(ctx, st, t, r.o)
			})
		},
	}
	cmd.Flags().StringVar(&o.Logs, "log-dir", "", "the ZooKeeper's dataLogDir, if it has one")
	cmd.Flags().BoolVar(&incomplete, "incomplete", false,
		"if files are missing or damaged, import the rest, and show what is lost")
	r.register(cmd)
	return cmd
}
