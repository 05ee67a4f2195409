package web

import (
	"context"
	"net/netip"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/lookout"
	"github.com/hquorum/hquorum/internal/hbase/probe"
	"github.com/hquorum/hquorum/internal/shim"
)

// Checks configures the health checks that a Site runs against HBase's servers in the background.
type Checks struct {
	// On enables the checks.
	On bool
	// Counters is that of probe.Options.
	Counters bool
	// Networks lists the networks in which a server may be called even though its connection to the quorum comes from
	// another address.
	Networks []netip.Prefix
	// Server is the hquorum server in this process. It is nil if the Site shows another quorum.
	Server *shim.Server
}

// check calls HBase's servers for the doctor until ctx ends.
func check(ctx context.Context, o Options) {
	l, c := o.Lookout, o.Checks
	q := probe.Quorum{
		Away: l.Away, Networks: c.Networks,
		Origins: func(ctx context.Context) map[hbasemodel.SessionID]netip.Addr { return origins(ctx, l, c.Server) },
		Advice:  "allow the word cons in ZooKeeper's 4lw.commands.whitelist, or add its network to --hbase-networks",
	}
	if c.Server != nil {
		q.Board, q.Advice = c.Server.Notes(), "add its network to --crash-detection-networks"
	}
	log := o.Log.With().Str("part", "checks").Logger()
	o.HBase.Log = log
	probe.New(probe.Options{
		Model: l.Model(), Named: o.Named, RPC: o.HBase, Counters: c.Counters, Changed: l.Reexamine, Log: log,
	}).Run(ctx, q)
}

// origins returns the client address of each session. server may be nil. If it is not, the result includes the
// sessions of the other members.
func origins(ctx context.Context, l *lookout.Lookout, server *shim.Server) map[hbasemodel.SessionID]netip.Addr {
	all := map[hbasemodel.SessionID]netip.Addr{}
	add := func(id hbasemodel.SessionID, address string) {
		if from, err := netip.ParseAddrPort(address); err == nil {
			all[id] = from.Addr().Unmap()
		}
	}
	if server != nil {
		for id, address := range server.Origins() {
			add(hbasemodel.SessionID(id), address)
		}
	}
	if len(all) > 0 {
		return all
	}
	if sessions, err := l.Sessions(ctx); err == nil {
		for _, s := range sessions.Rows {
			add(s.ID, s.Address)
		}
	}
	return all
}
