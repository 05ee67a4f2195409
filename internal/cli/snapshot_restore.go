package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/internal/server"
	"github.com/hquorum/hquorum/internal/snapshot"
	shimstore "github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/store/etcd"
)

// restoreFlags holds the flags of snapshot restore and import.
type restoreFlags struct {
	storageOptions
	o     snapshot.RestoreOptions
	force string
	out   output
}

func (r *restoreFlags) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&r.force, "force", "", "first delete everything below this `prefix`")
	flags.BoolVar(&r.o.DryRun, "dry-run", false, "only check the data and the destination, and change nothing")
	r.storageOptions.register(cmd)
	r.out.Register(cmd)
}

func (r *restoreFlags) load(cmd *cobra.Command) error {
	if err := r.storageOptions.load(cmd, accessDirect); err != nil {
		return err
	}
	r.dropMembers()
	if r.o.Clear = r.force != ""; r.o.Clear && r.force != r.options.External.Prefix {
		return fmt.Errorf("--force %s: the prefix is %s; to delete everything below it, name that one", r.force, r.options.External.Prefix)
	}
	return nil
}

// restore calls do to write the tree, and prints its report. do gets a nil store in a dry run if no store exists yet.
func (r *restoreFlags) restore(
	ctx context.Context, cmd *cobra.Command, do func(shimstore.Store) (snapshot.Report, error),
) (err error) {
	r.o.Prefix = r.options.External.Prefix
	r.o.Alone = r.options.Embedded() // only one process can open its directory
	r.o.Progress = progressOn(cmd.ErrOrStderr(), "wrote %d bytes")
	r.o.Log = Log(cmd.ErrOrStderr())
	var report snapshot.Report
	r.replacesData = !r.o.DryRun && r.options.Embedded()
	if r.replacesData && !r.hasEtcdData() {
		if err := prepareServiceDir(r.options.DataDir); err != nil {
			return err
		}
		server.BeginRestore(r.options)
	}
	if r.o.DryRun && r.options.Embedded() && !r.hasEtcdData() {
		report, err = do(nil)
	} else {
		err = r.withStore(ctx, func(st *etcd.Store) (err error) {
			report, err = do(st)
			return err
		})
	}
	if errors.Is(err, snapshot.ErrNotEmpty) {
		err = fmt.Errorf("%s: %w; --force %s deletes that first", r.options.Location(), err, r.options.External.Prefix)
	}
	if err != nil {
		return err
	}
	if r.replacesData {
		server.EndRestore(r.options)
	}
	return r.out.print(cmd.OutOrStdout(), report, func(row func(...any)) { showRestoreReport(report, r.o.DryRun, row) })
}

func snapshotRestoreCommand() *cobra.Command {
	var r restoreFlags
	cmd := &cobra.Command{
		Use:   "restore FILE",
		Short: "Restore a snapshot",
		Long: `Restores a snapshot to a new data directory, or to an empty prefix of an etcd or PD. Stop all
servers there first, and start them afterwards with the same options. For a quorum with embedded
etcd, restore one member, and start the others with empty data directories.

The whole file is checked first; - stands for standard input. New zxids are higher than all that
clients have seen, in the saved quorum and in the one that is replaced.

Sessions and ephemeral znodes are NOT restored. Every client's session expires, so HBase's servers
stop: start them again. Use --keep-sessions only if nothing was written after the snapshot, for
example to move a quorum that you have stopped.

If a restore is interrupted, no server starts on the incomplete data. Run it again.

--force PREFIX first deletes everything below that prefix.`,
		Example: `  hquorum snapshot restore /backup/hquorum.snap   # for the installed service
  hquorum snapshot restore --data-dir /var/lib/hquorum /backup/hquorum.snap
  hquorum snapshot restore --etcd-endpoints etcd1:2379 --prefix /hquorum/ hquorum.snap
  hquorum snapshot restore --etcd-endpoints etcd1:2379 --keep-sessions moving.snap
  hquorum snapshot restore --etcd-endpoints etcd1:2379 --force /hquorum/ --dry-run hquorum.snap`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := r.load(cmd); err != nil {
				return err
			}
			file, err := verifiedSnapshot(args[0]) // before a data directory is created
			if err != nil {
				return err
			}
			ctx, stop := server.NotifyWorking(cmd.Context())
			defer stop()
			return r.restore(ctx, cmd, func(st shimstore.Store) (snapshot.Report, error) { return snapshot.Restore(ctx, st, file, r.o) })
		},
	}
	cmd.Flags().BoolVar(&r.o.KeepSessions, "keep-sessions", false, "restore sessions and their ephemeral znodes too; only if nothing was written after the snapshot")
	r.register(cmd)
	return cmd
}

// verifiedSnapshot checks a whole snapshot, and returns a copy of it, because a pipe can be read only once.
func verifiedSnapshot(name string) (io.Reader, error) {
	var whole bytes.Buffer
	err := readSnapshot(name, func(in io.Reader) error {
		_, err := snapshot.Read(io.TeeReader(in, &whole), nil)
		return err
	})
	return &whole, err
}

func showRestoreReport(r snapshot.Report, dry bool, row func(...any)) {
	verb := "restored"
	if dry {
		verb = "would be restored"
	}
	row(verb, fmt.Sprintf("%d znodes from %s", r.Info.Znodes-r.DroppedEphemerals, r.Info.Made.Format(time.RFC3339)))
	if r.Deleted > 0 {
		what := "that were there before"
		if r.Resumed {
			what = "of a restore that was interrupted"
		}
		row("deleted", fmt.Sprintf("%d keys %s", r.Deleted, what))
	}
	row("sessions", fmt.Sprintf("%d of %d restored, with %d ephemeral znodes; they expire if their clients do not return in time", r.Sessions, r.Info.Sessions, r.Ephemerals))
	row("left out", fmt.Sprintf("%d ephemeral znodes", r.DroppedEphemerals))
	row("zxids", "continue above "+r.Floor.String())
}
