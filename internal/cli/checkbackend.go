package cli

import (
	"github.com/dustin/go-humanize"
	"github.com/rs/zerolog"
	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/internal/backend"
)

// unusable is the exit code for a backend on which serve would not start.
const unusable ExitCode = 2

// storageFlags are the options of serve that say where the data is kept.
var storageFlags = []string{
	"data-dir", "etcd-endpoints", "prefix", "etcd-cacert", "etcd-cert", "etcd-key", "etcd-user", "etcd-password", "etcd-password-file", "jute-maxbuffer",
	"members", "secret-file", "name", "listen-peer", "peer-cacert", "peer-cert", "peer-key",
}

func checkBackendCommand() *cobra.Command {
	var storage storageOptions
	var out output
	cmd := &cobra.Command{
		Use:   "check-backend",
		Short: "Check whether serve would start on this etcd, PD or disk",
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
			if err := storage.load(cmd, directly); err != nil {
				return err
			}
			report, err := backend.Check(cmd.Context(), storage.options.Backend(zerolog.Nop()))
			if err != nil {
				return err
			}
			err = out.print(cmd.OutOrStdout(), report, func(row func(...any)) { showReport(report, row) })
			if err == nil && !report.Usable {
				err = unusable
			}
			return err
		},
	}
	storage.register(cmd)
	out.Register(cmd)
	return cmd
}

func showReport(r backend.Report, row func(...any)) {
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
