package backend

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/rs/zerolog"
	"go.etcd.io/etcd/api/v3/version"

	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/etcd/files"
	"github.com/hquorum/hquorum/internal/member"
	"github.com/hquorum/hquorum/internal/member/peers"
	"github.com/hquorum/hquorum/internal/storage/journal"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/store/etcd"
)

// This file starts an embedded etcd, and reads and checks the data of a stopped one.

// EmbeddedConfig describes an embedded etcd. The public EmbeddedConfig explains the first fields.
type EmbeddedConfig struct {
	Dir, Prefix, Journal      string
	MaxBuffer                 int
	Quota                     int64
	Member                    peers.Options
	RequireData, UnsafeNoSync bool
	Log                       zerolog.Logger
	Waiting                   func(reason string)

	// Replace allows a new etcd in a directory that has lost its own, and still has other files of a server. Set it
	// if you bring the data, for example from a snapshot.
	Replace bool
	// NoMajority, if set, is called repeatedly with the same reason as Waiting while too many members are missing.
	NoMajority func(reason string)

	defragTurn time.Duration // the length of a member's turn to defragment; 0 means the default
}

// memberConfig converts c to a member.Config.
func (c EmbeddedConfig) memberConfig() member.Config {
	m := c.Member
	config := member.Config{
		Dir: datadir.Dir{
			Path: c.Dir, Prefix: c.Prefix, Listed: len(m.List),
			RequireData: c.RequireData, Replace: c.Replace, Log: c.Log,
		},
		Member: m, Journal: m.Alone() && c.Journal != NoJournal, Quota: c.Quota, MaxBuffer: c.MaxBuffer,
		UnsafeNoSync: c.UnsafeNoSync, Turn: c.defragTurn, Waiting: c.Waiting, NoMajority: c.NoMajority, Log: c.Log,
	}
	if config.Journal {
		config.JournalDir = c.Journal
	}
	return config
}

// Embedded starts an etcd in this process, and waits until it serves. A member of a new cluster serves only once the
// others have started too. A single etcd listens on no port, so the returned client is its only one. ctx bounds the
// start, which replays the WAL and so takes longer after a crash.
func Embedded(ctx context.Context, c EmbeddedConfig) (*Backend, error) {
	if err := c.memberConfig().Dir.CheckUsable(); err != nil {
		return nil, err
	}
	if err := member.AwaitRoom(ctx, c.memberConfig()); err != nil {
		return nil, err
	}
	release, err := datadir.Lock(c.Dir)
	if err != nil {
		return nil, err
	}
	b, err := startEmbedded(ctx, c.memberConfig())
	if errors.Is(err, embedded.ErrStillOpen) { // the lock stays, so that nobody opens the directory
		return nil, err
	}
	if err != nil {
		return nil, errors.Join(err, release())
	}
	b.release = release
	return b, nil
}

func startEmbedded(ctx context.Context, c member.Config) (*Backend, error) {
	s, err := member.Start(ctx, c)
	if err != nil {
		return nil, err
	}
	b := &Backend{
		Conn: s.Conn, Kind: KindMember, Version: version.Version, Embedded: true,
		Poller: s.Poller, local: s, closers: []func() error{s.Close},
	}
	if c.Member.Alone() {
		b.Kind = KindEmbedded
	}
	if err := b.listen(c.Dir.Path, manageRoutes(s)); err != nil {
		c.Log.Warn().Err(err).Msg("`hquorum member` cannot be used here")
	}
	if err = b.recoverJournal(ctx, c); err == nil {
		err = s.AwaitVote(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, b.stop())
	}
	return b, nil
}

// recoverJournal writes to etcd what a killed server has left in its journal, even if the journal is now disabled.
func (b *Backend) recoverJournal(ctx context.Context, c member.Config) error {
	home := &journal.Home{DataDir: c.Dir.Path, Place: c.JournalDir, Crashed: b.local.Etcd.Fail, Log: c.Log}
	if c.Journal {
		b.journal, b.closers = home, append(b.closers, func() error { home.Close(); return nil })
	}
	return home.Recover(ctx, func(prefix string) (journal.HomeStore, error) {
		return etcd.New(b.Conn, etcd.Options{Prefix: prefix, ID: journal.Link})
	})
}

// NoJournal is the value of EmbeddedConfig.Journal that disables the journal, so that every write waits for etcd.
const NoJournal = "off"

// Journal returns the journal for the store at prefix. With it, a Server answers writes before etcd has them. Only
// one Server may use it. It is nil if writes must wait for etcd: when other servers write to the same etcd, and with
// NoJournal.
func (b *Backend) Journal(prefix string) store.Journal {
	if b.journal == nil {
		return nil
	}
	return b.journal.Open(prefix)
}

// Stored reads the database of a stopped embedded etcd. It does not see writes that are only in the journal, and after
// a crash it may miss the last ones in etcd's WAL.
type Stored struct {
	Dir    string // EmbeddedConfig.Dir
	Prefix string
}

// Load reads the keys as store.Store's Load does. It changes nothing, and needs no other member.
func (s Stored) Load(ctx context.Context, each func(store.KV) error) (rev store.Revision, err error) {
	var refused error
	err = files.Inspect(datadir.Dir{Path: s.Dir}.Etcd(), func(f *files.Files) error {
		rev, refused = datadir.Keys{Files: f, Prefix: s.Prefix}.Load(ctx, each)
		return nil
	})
	return rev, cmp.Or(err, refused)
}

// CheckData checks the files in the data directory of a stopped server: etcd's WAL, the structure of its database,
// whether the two agree, and the journal. It changes no file, and does not check the tree in the database. The state
// that a crash or a power cut leaves does not count as damage.
//
// The error matches ErrInUse if a server is running in dir. Otherwise it matches ErrDir, and describes the damage and
// what to do.
func CheckData(dir string) (err error) {
	d := datadir.Dir{Path: dir, RequireData: true}
	if !d.HasEtcd() {
		return d.CheckUsable()
	}
	release, err := datadir.Lock(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, release()) }()
	return d.CheckFiles()
}

// CheckDir refuses a ZooKeeper's data directory, such as the one that a zoo.cfg names. Clients would find none of its
// znodes, and HBase would take the empty quorum for that of a new cluster. The error matches ErrDir.
func CheckDir(dir string) error { return datadir.Dir{Path: dir}.RefuseZooKeeper() }

// Free returns how many bytes can still be written to the disk of a directory.
func Free(dir string) (int64, error) { return datadir.Free(dir) }

// Survive makes the stopped member whose data is in c.Dir the only member of its cluster. Use it when a majority is
// lost for good. Writes that the others committed without this member are lost, and if one of the others still runs,
// there are two clusters. ctx bounds the call.
func Survive(ctx context.Context, c EmbeddedConfig) error {
	return member.Survive(ctx, c.memberConfig())
}
