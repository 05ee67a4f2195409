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
	dir := p.own.Lookup("data-dir")
	dir.Usage, dir.DefValue = dataDirHelp, ""
	cmd.Flags().SortFlags = false
	cmd.Flags().AddFlagSet(p.own)
	cmd.Flags().StringVar(&p.file, "config", "", "YAML file with the options of serve as keys")
	cobra.CheckErr(cmd.MarkFlagFilename("config", "yaml", "yml"))
}

// approach says how a command reaches the data of a running server.
type approach int

const (
	directly approach = iota // it opens the directory or the etcd itself
	byAsking                 // it asks the server, unless the options name an etcd
	byOrder                  // it needs the server even then
)

// load reads and checks the options. If they do not say where the data is, it uses the home on this machine.
func (p *storageOptions) load(cmd *cobra.Command, how approach) error {
	if _, err := (config.Sources{File: p.file, Getenv: input.LookupEnv}).Fill(p.own); err != nil {
		return err
	}
	err := p.options.Check()
	if err != nil || p.file != "" || !p.options.Embedded() && (how != byOrder || p.options.GivenDataDir()) {
		return err
	}
	if p.options.GivenDataDir() {
		if prefix := serviceIn(p.options.DataDir)["prefix"]; prefix != "" && !p.own.Changed("prefix") {
			return cmp.Or(p.own.Set("prefix", prefix), p.options.Check()) // the service would not find another tree
		}
		return nil
	}
	h, err := findHome()
	if err != nil {
		return err
	}
	if err := p.settle(h, how); err != nil {
		return err
	}
	location := h.dir
	if how != byOrder {
		location = p.options.Location()
	}
	h.announce(cmd, location)
	return nil
}

// settle completes the options with those of a home.
func (p *storageOptions) settle(h home, how approach) error {
	p.options.DataDir = h.dir
	_, err := os.Stat(h.dir)
	missing := errors.Is(err, os.ErrNotExist)
	if !p.options.Embedded() || how != directly && h.running && !missing {
		return nil
	}
	for name, value := range h.storage {
		if p.own.Changed(name) {
			continue
		}
		if err := p.own.Set(name, value); err != nil {
			return fmt.Errorf("the installed service: %w", err)
		}
	}
	if p.options.Embedded() && (h.running && missing || server.OnExternalEtcd(h.dir)) {
		return fmt.Errorf("the tree is not in %s (%s): if that server uses your own etcd, give its "+
			"--etcd-endpoints or its --config", h.dir, h.whose)
	}
	return p.options.Check()
}

// alone removes the other members from the options. They are added after the restore.
func (p *storageOptions) alone() {
	m := &p.options.Member
	m.Listen, m.List, m.SecretFile = "", nil, ""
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
