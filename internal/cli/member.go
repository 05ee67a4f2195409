package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/member/peers"
	"github.com/hquorum/hquorum/internal/server"
)

// This file has the commands that administer the members of a quorum with embedded etcd: member with its subcommands,
// and secret, which creates the secret that they share.

func memberCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "member",
		Short: "List and remove the members of a quorum",
		Long: `Lists and removes the members of a quorum with embedded etcd. Run it on a machine where a member
runs, as a user who can open its data directory. For your own etcd (--etcd-endpoints), use etcdctl.

Servers join and replace themselves. To add one, put it into --members on all members, and start it.`,
		Example: `  hquorum member list
  hquorum member remove zk3`,
	}
	for _, c := range []*cobra.Command{
		serverRequestCommand("list", "List the members", "", `  hquorum member list
  hquorum member list -o json | jq -r '.members[] | select(.leader) | .name'`,
			cobra.NoArgs, func(ctx context.Context, m *backend.Manager, _ []string) (any, lines, error) {
				c, err := m.Cluster(ctx)
				return c, func(row func(...any)) { showMembers(c.Members, row) }, err
			}),
		serverRequestCommand("status", "Check this server and its quorum",
			`Shows the server on this machine and its quorum.

Exit code: 0 all is well; 1 there is no leader, the database is at its quota, or the check failed.`,
			`  hquorum member status
  hquorum member status -o json | jq .database`,
			cobra.NoArgs, func(ctx context.Context, m *backend.Manager, _ []string) (any, lines, error) {
				c, err := m.Cluster(ctx)
				if err == nil {
					err = quorumHealth(c)
				}
				return c, func(row func(...any)) { showMemberCluster(c, row) }, err
			}),
		serverRequestCommand("remove MEMBER", "Remove a member for good",
			`Removes a member, by name or id, for good. If it runs, it stops by itself and says why. Its data
directory cannot be used again.`, `  hquorum member remove n3`,
			cobra.ExactArgs(1), func(ctx context.Context, m *backend.Manager, args []string) (any, lines, error) {
				info, err := m.Remove(ctx, args[0])
				return info, func(row func(...any)) { row(fmt.Sprintf("%s (%s) was removed.", args[0], info.ID)) }, err
			}),
		memberSurviveCommand(),
	} {
		do := c.RunE
		c.RunE = func(cmd *cobra.Command, args []string) error { return explainEmbeddedOnly(do(cmd, args)) }
		cmd.AddCommand(c)
	}
	cmd.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return explainEmbeddedOnly(hintFlag(cmd, err)) })
	return cmd
}

// explainEmbeddedOnly adds a hint to the errors that users of an external etcd get from the member commands.
func explainEmbeddedOnly(err error) error {
	var unknown *pflag.NotExistError
	if errors.Is(err, backend.ErrNotRunning) || errors.Is(err, backend.ErrDir) ||
		errors.As(err, &unknown) && strings.HasPrefix(unknown.GetSpecifiedName(), "etcd-") {
		return fmt.Errorf("%w (this command is for embedded etcds; for your own etcd, use etcdctl)", err)
	}
	return err
}

// unhealthyError is an error that does not prevent output: the command prints its result, and then fails.
type unhealthyError string

// Error implements error.
func (a unhealthyError) Error() string { return string(a) }

// serverRequestCommand returns a command that sends a request to the server of a data directory, and prints the
// response.
func serverRequestCommand(
	use, short, long, example string, args cobra.PositionalArgs,
	ask func(context.Context, *backend.Manager, []string) (any, lines, error),
) *cobra.Command {
	var out output
	cmd := &cobra.Command{
		Use: use, Short: short, Long: long, Example: example, Args: args, ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			dir, err := dataDir(cmd)
			if err != nil {
				return err
			}
			found, show, err := ask(cmd.Context(), backend.Manage(dir), args)
			if err != nil && !errors.As(err, new(unhealthyError)) {
				return err
			}
			return errors.Join(out.print(cmd.OutOrStdout(), found, show), err)
		},
	}
	registerDataDir(cmd.Flags())
	out.Register(cmd)
	return cmd
}

func showMembers(members []backend.MemberInfo, row func(...any)) {
	row("NAME", "ID", "PEER URL", "ROLE", "ANSWERS", "ETCD")
	for _, i := range members {
		answers := "yes"
		switch {
		case i.Self:
			answers = "yes, this one"
		case !i.Answers:
			answers = strings.TrimSuffix("no: "+i.Problem, ": ")
		}
		row(cmp.Or(i.Name, "(not started)"), i.ID, strings.Join(i.PeerURLs, ","), role(i.Leader, i.Learner), answers,
			i.Version)
	}
}

func role(leader, learner bool) string {
	switch {
	case leader:
		return "leader"
	case learner:
		return "learner"
	}
	return "follower"
}

func showMemberCluster(c backend.Cluster, row func(...any)) {
	voters, answering, leader := 0, 0, "none"
	for _, i := range c.Members {
		if i.Learner {
			continue
		}
		voters++
		if i.Answers {
			answering++
		}
		if i.Leader {
			leader = strings.TrimSpace(i.Name + " " + i.ID)
		}
	}
	row("cluster", c.ID)
	row("voters", fmt.Sprintf("%d of %d answer, %d needed", answering, voters, voters/2+1))
	row("leader", leader)
	row("revision", c.Revision)
	row("raft", fmt.Sprintf("term %d, index %d", c.Term, c.Applied))
	row("database", fmt.Sprintf("%s in use, %s on disk, quota %s", humanize.IBytes(uint64(c.Database.InUse)),
		humanize.IBytes(uint64(c.Database.Size)), humanize.IBytes(uint64(c.Database.Quota))))
	if c.Trouble != "" {
		row("trouble", c.Trouble)
	}
}

// quorumHealth returns an unhealthyError if the quorum reports a failure or has no leader.
func quorumHealth(c backend.Cluster) error {
	if c.Trouble != "" {
		return unhealthyError(c.Trouble)
	}
	if slices.ContainsFunc(c.Members, func(i backend.MemberInfo) bool { return i.Leader }) {
		return nil
	}
	return unhealthyError("the quorum has no leader: most of its members are down or unreachable")
}

func memberSurviveCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "survive",
		Short: "Continue with the last member when most are lost for good",
		Long: `Turns the last member into a quorum of its own, when the disks of most members are lost for good.
Writes that the others had acknowledged without it are gone. So all sessions end at its first start,
as after a restore, and HBase must be restarted. The doctor then reports writes-lost (Q10).

  1. Stop every member that still runs, this one too. If this one finds the others serving, it gives
     up, and joins them again. If they hang, it waits until you have stopped them. If it cannot
     reach them, it wins, and their later writes are lost.
  2. Keep a copy of the directory, and run this command.
  3. Start the server as usual. Then move the others' data directories aside, and start them.`,
		Example: `  hquorum member survive --data-dir /var/lib/hquorum`,
		Args:    cobra.NoArgs, ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, _ []string) error {
			dir, err := dataDir(cmd)
			if err != nil {
				return err
			}
			if err := server.Survive(cmd.Context(), dir); err != nil {
				return err
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s is a quorum of one. Start it as usual, which ends all "+
				"sessions. Then start the others with empty data directories, and restart HBase.\n", dir)
			return err
		},
	}
	registerDataDir(cmd.Flags())
	return cmd
}

func secretCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "secret [FILE]",
		Short: "Make the secret that the members of a quorum share",
		Long: `Makes a random secret for --secret-file, and writes it to a new FILE or to standard output. Make it
once, and copy it to all members. They derive their TLS from it, and anyone who has it can join the
quorum and read everything.

Only the owner can read FILE. If you run this as root and there is a user hquorum, that is the owner.
Members ignore comments in the file: lines that begin with "# ".`,
		Example: `  hquorum secret /etc/hquorum/secret
  hquorum secret | kubectl create secret generic hquorum --from-file=secret=/dev/stdin`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				_, err := cmd.OutOrStdout().Write(peers.NewSecret())
				return err
			}
			return writeSecret(args[0])
		},
	}
}

func writeSecret(path string) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s exists, and members may use it: to change the secret, append the same new one to it "+
			"on all members, restart them one at a time, then keep only the new one, and restart them again", path)
	}
	if err != nil {
		return err
	}
	_, err = file.Write(peers.NewSecret())
	if err = errors.Join(err, chownToService(file.Chown), file.Sync(), file.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}
