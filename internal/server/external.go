package server

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

// lockExternalDir takes the data directory of a server on an external etcd. The tree is not there, but only what the
// server writes there tells it later that etcd was restored or rebuilt.
func (p *process) lockExternalDir() error {
	if p.Config.Embedded() {
		return nil
	}
	if err := checkDataDir(p.Config); err != nil {
		return err
	}
	release, err := datadir.Lock(p.Config.DataDir)
	if errors.Is(err, backend.ErrInUse) {
		return fmt.Errorf("%w: each server needs a --data-dir of its own", err)
	}
	if err != nil {
		return err
	}
	p.closers.addChecked(release)
	return nil
}

// OnExternalEtcd reports whether dir is the data directory of a server whose tree is in an external etcd.
func OnExternalEtcd(dir string) bool {
	_, err := os.Stat(seenFile(dir))
	return err == nil && !datadir.Dir{Path: dir}.HasEtcd()
}

// checkOwner refuses a data directory that another quorum's server has used. That server would lose what it remembers
// of its tree, and its history would show another one. A server that joins a ZooKeeper is told to start anew.
func checkOwner(o config.Options) error {
	const another = "give this server another --data-dir"
	switch seen := readSeen(o.DataDir); {
	case len(o.Join) > 0:
	case o.Alone() && OnExternalEtcd(o.DataDir):
		return fmt.Errorf("%s belongs to a server on your own etcd: add its --etcd-endpoints, or %s",
			o.DataDir, another)
	case o.Embedded():
	case seen.Prefix != "" && seen.Prefix != o.External.Prefix:
		return fmt.Errorf("%s belongs to a server of the prefix %s, not of %s: %s; if you have moved the tree, "+
			"remove %s", o.DataDir, seen.Prefix, o.External.Prefix, another, seenFile(o.DataDir))
	case seen.Prefix == "" && !o.GivenDataDir() && datadir.Dir{Path: o.DataDir}.HasEtcd():
		return fmt.Errorf("%s belongs to a server with an embedded etcd: %s", o.DataDir, another)
	}
	return nil
}

// rescueAdvice says how to get the tree back into an external etcd that has lost it.
func rescueAdvice(o config.Options) string {
	s := fault.LostServer{Endpoints: o.External.Endpoints, Prefix: o.External.Prefix}
	if dir := historyDir(o); dir != "" {
		s.History, _ = filepath.Abs(dir) // the server could not have used it otherwise
	}
	return fault.RescueSteps(s)
}
