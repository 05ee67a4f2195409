package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/migrate"
	"github.com/hquorum/hquorum/internal/server"
	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file has the commands for going back to ZooKeeper. leave disconnects the clients and writes a ZooKeeper's data
// directory, after a trial run. stay cancels a leave, or gives up the way back.

func leaveCommand() *cobra.Command {
	w := leaveFlags{exportFlags: exportFlags{saveFlags: saveFlags{packing: string(snapshot.Plain)}}}
	cmd := &cobra.Command{
		Use:   "leave DIR",
		Short: "Go back to ZooKeeper while clients run",
		Long: `Goes back to ZooKeeper after hquorum move or hquorum import. All hquorum servers disconnect their
clients and accept no more changes. Then DIR is written: the data directory of a ZooKeeper, with
all znodes and sessions. A trial run comes first: if DIR cannot be written, nothing changes.

Clients wait until a ZooKeeper runs, and then reconnect by themselves. Have everything ready:
  1. Run this command on one machine. DIR is the dataDir of zoo.cfg. Its old files are set aside.
  2. Run the commands that it prints. They copy the data to the other machines, stop hquorum, and
     start the ZooKeepers. To see them again, repeat this command.

To cancel before a ZooKeeper has started, run hquorum stay.

Without a majority, first stop hquorum on all machines, and run hquorum member survive. That ends
all sessions.`,
		Example: `  hquorum leave --data-dir /var/lib/hquorum /var/lib/zookeeper
  hquorum leave --data-dir /var/lib/hquorum --log-dir /log/zookeeper /data/zookeeper`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, stop := server.NotifyWorking(cmd.Context())
			defer stop()
			return w.leave(ctx, cmd, args[0])
		},
	}
	w.register(cmd, requireServer)
	return cmd
}

// leaveFlags holds the flags and the state of leave.
type leaveFlags struct {
	exportFlags
	standingIn bool // this process stands in for the server
}

// leave asks the server that runs in the data directory to leave. If that server is stopped, this process stands in for
// it.
func (l *leaveFlags) leave(ctx context.Context, cmd *cobra.Command, dir string) error {
	route, err := server.FindRoute(ctx, l.options.DataDir)
	switch {
	case errors.Is(err, backend.ErrNotRunning) && l.hasEtcdData() && l.options.Embedded() && !l.standingIn &&
		ctx.Err() == nil:
		return l.leaveStopped(ctx, cmd, dir)
	case err != nil:
		return fmt.Errorf("nothing has changed: %w", err)
	case route != nil && route.Refusal != "":
		return errors.New(route.Refusal)
	}
	target, err := persistence.Inspect(dir, l.logs)
	if err := cmp.Or(err, route.Served()); err != nil {
		return err
	}
	if err := l.trialRun(ctx, cmd, target, route); err != nil {
		return err
	}
	if route == nil { // the server was still starting
		route, _ = server.FindRoute(ctx, l.options.DataDir) // without a route, the plan has placeholders
		route = cmp.Or(route, &server.Route{})
	}
	plan := migrate.PlanRollback(target, route.Servers, route.Members)
	warn := func() {
		for _, text := range plan.Warnings() {
			cmd.PrintErrln("hquorum: warning:", text)
		}
	}
	warn()
	done, err := l.disconnectAndExport(ctx, cmd, target)
	if err != nil {
		return err
	}
	done.Steps = plan.Steps(znode.Zxid(done.Zxid))
	err = l.out.print(cmd.OutOrStdout(), done, done.show)
	cmd.PrintErrf("hquorum: now run these commands as root on this machine:\n\n%s\n\n", strings.Join(done.Steps, "\n"))
	warn()
	return err
}

func (l *leaveFlags) leaveStopped(ctx context.Context, cmd *cobra.Command, dir string) error {
	l.dropMembers()
	end, err := server.StandIn(ctx, l.options)
	if errors.Is(err, backend.ErrCluster) {
		err = errors.New("a stopped member may lack the quorum's latest data")
	}
	if err != nil {
		return fmt.Errorf("nothing has changed: no server answers in %s, and %w. Start a majority of the members. If "+
			"you cannot, stop them all, run `hquorum member survive --data-dir %s`, and repeat this command",
			l.options.DataDir, err, textfmt.ShellQuote(l.options.DataDir))
	}
	l.standingIn = true
	return errors.Join(l.leave(ctx, cmd, dir), end())
}

// trialRun checks that the directory can be written.
func (l *leaveFlags) trialRun(
	ctx context.Context, cmd *cobra.Command, to persistence.Target, route *server.Route,
) error {
	tried, err := l.run(ctx, cmd, to.Dir, persistence.Try)
	switch {
	case err != nil && (route == nil || route.Left || l.standingIn):
		return fmt.Errorf("nothing has changed: %w", err)
	case err != nil:
		return fmt.Errorf("nothing has changed, and clients are served as before: %w", err)
	case tried.Ending > 0:
		cmd.PrintErrf("hquorum: warning: %d of %d sessions will expire: a ZooKeeper does not accept their passwords\n",
			tried.Ending, tried.Sessions)
	}
	return nil
}

// disconnectAndExport disconnects the clients, and writes the directory. If writing fails, it cancels the leave, unless
// an earlier command had begun it.
func (l *leaveFlags) disconnectAndExport(
	ctx context.Context, cmd *cobra.Command, to persistence.Target,
) (exportResult, error) {
	dir, uncancellable := l.options.DataDir, context.WithoutCancel(ctx)
	alreadyLeft, err := server.Leave(uncancellable, dir, to.Member)
	if err != nil {
		return exportResult{}, fmt.Errorf("%w; hquorum status says who serves now", err)
	}
	cmd.PrintErrln("hquorum: clients are disconnected; to cancel, run hquorum stay")
	done, err := l.run(ctx, cmd, to.Dir, persistence.Write)
	if err == nil {
		route, _ := server.FindRoute(uncancellable, dir) // the files are complete, even if the server has stopped
		if route != nil && route.Refusal == "" && (!route.Left || route.Zxid != znode.Zxid(done.Zxid)) {
			return done, errors.New("somebody has run hquorum stay meanwhile: do not start the ZooKeepers")
		}
	}
	if err == nil || alreadyLeft { // after an earlier leave, a ZooKeeper may have started
		return done, err
	}
	switch _, failed := server.Stay(uncancellable, dir); {
	case errors.Is(failed, backend.ErrNotRunning):
		return done, errors.New("the server has stopped, and clients stay disconnected: " +
			"start it, and repeat this command or run hquorum stay")
	case failed != nil:
		return done, fmt.Errorf("%w; clients stay disconnected until you run hquorum stay: %w", err, failed)
	case l.standingIn:
		return done, fmt.Errorf("hquorum is still the quorum: %w", err)
	}
	return done, fmt.Errorf("clients are served again: %w", err)
}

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
			response, err := stay(ctx, dir)
			if err == nil {
				cmd.PrintErrln("hquorum:", response)
			}
			return err
		},
	}
	flags := cmd.Flags()
	registerDataDir(flags)
	flags.BoolVar(&forGood, "for-good", false, "give up the way back to ZooKeeper")
	return cmd
}
