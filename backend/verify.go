package backend

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.uber.org/zap/zapcore"

	"github.com/hquorum/hquorum/internal/shim/checksum"
	"github.com/hquorum/hquorum/internal/shim/record"
	"github.com/hquorum/hquorum/shim/store/etcd"
)

// defaultPrefix is the prefix of hquorum's keys, unless another one is configured.
const defaultPrefix = "/hquorum/"

// Verify reads hquorum's keys again and verifies their checksums. Use it as shim.Config.Verify. If no intact copy is
// left, the error matches shim.ErrDamaged and says what to do.
//
// A damaged member of an embedded cluster stops, so that it cannot pass its data on. With an external etcd, Verify
// reads every endpoint, and the client avoids damaged ones as long as another one is intact.
func (b *Backend) Verify(ctx context.Context) error { return b.verify(ctx) }

// verifyKeys reads the keys under prefix from kv, and verifies their checksums.
func verifyKeys(ctx context.Context, kv pb.KVClient, cluster uint64, prefix string) error {
	st, err := etcd.New(etcd.Conn{KV: kv, ClusterID: cluster}, etcd.Options{Prefix: cmp.Or(prefix, defaultPrefix)})
	if err != nil {
		return err
	}
	defer st.Close()
	_, err = checksum.Verify(ctx, st, nil)
	return err
}

// verifier checks the data of an embedded etcd. It is also a zapcore.Core: see Check.
type verifier struct {
	zapcore.Core
	config EmbeddedConfig
	peers  *peers
	server atomic.Pointer[server] // nil until etcd has started
	fatal  problem                // the damage that stopped this member
}

func newVerifier(c EmbeddedConfig, p *peers) *verifier {
	return &verifier{Core: zapcore.NewNopCore(), config: c, peers: p}
}

// With implements zapcore.Core.
func (v *verifier) With([]zapcore.Field) zapcore.Core { return v }

// attach installs v as the check of b, which must be ready. It returns an error if this member's data differs from
// that of the other members.
func (v *verifier) attach(ctx context.Context, b *Backend) error {
	otherwise := b.stopReason
	b.verify = v.verify
	b.stopReason = func() error {
		if damage := v.fatal.get(); damage != nil {
			return damage
		}
		return otherwise()
	}
	return v.conclude(compareMembers(ctx, v.server.Load(), v.peers, v.config.Log))
}

// verify runs all checks.
func (v *verifier) verify(ctx context.Context) error {
	err := v.keys(ctx)
	if err == nil {
		err = compareWithDisk(ctx, databaseFile(filepath.Join(v.config.Dir, "etcd")))
	}
	if err == nil {
		err = compareMembers(ctx, v.server.Load(), v.peers, v.config.Log)
	}
	return v.conclude(err)
}

func (v *verifier) keys(ctx context.Context) error {
	s := v.server.Load()
	return verifyKeys(ctx, s.kv, uint64(s.Server.Cluster().ID()), v.config.Prefix)
}

// conclude adds advice to an error about damage. It also stops the member, unless it is the only one.
func (v *verifier) conclude(err error) error {
	if !errors.Is(err, record.ErrDamaged) {
		return err
	}
	s := v.server.Load()
	if len(s.Server.Cluster().Members()) == 1 {
		return fmt.Errorf("%w. Check the disk of %s, and restore a snapshot to another directory (hquorum snapshot "+
			"restore). If this server is running, save one first: it takes the tree from memory", err, v.config.Dir)
	}
	if v.config.Member.listed() && markDamaged(v.config.Dir, err) == nil {
		err = fmt.Errorf("%w. Check the disk of %s; %w", err, v.config.Dir, ErrRestart)
	} else {
		err = fmt.Errorf("%w. Check the disk of %s. Then run `hquorum member remove %s` and `hquorum member add` where "+
			"another member runs, and start this one with an empty directory", err, v.config.Dir, s.Server.Cfg.Name)
	}
	v.fatal.set(err)
	s.crashes.report(crash{reason: err.Error()})
	return err
}

const (
	// snapshotSent is the message that etcd logs after it has streamed its database to a lagging member, and before
	// it ends the stream. The receiver installs nothing until the stream ends.
	snapshotSent = "sent database snapshot to writer"
	// snapshotCheckTimeout is less than the 5 s that the receiver waits.
	snapshotCheckTimeout = 3 * time.Second
)

// Enabled implements zapcore.Core.
func (v *verifier) Enabled(level zapcore.Level) bool { return level == zapcore.InfoLevel }

// Check implements zapcore.Core. Logging is etcd's only hook that can hold back a raft snapshot. If the database is
// damaged, Check ends the goroutine that would complete the snapshot. It also does so if this member has crashed: a
// crash interrupts the check, and damage may be its cause.
func (v *verifier) Check(entry zapcore.Entry, checked *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	s := v.server.Load()
	if entry.Message != snapshotSent || s == nil {
		return checked
	}
	ctx, cancel := context.WithTimeout(context.Background(), snapshotCheckTimeout)
	defer cancel()
	if errors.Is(v.conclude(v.keys(ctx)), record.ErrDamaged) || s.crashes.why() != nil {
		return checked.After(entry, zapcore.WriteThenGoexit)
	}
	return checked
}

// databaseFile returns the database of the etcd in dir.
func databaseFile(dir string) string { return filepath.Join(dir, "member", "snap", "db") }
