package server

import (
	"context"
	"errors"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
)

// Survive makes the stopped member in dir a quorum of its own. Clients may have seen zxids of the lost members, so
// the next start ends their sessions and raises the zxids by a day, as with --restored.
func Survive(ctx context.Context, dir string) (err error) {
	if err := backend.Survive(ctx, backend.EmbeddedConfig{Dir: dir, Log: zerolog.Nop()}); err != nil {
		return err
	}
	release, err := datadir.Lock(dir) // which gives root's new files to the directory's owner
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
