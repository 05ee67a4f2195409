package main

import (
	"cmp"
	"context"

	"github.com/hquorum/hquorum"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
)

// registry tells clients that do not ask the quorum (RpcConnectionRegistry of HBase
// 2.5 and later) what they would find there. Every master and region server does.
type registry struct {
	*hquorum.Quorum
	parent string
}

func (r registry) root() string { return cmp.Or(r.parent, "/hbase") }

var _ hbaserpc.Registry = registry{}

// ClusterID implements hbaserpc.Registry.
func (r registry) ClusterID(context.Context) (string, error) {
	c, err := r.Model().Cluster(r.root())
	if err != nil {
		return "", err
	}
	return c.ID, nil
}

// Masters implements hbaserpc.Registry.
func (r registry) Masters(context.Context) (all []hbaserpc.MasterEntry, err error) {
	v, err := r.Model().Masters(r.root())
	if err != nil {
		return nil, err
	}
	if v.Active != nil {
		all = append(all, hbaserpc.MasterEntry{Server: v.Active.Server, Active: true})
	}
	for _, b := range v.Backups {
		all = append(all, hbaserpc.MasterEntry{Server: b.Server})
	}
	return all, nil
}

// Meta implements hbaserpc.Registry. The znode's transaction tells a later place from
// an earlier one.
func (r registry) Meta(context.Context) (all []hbaserpc.RegionLocation, err error) {
	v, err := r.Model().MetaLocations(r.root())
	if err != nil {
		return nil, err
	}
	for _, m := range v.Rows {
		all = append(all, hbaserpc.RegionLocation{Region: hbaserpc.MetaInfo, Server: m.Server, Sequence: m.Origin.Mzxid})
	}
	if len(all) == 0 {
		return nil, hquorum.ErrNoMeta
	}
	return all, nil
}

// BootstrapNodes implements hbaserpc.Registry.
func (r registry) BootstrapNodes(context.Context) (all []payload.ServerName, err error) {
	v, err := r.Model().RegionServers(r.root())
	if err != nil {
		return nil, err
	}
	for _, s := range v.Rows {
		all = append(all, s.Server)
	}
	return all, nil
}
