package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/hquorum/hquorum/internal/base/control"
	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/base/pause"
	"github.com/hquorum/hquorum/internal/shim/replica"
	"github.com/hquorum/hquorum/internal/shim/rollback"
	"github.com/hquorum/hquorum/shim"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// seenFile is the file in the data directory in which a server on an external etcd remembers the last state of the
// tree, so that it recognises a restored or emptied etcd at its next start.
const seenFile = "SEEN"

// lastSeen is the content of seenFile.
type lastSeen struct {
	Prefix string `json:"prefix"`
	rollback.Mark
}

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

// compareWithSeen leaves a note in st if it has lost writes that this server has seen, and then returns their last
// zxid. It refuses a store that has lost everything.
func (p *process) compareWithSeen(ctx context.Context, st store.Store) (floor znode.Zxid, err error) {
	var seen lastSeen
	name := filepath.Join(p.externalDir, seenFile)
	text, _ := os.ReadFile(name) // a file that cannot be read is no evidence
	readable := json.Unmarshal(text, &seen) == nil
	if !readable || seen.Prefix != p.Config.External.Prefix {
		return 0, nil
	}
	var loss *rollback.Loss
	err = replica.Retry(ctx, func() (err error) { loss, err = rollback.Check(ctx, st, seen.Mark); return err })
	switch {
	case errors.Is(err, rollback.ErrEmpty) && p.Join == nil:
		return 0, fmt.Errorf("there is no tree in %s, but this server had one: run hquorum snapshot save on a server "+
			"that is still running, or take a backup, and restore it; to start an empty quorum, remove %s",
			p.Config.Location(), name)
	case errors.Is(err, rollback.ErrEmpty), errors.Is(err, rollback.ErrForeign): // a new tree has new sessions
		return 0, nil
	case errors.Is(err, shim.ErrDamaged): // loading looks for an intact copy, and says what to do
		return 0, nil
	case loss != nil:
		return seen.Zxid, err
	}
	return 0, err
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

// keepSeen updates seenFile every second. It ignores errors, because a stale file only weakens the check.
func (p *process) keepSeen(ctx context.Context) {
	written := znode.Zxid(-1)
	eachSecond(ctx, func() {
		now := time.Now().Truncate(time.Second).Add(time.Second) // without a fraction, the file keeps its length
		seen := lastSeen{p.Config.External.Prefix, rollback.MarkOf(p.server.Parts().Replica, now)}
		if seen.Zxid == written {
			return
		}
		text, _ := json.Marshal(seen) // plain data
		if err := overwrite(filepath.Join(p.externalDir, seenFile), text); err == nil {
			written = seen.Zxid
		}
	})
}

// offerRescue makes a data directory as soon as the tree in memory may be the last copy, because `snapshot save` needs
// the socket there.
func (p *process) offerRescue(ctx context.Context) {
	for parts := p.server.Parts(); parts.Lost() == nil && !errors.Is(parts.Words.StorageProblem(), shim.ErrDamaged); {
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
