package server

import (
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/hquorum/hquorum/internal/base/control"
	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/base/pause"
	"github.com/hquorum/hquorum/internal/etcd/rescue"
	"github.com/hquorum/hquorum/internal/server/config"
	"github.com/hquorum/hquorum/shim"
)

// makeExternalDir returns the data directory of a server on an external etcd, or "" if it has none. A server that joins
// a ZooKeeper needs one for the order to move. Any other can do without.
func (p *process) makeExternalDir() string {
	if p.Config.Embedded() {
		return ""
	}
	if p.Config.HasDataDir() {
		if err := disk.MakeDir(p.Config.DataDir); err != nil {
			p.Log.Warn().Err(err).Msg("--data-dir cannot be made: a restore of etcd may go unnoticed")
		}
	}
	if _, err := os.Stat(p.Config.DataDir); err != nil && p.Join == nil {
		return ""
	}
	return p.Config.DataDir
}

// guardExternal protects the tree against mistakes with an external etcd, until ctx ends.
func (p *process) guardExternal(ctx context.Context) {
	switch {
	case p.externalDir != "":
		p.keepSeen(ctx)
	case !p.Config.Embedded():
		p.offerRescue(ctx)
	}
}

// offerRescue makes a data directory as soon as the tree in memory may be the last copy, because `snapshot save` needs
// the socket there.
func (p *process) offerRescue(ctx context.Context) {
	parts := p.server.Parts()
	for parts.Lost() == nil && !p.server.Replaced() && !errors.Is(parts.Words.StorageProblem(), shim.ErrDamaged) {
		if pause.For(ctx, time.Second) != nil {
			return
		}
	}
	routes := http.NewServeMux()
	routes.Handle(snapshotPath, snapshotHandler(p.server, p.Config, p.Log))
	made := disk.MakeDir(p.Config.DataDir)
	socket, err := control.Serve(p.Config.DataDir, routes)
	if err != nil {
		p.Log.Error().Err(errors.Join(made, err)).Msg("no snapshot can be saved from this server: it has no --data-dir")
		return
	}
	defer socket.Close()
	<-ctx.Done()
}

// rescueAdvice says how to get the tree back into an external etcd that has lost it.
func rescueAdvice(o config.Options) string {
	s := rescue.Server{Endpoints: o.External.Endpoints, Prefix: o.External.Prefix}
	if dir := historyDir(o); dir != "" {
		s.History, _ = filepath.Abs(dir) // the server could not have used it otherwise
	}
	return rescue.Steps(s)
}
