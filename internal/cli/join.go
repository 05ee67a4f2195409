package cli

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/certs"
	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/migrate"
	"github.com/hquorum/hquorum/internal/server"
	"github.com/hquorum/hquorum/internal/zkclient/ensemble"
	"github.com/hquorum/hquorum/kerberos"
)

// This file has the commands that migrate from a running ZooKeeper. join runs a server that copies and follows the
// ensemble, and move asks that server to take over.

// joinFlags holds the flags that join has in addition to those of serve.
type joinFlags struct {
	required    bool // true for join; serve copies a ZooKeeper only with --join
	zk          Servers
	credentials Credentials
	login       ensembleLogin
	dataDir     string // the data directory of a standalone ZooKeeper
	logDir      string
	startOver   bool
}

func joinCommand() *cobra.Command {
	j := &joinFlags{required: true}
	cmd := (&serveFlags{join: j}).command()
	cmd.Use, cmd.Short = "join", "Copy a running ZooKeeper ensemble, and follow it"
	cmd.Long = `Joins a ZooKeeper ensemble (3.4 to 3.9) as an observer, copies its tree, and follows every change.
The ensemble and its clients notice nothing, and you can stop this command at any time. The
dashboard and all commands work on the copy (--admin), so you can also try hquorum next to a
ZooKeeper that you keep.

hquorum move replaces the ensemble with the copy. Only then does this server use --listen; until
then the ZooKeeper on this machine can have that port. All other options are those of hquorum
serve. After the move, run hquorum serve with the same options instead.

To move with all machines of the ensemble, give each its --zoo-cfg and the same --secret-file: the
members are then those of the server.N lines. --print-config writes a file for all of them, with
which hquorum serve, and so the packaged service, does what this command does.

The whole tree is copied again if this command was away for longer than the ensemble keeps its
changes, or if the quorum has gone back to the ZooKeeper (hquorum leave).`
	cmd.Example = `  hquorum join --zoo-cfg /etc/zookeeper/conf/zoo.cfg --secret-file /etc/hquorum/secret \
    --data-dir /var/lib/hquorum --print-config > /etc/hquorum/hquorum.yaml
  hquorum join --zk zk1:2181,zk2:2181,zk3:2181 --data-dir /var/lib/hquorum --admin-listen :8081
  hquorum status --admin http://127.0.0.1:8081
  hquorum move --data-dir /var/lib/hquorum --dry-run`
	j.register(cmd.Flags())
	return cmd
}

func (j *joinFlags) register(flags *pflag.FlagSet) {
	flags.Var(&j.zk, "zk", "all servers of the ensemble, host:port,…; default: those of --join or --zoo-cfg")
	j.credentials.Register(flags)
	j.login.register(flags)
	flags.StringVar(&j.dataDir, "zk-data-dir", "", "for a single ZooKeeper: its data directory, on this machine")
	flags.StringVar(&j.logDir, "zk-log-dir", "", "for a single ZooKeeper: its dataLogDir, if it has one")
	flags.BoolVar(&j.startOver, "anew", false, "delete the existing copy, and start again")
}

// resolveServers decides which ZooKeeper to copy, stores it in --join, and reports whether there is one. ensemble lists
// the servers of --zoo-cfg.
func (j *joinFlags) resolveServers(flags *pflag.FlagSet, o *config.Options, ensemble []string) (bool, error) {
	servers := o.Join
	switch {
	case j.required && len(j.zk) > 0:
		servers = j.zk
	case j.required && len(servers) == 0:
		servers = ensemble
	}
	if len(servers) == 0 && j.required {
		return false, errors.New("name the ZooKeeper with --zk, such as --zk zk1:2181,zk2:2181,zk3:2181, " +
			"or give a --zoo-cfg with server.N lines; a single ZooKeeper needs --zk and --zk-data-dir")
	}
	if len(servers) == 0 {
		return false, nil
	}
	j.zk = nil
	if err := j.zk.Set(strings.Join(servers, ",")); err != nil {
		return false, fmt.Errorf("--join: %w", err)
	}
	o.Join, flags.Lookup("join").Changed = j.zk, true
	return true, nil
}

// zkCallTimeout is how long a ZooKeeper may take to answer an ordinary client request.
const zkCallTimeout = 15 * time.Second

// newCopy returns the migrate.Copy that follows the ZooKeeper for the server.
func (j *joinFlags) newCopy() (*migrate.Copy, error) {
	if err := j.credentials.Load(input.LookupEnv); err != nil {
		return nil, err
	}
	return migrate.NewCopy(migrate.CopyOptions{
		Client:  j.credentials.ClientOptions(j.zk, zkCallTimeout),
		Probe:   func(ctx context.Context) error { return j.credentials.probeAll(ctx, j.zk, zkCallTimeout, "srvr") },
		Dialer:  j.login.dialer,
		Dir:     j.dataDir,
		Logs:    j.logDir,
		Replace: j.startOver,
	}), nil
}

// ensembleLogin holds the TLS and SASL settings with which the servers of a ZooKeeper ensemble connect to each other.
type ensembleLogin struct {
	tlsFiles certs.Client
	jaas     string
	section  string
}

func (m *ensembleLogin) register(flags *pflag.FlagSet) {
	flags.StringVar(&m.tlsFiles.CA, "quorum-cacert", "",
		"CA certificates of the ensemble's servers, if they use TLS among themselves (sslQuorum)")
	flags.StringVar(&m.tlsFiles.Cert, "quorum-cert", "", "client certificate for them")
	flags.StringVar(&m.tlsFiles.Key, "quorum-key", "", "key of --quorum-cert")
	flags.StringVar(&m.jaas, "quorum-jaas", "",
		"JAAS file with which the ensemble's servers log in to each other (quorum.auth.enableSasl)")
	flags.StringVar(&m.section, "quorum-jaas-section", "QuorumLearner",
		"section of --quorum-jaas (quorum.auth.learner.saslLoginContext)")
}

func (m *ensembleLogin) dialer() (ensemble.Dialer, error) {
	var dialer ensemble.Dialer = &net.Dialer{}
	if m.tlsFiles != (certs.Client{}) {
		tlsConfig, err := m.tlsFiles.Config()
		if err != nil {
			return nil, fmt.Errorf("--quorum-cacert, --quorum-cert, --quorum-key: %w", err)
		}
		dialer = &tls.Dialer{Config: tlsConfig}
	}
	if m.jaas == "" {
		return dialer, nil
	}
	who, err := config.ReadLogin(m.jaas, m.section)
	if err != nil {
		return nil, fmt.Errorf("--quorum-jaas: %w", err)
	}
	if who.Keytab == "" {
		return ensemble.LoginDialer{Dialer: dialer, Begin: who.BeginMember}, nil
	}
	tickets, err := kerberos.Open(kerberos.Options{Keytab: who.Keytab, Principal: who.Principal})
	if err != nil {
		return nil, fmt.Errorf("--quorum-jaas: %w", err)
	}
	// The principals of all servers have the same service name, and differ only in the host.
	service, _, _ := strings.Cut(who.Principal, "/")
	return ensemble.LoginDialer{Dialer: dialer, Begin: tickets.For(service)}, nil
}

func moveCommand() *cobra.Command {
	var o migrate.CutoverOptions
	var out output
	cmd := &cobra.Command{
		Use:   "move",
		Short: "Replace the ZooKeeper ensemble with the copy of hquorum join",
		Long: `Replaces a ZooKeeper ensemble with the copy that hquorum join keeps. It first checks everything,
tells you which ZooKeeper servers to stop, and waits until they have stopped. Then hquorum takes
over with all sessions, and lists the clients that are back.

hquorum takes over only if a majority of the servers has stopped and the copy has every change
that they acknowledged. If it cannot be sure, it tells you what it needs.

--dry-run only checks. You do not have to stop any ZooKeeper for it.

Exit code: 0 hquorum has taken over (with --dry-run: it could); 1 it has not, or you interrupted
the command: the message says which; 2 it has taken over, but has refused the logins of clients.`,
		Example: `  hquorum move --data-dir /var/lib/hquorum --dry-run
  hquorum move --data-dir /var/lib/hquorum
  hquorum move --data-dir /var/lib/hquorum --stopped zk3
  hquorum move --data-dir /var/lib/hquorum --logs /var/lib/zookeeper,/mnt/zk2/zookeeper`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, stop := server.NotifyWorking(cmd.Context())
			defer stop()
			dir, err := dataDir(cmd)
			if err != nil {
				return err
			}
			var outcome error
			err = migrate.RequestMove(ctx, dir, o, func(e *migrate.Event) error {
				if e.State == migrate.EventProblem { // before the takeover, RequestMove also returns an error
					outcome = Warnings
				}
				return out.print(cmd.OutOrStdout(), e, func(row func(...any)) {
					row(e.State, e.Text)
					for _, more := range []string{e.Remedy, e.Command} {
						if more != "" {
							row("", more)
						}
					}
				})
			})
			return cmp.Or(err, outcome)
		},
	}
	flags := cmd.Flags()
	registerDataDir(flags)
	flags.BoolVar(&o.DryRun, "dry-run", false, "only check, and change nothing")
	flags.StringSliceVar(&o.Logs, "logs", nil, "data directories of ZooKeepers, each followed by its dataLogDir if "+
		"it has one; needed from a majority if you cannot stop the leader last")
	flags.StringSliceVar(&o.Stopped, "stopped", nil,
		"ZooKeepers, by name or server.N, that you know have stopped but that cannot show it: machine off, pod deleted")
	out.Register(cmd)
	return cmd
}
