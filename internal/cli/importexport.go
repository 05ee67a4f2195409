package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/internal/server"
	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	shimstore "github.com/hquorum/hquorum/shim/store"
)

// This file has the commands import and export, which convert between a ZooKeeper's data directory and hquorum's
// storage. leave uses the code of export.

func importCommand() *cobra.Command {
	var r restoreFlags
	var o persistence.Options
	var incomplete bool
	cmd := &cobra.Command{
		Use:   "import DIR",
		Short: "Import the data directory of a stopped ZooKeeper",
		Long: `Creates a quorum from the data directory of a stopped ZooKeeper (3.4 to 3.9), in a new data
directory or below an empty prefix of an etcd or PD. DIR can also be a copy of the files, or a
single snapshot. DIR is not changed.

Everything is imported: znodes with their versions, times and ACLs, sequence numbers, and sessions
with their ephemeral znodes. Start hquorum on the ZooKeeper's addresses before the sessions time
out, and clients continue. From an ensemble, import the member that stopped last.

The snapshot and every transaction are checked. If something is damaged or missing, nothing is
imported, unless you add --incomplete. Files copied from a running ZooKeeper are fine: they are
like those of a server that lost power.`,
		Example: `  hquorum import /var/lib/zookeeper --data-dir /var/lib/hquorum
  hquorum import /data/zk --log-dir /log/zk --etcd-endpoints etcd1:2379 --prefix /hquorum/
  hquorum import /var/lib/zookeeper --data-dir /tmp/try --dry-run`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if err := r.load(cmd); err != nil {
				return err
			}
			if err := r.options.CheckDir(); err != nil {
				return err
			}
			ctx, stop := server.NotifyWorking(cmd.Context())
			defer stop()
			o.Log = Log(cmd.ErrOrStderr())
			if incomplete {
				o.Missing = func(err error) { cmd.PrintErrln("hquorum: warning: this is incomplete:", err) }
			}
			t, err := persistence.Read(args[0], o)
			switch {
			case errors.Is(err, persistence.ErrNoLogs):
				return fmt.Errorf("%w: name the ZooKeeper's dataLogDir (zoo.cfg) with --log-dir, "+
					"or this directory if there is no other", err)
			case errors.Is(err, datatree.ErrDamaged) && !incomplete:
				return fmt.Errorf("%w; import another member's data, or the rest of this with --incomplete", err)
			case err != nil:
				return err
			}
			if closed := t.OtherHashes(); len(closed) > 0 {
				cmd.PrintErrf("hquorum: warning: only the super user can access %d znodes, such as %s: "+
					"the passwords in their ACLs are not SHA-1 hashes (digestAlg)\n", len(closed), closed[0])
			}
			return r.restore(ctx, cmd, func(st shimstore.Store) (snapshot.Report, error) {
				return snapshot.RestoreTree(ctx, st, t, r.o)
			})
		},
	}
	cmd.Flags().StringVar(&o.Logs, "log-dir", "", "the ZooKeeper's dataLogDir, if it has one")
	cmd.Flags().BoolVar(&incomplete, "incomplete", false,
		"if files are missing or damaged, import the rest, and show what is lost")
	r.register(cmd)
	return cmd
}

// exportResult is the output of export and leave.
type exportResult struct {
	Dir        string       `json:"dir"`
	Znodes     int          `json:"znodes"`
	Sessions   int          `json:"sessions"`
	Ending     int          `json:"endingSessions"`
	Persistent int          `json:"madePersistent"`
	Zxid       snapshot.Hex `json:"zxid"`
	// Steps are the shell commands that finish a leave.
	Steps []string `json:"steps,omitempty"`
}

func exportCommand() *cobra.Command {
	w := exportFlags{saveFlags: saveFlags{packing: string(snapshot.Plain)}}
	cmd := &cobra.Command{
		Use:   "export DIR",
		Short: "Export the data as a ZooKeeper's data directory",
		Long: `Writes the quorum's data as the data directory of a ZooKeeper (3.4 to 3.9). DIR can be empty, or
the data directory of a stopped ZooKeeper, whose files then move to version-2.before-ZXID. Give all
members of an ensemble the same files.

The data comes from the server that runs on --data-dir, from the directory itself if none runs, or
from --etcd-endpoints. Changes made meanwhile may be missing: stop the writers first.

Sessions and their ephemeral znodes continue on the ZooKeeper. There are two exceptions: a quorum
that never came from a ZooKeeper, and sessions that began after the way back was given up
(hquorum stay --for-good). Those sessions expire.

To go back to ZooKeeper, run hquorum leave instead: after an export, hquorum is still the quorum.`,
		Example: `  hquorum export --data-dir /var/lib/hquorum /var/lib/zookeeper
  hquorum export --etcd-endpoints etcd1:2379 --prefix /hquorum/ /var/lib/zookeeper`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, stop := server.NotifyWorking(cmd.Context())
			defer stop()
			done, err := w.run(ctx, cmd, args[0], persistence.Write)
			if err != nil {
				return err
			}
			if _, err := os.Stat(filepath.Join(args[0], "myid")); err == nil {
				cmd.PrintErrln("hquorum: warning: hquorum is still the quorum, and serves whenever it runs. " +
					"To go back to ZooKeeper, run hquorum leave, which also works on a stopped server")
			}
			return w.out.print(cmd.OutOrStdout(), done, done.show)
		},
	}
	w.register(cmd, preferServer)
	return cmd
}

// exportFlags holds the flags of export and leave, which write a ZooKeeper's data directory.
type exportFlags struct {
	saveFlags
	logs  string
	types bool
}

func (w *exportFlags) register(cmd *cobra.Command, how accessMode) {
	flags := cmd.Flags()
	flags.StringVar(&w.logs, "log-dir", "", "the ZooKeeper's dataLogDir, if it has one")
	flags.BoolVar(&w.types, "extended-types", false, "keep containers and TTL znodes, instead of making them "+
		"persistent; for a ZooKeeper 3.5 or later with extendedTypesEnabled=true")
	w.storageOptions.register(cmd)
	cmd.PreRunE = func(*cobra.Command, []string) error { return w.storageOptions.load(cmd, how) }
	w.out.Register(cmd)
}

// dataDirWriter writes a ZooKeeper's data directory, as persistence.Write does.
type dataDirWriter func(dir, logs string, t *datatree.Tree) error

// run loads the quorum's tree, and calls write to store it in dir.
func (w *exportFlags) run(
	ctx context.Context, cmd *cobra.Command, dir string, write dataDirWriter,
) (exportResult, error) {
	w.errOut = cmd.ErrOrStderr()
	in, out := io.Pipe()
	var saving sync.WaitGroup
	defer saving.Wait()
	defer in.Close() // this stops the goroutine
	saving.Go(func() {
		_, err := w.stream(ctx, out)
		out.CloseWithError(err)
	})
	t, err := snapshot.LoadTree(in)
	if err != nil {
		return exportResult{}, err
	}
	done := exportResult{
		Dir: dir, Znodes: t.Len(), Sessions: len(t.Sessions), Ending: t.ForeignPasswords, Zxid: snapshot.Hex(t.Zxid),
	}
	if !w.types {
		done.Persistent = t.MakePersistent()
	}
	_, missing := os.Stat(dir)
	err = write(dir, w.logs, t.Tree)
	if errors.Is(err, persistence.ErrNewerData) {
		err = fmt.Errorf("%w; if you do not need that data, rename its directory", err)
	}
	if info, there := os.Stat(dir); missing != nil && there == nil && info.Sys().(*syscall.Stat_t).Uid == 0 {
		cmd.PrintErrf("hquorum: %s is new and belongs to root: "+
			"if the ZooKeeper runs as another user, change the owner (chown -R)\n", dir)
	}
	return done, err
}

func (e exportResult) show(row func(...any)) {
	row("written", fmt.Sprintf("%d znodes and %s, up to zxid %v", e.Znodes, count(e.Sessions, "session"), e.Zxid))
	if e.Ending > 0 {
		row("sessions", fmt.Sprintf("%d of them will expire: a ZooKeeper does not accept their passwords", e.Ending))
	}
	if e.Persistent > 0 {
		row("persistent",
			fmt.Sprintf("%d containers and TTL znodes became persistent; see --extended-types", e.Persistent))
	}
}
