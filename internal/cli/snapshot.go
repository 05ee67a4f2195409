package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/rs/zerolog"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/server"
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
	options      config.Options
	serveFlagSet *pflag.FlagSet
	// replacesData means that the command supplies the data of an embedded etcd, as a restore does.
	replacesData bool
	file         string
}

// register adds all options of serve, and hides those that are not about storage.
func (p *storageOptions) register(cmd *cobra.Command) {
	p.serveFlagSet = pflag.NewFlagSet("", pflag.ContinueOnError)
	p.options.Register(p.serveFlagSet)
	p.serveFlagSet.VisitAll(func(f *pflag.Flag) { f.Hidden = true })
	for _, name := range storageFlags {
		p.serveFlagSet.Lookup(name).Hidden = false
	}
	dir := p.serveFlagSet.Lookup("data-dir")
	dir.Usage, dir.DefValue = dataDirHelp, ""
	cmd.Flags().SortFlags = false
	cmd.Flags().AddFlagSet(p.serveFlagSet)
	cmd.Flags().StringVar(&p.file, "config", "", "YAML file with the options of serve as keys")
	cobra.CheckErr(cmd.MarkFlagFilename("config", "yaml", "yml"))
}

// accessMode is how a command reaches the data of a running server.
type accessMode int

const (
	accessDirect  accessMode = iota // it opens the directory or the etcd itself
	preferServer                    // it asks the server, unless the options name an etcd
	requireServer                   // it asks the server even if the options name an etcd
)

// load reads and checks the options. If they do not say where the data is, it uses the default data directory on this
// machine.
func (p *storageOptions) load(cmd *cobra.Command, how accessMode) error {
	if _, err := (config.Sources{File: p.file, Getenv: input.LookupEnv}).Fill(p.serveFlagSet); err != nil {
		return err
	}
	err := p.options.Check()
	if err != nil || p.file != "" || !p.options.Embedded() && (how != requireServer || p.options.GivenDataDir()) {
		return err
	}
	if p.options.GivenDataDir() {
		if prefix := serviceStorageIn(p.options.DataDir)["prefix"]; prefix != "" && !p.serveFlagSet.Changed("prefix") {
			return cmp.Or(p.serveFlagSet.Set("prefix", prefix), p.options.Check()) // the service reads only its prefix
		}
		return nil
	}
	h, err := localDefaultDir()
	if err != nil {
		return err
	}
	if err := p.applyDefaultDir(h, how); err != nil {
		return err
	}
	location := h.dir
	if how != requireServer {
		location = p.options.Location()
	}
	h.announce(cmd, location)
	return nil
}

// applyDefaultDir sets the data directory to h, and fills unset storage options from those of the installed service.
func (p *storageOptions) applyDefaultDir(h defaultDir, how accessMode) error {
	p.options.DataDir = h.dir
	_, err := os.Stat(h.dir)
	missing := errors.Is(err, os.ErrNotExist)
	if !p.options.Embedded() || how != accessDirect && h.running && !missing {
		return nil
	}
	for name, value := range h.storage {
		if p.serveFlagSet.Changed(name) {
			continue
		}
		if err := p.serveFlagSet.Set(name, value); err != nil {
			return fmt.Errorf("the installed service: %w", err)
		}
	}
	if p.options.Embedded() && (h.running && missing || server.OnExternalEtcd(h.dir)) {
		return fmt.Errorf("the tree is not in %s (%s): if that server uses your own etcd, give its "+
			"--etcd-endpoints or its --config", h.dir, h.origin)
	}
	return p.options.Check()
}

// dropMembers removes the other members from the options. They are added again after the restore.
func (p *storageOptions) dropMembers() {
	m := &p.options.Member
	m.Listen, m.List, m.SecretFile = "", nil, ""
}

// hasEtcdData reports whether the data directory contains an embedded etcd.
func (p *storageOptions) hasEtcdData() bool {
	return datadir.Dir{Path: p.options.DataDir}.HasEtcd()
}

// withStore opens the store, calls do, and closes the store.
func (p *storageOptions) withStore(ctx context.Context, do func(*etcd.Store) error) (err error) {
	place := p.options.Backend(zerolog.Nop())
	place.Embedded.Replace, place.External.NoCompaction = p.replacesData, true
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
