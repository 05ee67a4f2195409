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
)

// exported is the output of export and leave.
type exported struct {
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
	w := writing{saving: saving{packing: string(snapshot.Plain)}}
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
	w.register(cmd, byAsking)
	return cmd
}

// writing holds the flags of export and leave, which write a ZooKeeper's data directory.
type writing struct {
	saving
	logs  string
	types bool
}

func (w *writing) register(cmd *cobra.Command, how approach) {
	flags := cmd.Flags()
	flags.StringVar(&w.logs, "log-dir", "", "the ZooKeeper's dataLogDir, if it has one")
	flags.BoolVar(&w.types, "extended-types", false, "keep containers and TTL znodes, instead of making them persistent; for a ZooKeeper 3.5 or later with extendedTypesEnabled=true")
	w.storageOptions.register(cmd)
	cmd.PreRunE = func(*cobra.Command, []string) error { return w.storageOptions.load(cmd, how) }
	w.out.Register(cmd)
}

// writer writes a ZooKeeper's data directory, as persistence.Write does.
type writer func(dir, logs string, t *datatree.Tree) error

// run loads the quorum's tree, and calls write to store it in dir.
func (w *writing) run(ctx context.Context, cmd *cobra.Command, dir string, write writer) (exported, error) {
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
		return exported{}, err
	}
	done := exported{
		Dir: dir, Znodes: t.Len(), Sessions: len(t.Sessions), Ending: t.ForeignPasswords, Zxid: snapshot.Hex(t.Zxid),
	}
	if !w.types {
		done.Persistent = t.Persist()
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

func (e exported) show(row func(...any)) {
	row("written", fmt.Sprintf("%d znodes and %s, up to zxid %v", e.Znodes, count(e.Sessions, "session"), e.Zxid))
	if e.Ending > 0 {
		row("sessions", fmt.Sprintf("%d of them will expire: a ZooKeeper does not accept their passwords", e.Ending))
	}
	if e.Persistent > 0 {
		row("persistent", fmt.Sprintf("%d containers and TTL znodes became persistent; see --extended-types", e.Persistent))
	}
}
