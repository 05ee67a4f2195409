package web

import (
	"context"
	"net"
	"net/netip"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbaseclient"
	"github.com/hquorum/hquorum/internal/monitor/probe"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/znode"
)

// explainExits asks HBase's masters why region servers have exited, until ctx ends. It needs Checks.Server.
func explainExits(ctx context.Context, o Options) {
	l, server, hbase := o.Lookout, o.Checks.Server, o.inquiry()
	probe.WatchAborts(ctx, probe.AbortOptions{
		Model: l.Model(),
		Record: func(ctx context.Context, exits []hbasemodel.Departure) error {
			var all []zkserver.Departure
			for _, d := range exits {
				all = append(all, zkserver.Departure{
					Session: znode.SessionID(d.Session), Since: d.Since,
					Exit: string(d.Exit), AbortReason: d.AbortReason,
				})
			}
			return server.RecordExits(ctx, all)
		},
		Ahead: func() (n int) {
			for id := range server.Notes().Peers("") {
				if id < server.Notes().ID() {
					n++
				}
			}
			return n
		},
		Origins:  func(ctx context.Context) map[hbasemodel.SessionID]netip.Addr { return hbase.Origins(ctx, l) },
		Networks: o.Checks.Networks,
		Resolve:  net.DefaultResolver.LookupNetIP,
		Credentials: func(parent string) hbaserpc.Options {
			return hbaseclient.Trust{Model: l.Model(), Named: o.Named}.Options(o.HBase, parent)
		},
		Log: o.Log.With().Str("part", "checks").Logger(),
	})
}
