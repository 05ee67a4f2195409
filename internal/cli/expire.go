package cli

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/server"
)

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
	return memberTask("expire HOST", short, long, example, cobra.ExactArgs(1), expire)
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
