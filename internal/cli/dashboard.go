package cli

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rs/zerolog"
	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/server"
	"github.com/hquorum/hquorum/internal/web"
)

func dashboardCommand() *cobra.Command {
	var servers Servers
	var parent string
	key := clusterKey{&servers, &parent}
	var parents, hosts, networks, silenced []string
	var address string
	var protected bool
	var credentials Credentials
	var hbase HBaseCredentials
	var files Files
	cmd := &cobra.Command{
		Use:   "dashboard",
		Short: "Serve the dashboard and the HTTP API for a ZooKeeper",
		Long: `Serves the dashboard and the HTTP API for a ZooKeeper, which it only reads. An hquorum server has
its own (--admin-listen), which knows more. If the quorum is down, it shows the last state. To
stop it, press Ctrl-C or send SIGTERM. /metrics has the verdict and the doctor's findings.

It has no login, so it hides what ACLs protect, even if it logs in to the quorum itself. Behind a
proxy with a login, add --admin-show-protected.`,
		Example: `  hquorum dashboard --zk zk1:2181,zk2:2181,zk3:2181
  hquorum dashboard --zk zk1:2181 --listen 127.0.0.1:9090 --znode-parent /prod/hbase
  hquorum dashboard --zk zk1:2281 --zk-cacert ca.pem --zk-cert me.pem --zk-key me.key
  hquorum dashboard --zk-data /var/lib/zookeeper --at 03:12   # as it was then`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			log, flush := startLog(cmd, config.Options{LogLevel: "info"})
			defer flush()
			textfmt.AdviseDashboard(true)
			defer textfmt.AdviseDashboard(false)
			if err := files.Check(len(servers) > 0); err != nil {
				return err
			}
			if err := doctor.CheckSilence(silenced); err != nil {
				return fmt.Errorf("--silence %w", err)
			}
			if cmd.Flags().Changed("at") && !files.Given() {
				return errors.New("--at needs --zk-data DIR, the data directory of a ZooKeeper")
			}
			if files.Given() {
				o, err := files.Options(parents, time.Now(), log.Level(zerolog.DebugLevel))
				if err != nil {
					return err
				}
				l, err := files.Watch(o, silenced, log)
				if err != nil {
					return err
				}
				return serveDashboard(cmd.Context(), address, hosts, web.Options{
					Monitor: l, Past: o, ShowProtected: protected, Log: log,
				})
			}
			if err := key.Or(input.LookupEnv); err != nil {
				return err
			}
			if parent != "" {
				parents = append(parents, parent)
			}
			if err := credentials.Load(input.LookupEnv); err != nil {
				return err
			}
			if err := hbase.Load(input.LookupEnv); err != nil {
				return err
			}
			checks, err := dashboardChecks(&hbase, networks)
			if err != nil {
				return err
			}
			credentials.Warn(cmd.ErrOrStderr())
			source, err := zkSource(servers, parents, &credentials)
			if err != nil {
				return err
			}
			return serveDashboard(cmd.Context(), address, hosts, web.Options{
				Monitor: monitor.New(monitor.Options{
					Quorum: source, Parents: parents, Silence: silenced, Instance: web.Instance(address), Log: log,
				}),
				ShowProtected: protected,

				HBase:  hbase.Options(log),
				Named:  parents,
				Checks: checks,
				NoPast: "a running ZooKeeper does not show its past; " +
					"hquorum dashboard --zk-data DIR reads it from its data directory",
				Log: log.With().Strs("quorum", servers).Logger(),
			})
		},
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	key.Register(flags)
	credentials.Register(flags)
	hbase.Register(flags)
	flags.StringSliceVar(&networks, "hbase-networks", nil, "networks such as 10.2.0.0/16 in which HBase's servers may be "+
		"called although ZooKeeper does not show that they connect from there")
	flags.StringSliceVar(&silenced, "silence", nil, doctor.SilenceUsage)
	files.Register(flags, "at")
	flags.StringVar(&address, "listen", "127.0.0.1:8080", "address to serve on")
	flags.StringSliceVar(&hosts, "admin-hosts", nil, "host names that it accepts, besides localhost and IP addresses; *: any; empty: any, unless it listens on loopback")
	flags.BoolVar(&protected, "admin-show-protected", false,
		"also show what ACLs protect, as far as it may read that; only behind a proxy with a login")
	flags.StringSliceVar(&parents, "znode-parent", nil, "parent znodes of the HBase clusters, such as /hbase,/hbase-secure; empty: find them")
	return cmd
}

// serveDashboard serves the dashboard at address until a signal arrives.
func serveDashboard(ctx context.Context, address string, hosts []string, o web.Options) error {
	ctx, stop := server.NotifyServing(ctx)
	defer stop()
	l, err := server.Listen("--listen", address)
	if err != nil {
		return err
	}
	return web.Serve(ctx, l, server.AdminHosts(hosts, address, l), o)
}
