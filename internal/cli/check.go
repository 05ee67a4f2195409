package cli

import (
	"fmt"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/internal/server"
)

// damageFound is the exit code of check for damaged data.
const damageFound ExitCode = 2

func checkCommand() *cobra.Command {
	var storage storageOptions
	var out output
	cmd := &cobra.Command{
		Use:   "check",
		Short: "Verify the stored data of a server, running or stopped",
		Long: `Reads all stored data, verifies its checksums, and builds the tree from it. It repairs nothing.

What is checked:
  --data-dir        if a server runs there: its database, on the disk and against the other members,
                    and the tree that it serves. A member that finds damage stops, as it would
                    after its own background check. If no server runs: the files
  --etcd-endpoints  each member of an etcd or PD, below --prefix

Exit code: 0 the data is intact; 1 it could not be checked; 2 it is damaged.`,
		Example: `  hquorum check
  hquorum check --data-dir /var/lib/hquorum
  hquorum check --config /etc/hquorum/hquorum.yaml -o json | jq .problems
  hquorum check --etcd-endpoints etcd1:2379,etcd2:2379,etcd3:2379`,
		Args:              cobra.NoArgs,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := storage.load(cmd, byAsking); err != nil {
				return err
			}
			ctx, stop := server.NotifyWorking(cmd.Context())
			defer stop()
			if Device(cmd.ErrOrStderr()) {
				cmd.PrintErrf("reading all data in %s\n", storage.options.Location())
			}
			v, err := server.Verify(ctx, storage.options)
			if err != nil {
				return err
			}
			err = out.print(cmd.OutOrStdout(), v, func(row func(...any)) { showVerdict(v, row) })
			if err == nil && !v.Intact {
				err = damageFound
			}
			return err
		},
	}
	storage.register(cmd)
	out.Register(cmd)
	return cmd
}

func showVerdict(v server.Verdict, row func(...any)) {
	switch {
	case !v.Intact:
		row("result", "DAMAGED")
	case v.Tree.Checksums:
		row("result", "intact")
	default:
		row("result", "readable, but last written by a release without checksums")
	}
	row("location", v.Location)
	for _, problem := range v.Problems {
		row("problem", problem)
	}
	if v.Tree == nil {
		return
	}
	row("tree", fmt.Sprintf("%d znodes at zxid 0x%x", v.Tree.Znodes, int64(v.Tree.Zxid)))
	row("read", humanize.IBytes(uint64(v.Tree.Bytes)))
	switch {
	case v.Tree.Compared:
		row("server", "has the same tree in memory")
	case v.Running:
		row("server", "not compared: its tree is already too far ahead")
	}
}
