package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/rs/zerolog"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/backend"
	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/server/config"
	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/shim/store/etcd"
)

func snapshotCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "snapshot",
		Short: "Save, restore and inspect backups",
		Long: `Saves all znodes to a file while clients write, restores such a file, and shows what is in it. The
file contains all data and the passwords of sessions, so only its owner can read it. Keep it that
way.`,
		Example: `  hquorum snapshot save --data-dir /var/lib/hquorum /backup/hquorum.snap
  hquorum snapshot inspect /backup/hquorum.snap
  hquorum snapshot restore --data-dir /var/lib/hquorum-new /backup/hquorum.snap`,
	}
	cmd.AddCommand(snapshotSaveCommand(), snapshotRestoreCommand(), snapshotInspectCommand())
	return cmd
}

// storageOptions holds the options of serve that say where the data is kept.
type storageOptions struct {
	options config.Options
	own     *pflag.FlagSet
	// replaces means that the command supplies the data of an embedded etcd, as a restore does.
	replaces bool
	file     string
}

// register adds all options of serve, and hides those that are not about storage.
func (p *storageOptions) register(cmd *cobra.Command) {
	p.own = pflag.NewFlagSet("", pflag.ContinueOnError)
	p.options.Register(p.own)
	p.own.VisitAll(func(f *pflag.Flag) { f.Hidden = true })
	for _, name := range storageFlags {
		p.own.Lookup(name).Hidden = false
	}
	cmd.Flags().SortFlags = false
	cmd.Flags().AddFlagSet(p.own)
	cmd.Flags().StringVar(&p.file, "config", "", "YAML file with the options of serve as keys")
	cobra.CheckErr(cmd.MarkFlagFilename("config", "yaml", "yml"))
}

func (p *storageOptions) load() error {
	if _, err := (config.Sources{File: p.file, Getenv: input.LookupEnv}).Fill(p.own); err != nil {
		return err
	}
	return p.options.Check()
}

// find is like load for a command that reads a server's data. If the options do not say where that is, it looks for
// the server on this machine, as all commands do.
func (p *storageOptions) find() (err error) {
	if err := p.load(); err != nil || p.file != "" || p.own.Changed("data-dir") || !p.options.Embedded() {
		return err
	}
	if p.options.DataDir, err = runningDir(""); err != nil {
		return err
	}
	dir := p.options.DataDir
	if _, err := os.Stat(dir); errors.Is(err, os.ErrNotExist) && dir == thisMachine.dataDir() {
		return fmt.Errorf("the server on this machine has no data directory at %s: "+
			"if it uses your own etcd, give its --etcd-endpoints or its --config", dir)
	}
	return nil
}

// registerRunning is like register for a command that calls find.
func (p *storageOptions) registerRunning(cmd *cobra.Command) {
	p.register(cmd)
	dir := p.own.Lookup("data-dir")
	dir.Usage, dir.DefValue = "data directory of a server"+usualDirHelp, ""
}

// alone removes the other members from the options. They are added after the restore.
func (p *storageOptions) alone() {
	o := &p.options
	o.Member.Listen, o.InitialCluster, o.Member.Discovery.Token, o.Member.Discovery.Endpoints = "", nil, "", nil
	o.InitialClusterState, o.Member.List, o.Member.SecretFile = "new", nil, ""
}

// holds reports whether the data directory contains an embedded etcd.
func (p *storageOptions) holds() bool {
	return datadir.Dir{Path: p.options.DataDir}.HasEtcd()
}

// with opens the store, calls do, and closes the store.
func (p *storageOptions) with(ctx context.Context, do func(*etcd.Store) error) (err error) {
	place := p.options.Backend(zerolog.Nop())
	place.Embedded.Replace, place.External.NoCompaction = p.replaces, true
	b, err := backend.Open(ctx, place)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.Close()) }()
	st, err := etcd.New(b.Conn, etcd.Options{Prefix: p.options.External.Prefix, ID: fmt.Sprintf("snapshot-%d", os.Getpid())})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, st.Close()) }()
	return do(st)
}

// progressOn returns a function that logs progress on w, if w is a terminal.
func progressOn(w io.Writer, format string) func(n int) {
	if !Device(w) {
		return func(int) {}
	}
	return snapshot.Progress(Log(w), format, 1)
}
