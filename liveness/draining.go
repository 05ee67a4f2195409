package liveness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/zkclient"
)

// Draining is the list of region servers that take no more regions: the znodes
// below draining, as bin/draining_servers.rb of HBase 1.x and the master of 2.x
// (HMaster.decommissionRegionServers) make them, empty and persistent. Regions that
// a server has stay where they are: move them, with region_mover for one. The
// master takes a server that dies off the list.
type Draining struct {
	Client Client
	// Parent is the cluster's: /hbase.
	Parent string
	// ACL is that of the new znodes. If it is empty, each is as protected as its nearest ancestor.
	ACL []zk.ACL
}

func (d Draining) path(below ...string) string {
	return strings.Join(append([]string{znodepaths.Parent(d.Parent)}, below...), "/")
}

// List gives the servers on the list, those included that are gone, sorted by name.
// Names that are no server's are left out. The error is ctx's or one of package zk's.
func (d Draining) List(ctx context.Context) ([]payload.ServerName, error) {
	names, _, err := d.Client.Children(ctx, d.path("draining"))
	if err != nil && !errors.Is(err, zk.ErrNoNode) {
		return nil, fmt.Errorf("liveness: list draining servers: %w", err)
	}
	slices.Sort(names)
	servers := make([]payload.ServerName, 0, len(names))
	for _, n := range names {
		if s, err := payload.ParseServerName(n); err == nil {
			servers = append(servers, s)
		}
	}
	return servers, nil
}

// Add puts a server on the list; it may be there already. The error matches
// ErrNotRegistered for a server that is not up, which the master would ignore
// (ServerManager.addServerToDrainList), or is ctx's or one of package zk's.
func (d Draining) Add(ctx context.Context, s payload.ServerName) error {
	_, _, err := d.Client.Get(ctx, d.path("rs", s.String()))
	switch {
	case errors.Is(err, zk.ErrNoNode):
		err = ErrNotRegistered
	case err == nil:
		err = zkclient.MakeDirectories(ctx, d.Client, d.path("draining", s.String()), d.ACL)
	}
	if err != nil {
		return fmt.Errorf("liveness: drain %s: %w", s, err)
	}
	return nil
}

// Remove takes a server off the list; it may be off already. The error is ctx's or
// one of package zk's.
func (d Draining) Remove(ctx context.Context, s payload.ServerName) error {
	err := d.Client.Delete(ctx, d.path("draining", s.String()), -1)
	if err != nil && !errors.Is(err, zk.ErrNoNode) {
		return fmt.Errorf("liveness: stop draining %s: %w", s, err)
	}
	return nil
}
