package server

import (
	"context"
	"os"
	"path/filepath"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/migrate"
	"github.com/hquorum/hquorum/internal/zkserver"
)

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
