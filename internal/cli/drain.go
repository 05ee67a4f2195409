package cli

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/liveness"
	"github.com/hquorum/hquorum/quorum"
)

func drainCommand(e environment) *cobra.Command {
	cmd := &cobra.Command{
		Use: "drain", Short: "Manage the region servers that get no new regions",
		Long: `The master assigns no new regions to these servers. Regions that they already have stay there:
move them, for example with region_mover. The master removes a server from the list when it dies.
The list is the znodes below draining.`,
		Example: `  hquorum rs drain list
  hquorum rs drain add rs2.example,16020,1772359200004`,
		Args: cobra.NoArgs,
	}
	list := &cobra.Command{
		Use: "list [flags]", Short: "List the draining region servers",
		Long: "Lists the draining region servers, including those that are gone.",
		Example: `  hquorum rs drain list
  hquorum rs drain list -o json | jq -r '.rows[]'`,
	}
	cmd.AddCommand(
		e.sessionCommand(list, &options{}, func(ctx context.Context, j *job, _ []string) error {
			return withDrainList(ctx, j, liveness.Draining.List, func(p *page, d *drainResult) {
				t := newTable("SERVER")
				for _, s := range d.Rows {
					t.row(s)
				}
				p.printOr(t, "none")
			})
		}),
		changeDrainList(e, &cobra.Command{
			Use: "add SERVER... [flags]", Short: "Put region servers on the list",
			Long: "Puts region servers on the list. Servers that are not running are refused, because the master would ignore them.",
			Example: `  hquorum rs drain add rs2.example,16020,1772359200004
  hquorum rs drain add $(hquorum rs -o json | jq -r '.rows[].name' | grep ^rs2)`,
		}, "is on the list", liveness.Draining.Add),
		changeDrainList(e, &cobra.Command{
			Use: "remove SERVER... [flags]", Short: "Take region servers off the list",
			Long: "Takes region servers off the list. It is no error if they are off already, or gone.",
			Example: `  hquorum rs drain remove rs2.example,16020,1772359200004
  hquorum rs drain remove $(hquorum rs drain list -o json | jq -r '.rows[]')`,
		}, "is off the list", liveness.Draining.Remove),
	)
	return cmd
}

// changeDrainList sets up a command that applies change to each server in its arguments, until one fails.
func changeDrainList(
	e environment, cmd *cobra.Command, outcome string,
	change func(liveness.Draining, context.Context, payload.ServerName) error,
) *cobra.Command {
	o := &options{}
	cmd.ValidArgsFunction = e.completeServers(o)
	cmd.Args = func(_ *cobra.Command, args []string) error {
		if len(args) == 0 {
			return errors.New("name at least one region server as host,port,startcode; hquorum rs shows the names")
		}
		return nil
	}
	return e.sessionCommand(cmd, o, func(ctx context.Context, j *job, args []string) error {
		var servers []payload.ServerName
		for _, a := range args {
			s, err := payload.ParseServerName(a)
			if err != nil {
				return fmt.Errorf("%w: hquorum rs shows the names", err)
			}
			servers = append(servers, s)
		}
		return withDrainList(ctx, j, func(d liveness.Draining, ctx context.Context) ([]payload.ServerName, error) {
			for _, s := range servers {
				if err := change(d, ctx, s); errors.Is(err, liveness.ErrNotRegistered) {
					return nil, fmt.Errorf("no region server %s is running below %s", s, j.cluster)
				} else if err != nil {
					return nil, err
				}
			}
			return servers, nil
		}, func(p *page, d *drainResult) {
			for _, s := range d.Rows {
				p.line("%s %s", s, outcome)
			}
		})
	})
}

// drainResult is the output of the drain commands: the list, or the servers that were added or removed.
type drainResult struct {
	Time time.Time            `json:"time"`
	Rows []payload.ServerName `json:"rows"`
}

// withDrainList calls do with the list of draining servers, and prints the servers that it returns.
func withDrainList(
	ctx context.Context, j *job, do func(liveness.Draining, context.Context) ([]payload.ServerName, error),
	show func(*page, *drainResult),
) error {
	return j.inSession(ctx, func(ctx context.Context, c *quorum.Session) error {
		// Sync, so that the list is at least as new as the start of the command.
		if err := c.Sync(ctx, j.cluster); err != nil {
			return err
		}
		servers, err := do(liveness.Draining{Client: c, Parent: j.cluster}, ctx)
		if err != nil {
			return j.explainDenied("the list of draining servers", err)
		}
		return printResult(j, &drainResult{j.env.now(), servers}, show)
	})
}
