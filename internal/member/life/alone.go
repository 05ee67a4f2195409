package life

import (
	"context"
	"errors"
	"fmt"

	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/etcd/fault"
	"github.com/hquorum/hquorum/internal/etcd/files"
	"github.com/hquorum/hquorum/internal/member/integrity"
)

// startAlone starts an etcd that has no port.
func startAlone(ctx context.Context, c Config, checker *integrity.Checker) (*embedded.Server, error) {
	if _, err := c.Dir.Prepare(); err != nil {
		return nil, err
	}
	e, err := embedded.Start(ctx, c.etcdConfig(nil, checker))
	if err != nil {
		return nil, embedded.StartError(c.Dir.Etcd(), err)
	}
	if n := len(e.Members()); n > 1 {
		err = fmt.Errorf("%w: the data in %s belongs to one of %d members; "+
			"set --members as on the others, or --listen-peer or --initial-cluster as before",
			fault.ErrCluster, c.Dir.Etcd(), n)
	} else {
		err = e.AwaitReady(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, e.Close())
	}
	return e, nil
}

// Survive makes a stopped member the only one of its quorum. ctx bounds it.
func Survive(ctx context.Context, c Config) (err error) {
	if c.Dir.IsNew() {
		return fmt.Errorf("%w: there is no member's data in %s", fault.ErrDir, c.Dir.Path)
	}
	release, err := datadir.Lock(c.Dir.Path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, release()) }()
	if err := datadir.Writable(c.Dir.Etcd()); err != nil {
		return err
	}
	var why string
	if err := c.Dir.Inspect(func(f *files.Files) error { why = f.Voteless(); return nil }); err != nil {
		return err
	}
	if why != "" {
		return fmt.Errorf("%w: the member in %s %s and may lack some of the data: choose one that had a vote, or "+
			"restore a snapshot (hquorum snapshot restore)", fault.ErrCluster, c.Dir.Path, why)
	}
	if _, err := c.Dir.Prepare(); err != nil {
		return err
	}
	if err := c.Dir.Inspect((*files.Files).CommitAll); err != nil {
		return err
	}
	if err := c.Dir.Reinstate(); err != nil {
		return err
	}
	config := c.etcdConfig(nil, nil)
	config.Survive = true
	e, err := embedded.Start(ctx, config)
	if err != nil {
		return embedded.StartError(c.Dir.Etcd(), err)
	}
	defer func() { err = errors.Join(err, e.Close()) }()
	return e.AwaitReady(ctx)
}
