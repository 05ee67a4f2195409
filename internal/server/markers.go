package server

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/migrate"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file manages the small files next to an embedded etcd's directory: ZXID holds the last zxid, LEFT means that a
// ZooKeeper serves the tree again, and RESTORING marks an unfinished restore.

// zxidFile stores the last zxid next to the embedded etcd's directory, so that the server can detect an older copy of
// that directory. There is no such file with an external etcd.
type zxidFile struct {
	path string
	zxid znode.Zxid
}

func readZxidFile(o config.Options) (*zxidFile, error) {
	if !o.Embedded() {
		return &zxidFile{}, nil
	}
	f := &zxidFile{path: filepath.Join(o.DataDir, "ZXID")}
	text, err := os.ReadFile(f.path)
	blank := strings.Trim(string(text), "\x00") == "" // a power cut can leave zeros
	if errors.Is(err, fs.ErrNotExist) || err == nil && blank {
		return f, nil
	}
	if err != nil {
		return nil, fmt.Errorf("%w; the server's user must own everything in %s (chown -R)", err, o.DataDir)
	}
	zxid, err := strconv.ParseInt(strings.TrimSpace(string(text)), 0, 64)
	if err != nil || zxid < 0 {
		return nil, fmt.Errorf("%s does not hold a zxid: remove it and start once with --restored", f.path)
	}
	f.zxid = znode.Zxid(zxid)
	return f, nil
}

// follow writes the server's zxid every second until ctx ends, and then one last time.
func (f *zxidFile) follow(ctx context.Context, server *zkserver.Server) error {
	if f.path == "" {
		return nil
	}
	eachSecond(ctx, func() { f.write(server.Zxid()) })
	return nil
}

// write stores zxid if it is higher than the last one. It ignores errors, because a stale file only weakens the
// check.
func (f *zxidFile) write(zxid znode.Zxid) {
	if zxid > f.zxid && overwrite(f.path, zxidText(zxid)) == nil {
		f.zxid = zxid
	}
}

func zxidText(zxid znode.Zxid) []byte { return fmt.Appendf(nil, "0x%x\n", int64(zxid)) }

// overwrite changes a small file so that a power cut leaves either the old or the new text. If the length stays the
// same, it needs no sync, which would delay clients.
func overwrite(name string, text []byte) error {
	if info, err := os.Stat(name); err != nil || info.Size() != int64(len(text)) {
		return disk.Replace(name, text)
	}
	file, err := os.OpenFile(name, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = file.Write(text)
	return errors.Join(err, file.Close())
}

// Survive turns the stopped member in dir into a quorum of one. Clients may have seen zxids that only the lost members
// had, so the next start ends their sessions and advances the zxids by a day's worth, as with --restored.
func Survive(ctx context.Context, dir string) (err error) {
	if err := backend.Survive(ctx, backend.EmbeddedConfig{Dir: dir, Log: zerolog.Nop()}); err != nil {
		return err
	}
	release, err := datadir.Lock(dir) // this also gives root's new files to the directory's owner
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, release()) }()
	f, err := readZxidFile(config.Options{DataDir: dir})
	if err != nil {
		return err
	}
	return disk.Replace(f.path, zxidText(replica.NextZxid(f.zxid, time.Now())+replica.ZxidsPerDay))
}

// leftFile is the path of a marker file next to the embedded etcd's directory. The file exists while the quorum has
// handed its tree back to a ZooKeeper. It keeps a server that starts then, for example after a reboot, from holding
// that ZooKeeper's port while it loads its data.
type leftFile string

func leftFileOf(o config.Options) leftFile {
	if !o.Embedded() {
		return ""
	}
	return leftFile(filepath.Join(o.DataDir, "LEFT"))
}

func (f leftFile) exists() bool {
	_, err := os.Stat(string(f))
	return f != "" && err == nil
}

const leftText = "This quorum has gone back to a ZooKeeper (hquorum leave). hquorum status says what to do.\n"

// follow keeps the file up to date until ctx ends.
func (f leftFile) follow(ctx context.Context, server *zkserver.Server) error {
	if f == "" {
		return nil
	}
	eachSecond(ctx, func() { f.set(server.Left()) })
	return nil
}

// set creates or deletes the file. It ignores errors: without the file, a starting server merely holds the ports for
// a moment.
func (f leftFile) set(left bool) {
	switch there := f.exists(); {
	case left && !there:
		_ = disk.Replace(string(f), []byte(leftText))
	case !left && there:
		_ = os.Remove(string(f))
	}
}

// serveLater waits until no ZooKeeper serves the tree any more, and then opens the client ports.
func serveLater(ctx context.Context, h migrate.Host, log zerolog.Logger) error {
	if s := h.Stage(ctx); s.State != migrate.Settled && s.State != migrate.Moved {
		log.Warn().Msg(s.String())
	}
	h.Open(ctx, func(err error) { log.Warn().Err(err).Msg("waiting for the address") })
	return nil
}

// restoringFile returns the path of a marker file that exists while a restore fills a new data directory. The restore
// also records in etcd that it has begun, but etcd takes a moment to start. If the restore is killed before that, the
// file keeps a server from bootstrapping an empty quorum there.
func restoringFile(o config.Options) string { return filepath.Join(o.DataDir, "RESTORING") }

// BeginRestore keeps servers from bootstrapping a quorum in the data directory until EndRestore is called. It ignores
// errors, because the restore runs into the same ones and explains them.
func BeginRestore(o config.Options) {
	if !o.RequireData && o.CheckDir() == nil && disk.MakeDir(o.DataDir) == nil {
		_ = disk.Replace(restoringFile(o), []byte("A restore has begun here. If it was interrupted, run it again.\n"))
	}
}

// EndRestore records that the data directory contains the restored tree.
func EndRestore(o config.Options) {
	_ = os.Remove(restoringFile(o)) // the file is harmless once there is a tree
}

func restoreBegun(o config.Options) bool {
	_, err := os.Stat(restoringFile(o))
	return o.Embedded() && err == nil
}

// eachSecond calls f every second until ctx ends, and then one last time.
func eachSecond(ctx context.Context, f func()) {
	for ctx.Err() == nil {
		f()
		_ = timeouts.Sleep(ctx, time.Second) // the loop ends with ctx
	}
	f()
}
