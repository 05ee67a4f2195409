package cli

import (
	"fmt"

	"github.com/dustin/go-humanize"
	"github.com/rs/zerolog"
	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/server"
)

// This file has the commands check, which verifies the stored data, and check-backend, which checks that serve could
// use an etcd, a PD or a disk.

// exitDamaged is the exit code of check for damaged data.
const exitDamaged ExitCode = 2

func checkCommand() *cobra.Command {
	var storage storageOptions
	var out output
	cmd := &cobra.Command{
		Use:   "check",
		Short: "Check the stored data for damage, whether or not a server runs",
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
			if err := storage.load(cmd, preferServer); err != nil {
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
			err = out.print(cmd.OutOrStdout(), v, func(row func(...any)) { showCheckResult(v, row) })
			if err == nil && !v.Intact {
				err = exitDamaged
			}
			return err
		},
	}
	storage.register(cmd)
	out.Register(cmd)
	return cmd
}

func showCheckResult(v server.Verdict, row func(...any)) {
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

// exitUnusable is the exit code for a backend on which serve would not start.
const exitUnusable ExitCode = 2

// storageFlags are the options of serve that say where the data is kept.
var storageFlags = []string{
	"data-dir", "etcd-endpoints", "prefix", "etcd-cacert", "etcd-cert", "etcd-key", "etcd-user", "etcd-password",
	"etcd-password-file", "jute-maxbuffer",
	"members", "secret-file", "name", "listen-peer", "peer-cacert", "peer-cert", "peer-key",
}

func checkBackendCommand() *cobra.Command {
	var storage storageOptions
	var out output
	cmd := &cobra.Command{
		Use:   "check-backend",
		Short: "Check an etcd, a PD or a disk before a server first uses it",
		Long: `Checks whether serve could keep its data here. Give it serve's flags, environment or --config. It
changes nothing. For an external etcd or PD it shows the version, the limits and your permissions.
For an embedded etcd it measures the disk, or asks the server that runs there.

Exit code: 0 serve can use it; 1 the check failed; 2 serve would refuse it, or it has no leader.`,
		Example: `  hquorum check-backend --etcd-endpoints etcd1:2379,etcd2:2379,etcd3:2379
  hquorum check-backend --etcd-endpoints pd1:2379 --prefix /hquorum/
  hquorum check-backend --config /etc/hquorum/hquorum.yaml -o json | jq .usable
  hquorum check-backend --data-dir /var/lib/hquorum`,
		Args:              cobra.NoArgs,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := storage.load(cmd, accessDirect); err != nil {
				return err
			}
			report, err := backend.Check(cmd.Context(), storage.options.Backend(zerolog.Nop()))
			if err != nil {
				return err
			}
			err = out.print(cmd.OutOrStdout(), report, func(row func(...any)) { showBackendReport(report, row) })
			if err == nil && !report.Usable {
				err = exitUnusable
			}
			return err
		},
	}
	storage.register(cmd)
	out.Register(cmd)
	return cmd
}

func showBackendReport(r backend.Report, row func(...any)) {
	row("SUBJECT", "FOUND", "VERDICT", "NOTE")
	for _, f := range r.Findings {
		row(f.Subject, f.Found, f.Verdict, f.Note)
	}
	if len(r.Endpoints) == 0 {
		return
	}
	row("")
	row("ENDPOINT", "VERSION", "ROLE", "DATABASE")
	for _, e := range r.Endpoints {
		if e.Problem != "" {
			row(e.Endpoint, "-", "-", e.Problem)
			continue
		}
		row(e.Endpoint, e.Version, role(e.Leader, e.Learner), humanize.IBytes(uint64(e.Size)))
	}
}
