package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/migrate"
)

// joining holds the flags that join has in addition to those of serve.
type joining struct {
	always      bool // false: only with --join
	zk          Servers
	credentials Credentials
	login       ensembleLogin
	files       string // the data directory of a standalone ZooKeeper
	logs        string
	startOver   bool
}

func joinCommand() *cobra.Command {
	j := &joining{always: true}
	cmd := (&serving{join: j}).command()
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
  hquorum join --zk zk1:2181,zk2:2181,zk3:2181 --data-dir /var/lib/hquorum --admin-listen 127.0.0.1:8081
  hquorum status --admin http://127.0.0.1:8081
  hquorum move --data-dir /var/lib/hquorum --dry-run`
	j.register(cmd.Flags())
	return cmd
}

func (j *joining) register(flags *pflag.FlagSet) {
	flags.Var(&j.zk, "zk", "all servers of the ensemble, host:port,…; default: those of --join or --zoo-cfg")
	j.credentials.Register(flags)
	j.login.register(flags)
	flags.StringVar(&j.files, "zk-data-dir", "", "for a single ZooKeeper: its data directory, on this machine")
	flags.StringVar(&j.logs, "zk-log-dir", "", "for a single ZooKeeper: its dataLogDir, if it has one")
	flags.BoolVar(&j.startOver, "anew", false, "delete the existing copy, and start again")
}

// settle decides which ZooKeeper to copy, stores it in --join, and reports whether there is one. ensemble lists the
// servers of --zoo-cfg.
func (j *joining) settle(flags *pflag.FlagSet, o *config.Options, ensemble []string) (bool, error) {
	servers := o.Join
	switch {
	case j.always && len(j.zk) > 0:
		servers = j.zk
	case j.always && len(servers) == 0:
		servers = ensemble
	}
	if len(servers) == 0 && j.always {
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

// answerTimeout is how long a ZooKeeper may take to answer an ordinary client request.
const answerTimeout = 15 * time.Second

// copy returns the copy of the ZooKeeper that the server starts with.
func (j *joining) copy() (*migrate.Copy, error) {
	if err := j.credentials.Load(input.LookupEnv); err != nil {
		return nil, err
	}
	return migrate.NewCopy(migrate.CopyOptions{
		Client:  j.credentials.ClientOptions(j.zk, answerTimeout),
		Probe:   func(ctx context.Context) error { return j.credentials.probeAll(ctx, j.zk, answerTimeout, "srvr") },
		Dialer:  j.login.dialer,
		Dir:     j.files,
		Logs:    j.logs,
		Replace: j.startOver,
	}), nil
}
