package monitor

import (
	"context"
	"net/netip"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/hbaseclient"
	"github.com/hquorum/hquorum/internal/monitor/probe"
	"github.com/hquorum/hquorum/internal/monitor/regions"
)

// This file lets a Monitor call HBase's own servers: for region look-ups, and for the doctor's probes. hquorum serve,
// hquorum dashboard and Go programs all use it, so they make the same calls and trust the same clusters.

// HBaseOptions configure the calls to HBase's servers.
type HBaseOptions struct {
	// RPC, Named and Counters are passed on to probe.Options.
	RPC      hbaserpc.Options
	Named    []string
	Counters bool
	// Networks is passed on to probe.Quorum.
	Networks []netip.Prefix
	// Member is the hquorum server in this process, or nil.
	Member *ProbingMember
	Log    zerolog.Logger
}

// ProbingMember is what a server of the quorum contributes to the checks.
type ProbingMember struct {
	Notes probe.Notes
	// Origins returns the client address of each session, including those of the other members.
	Origins func() map[hbasemodel.SessionID]string
}

// AttachLocators creates a locator pool for l, and returns it. Call it before Check, and before l is served. The caller
// closes the pool.
func (o HBaseOptions) AttachLocators(l *Monitor) *regions.Pool {
	if hbaseclient.HasCredentials(o.RPC) { // before the first call, because the history has earlier answers
		l.Model().Writer().NoteLogin("")
	}
	o.RPC.Log = o.Log.With().Str("part", "atlas").Logger()
	a := regions.New(regions.Options{
		Model: l.Model(), Away: l.Away, RPC: o.RPC, Log: o.RPC.Log,
		ClusterRPC: hbaseclient.Trust{Model: l.Model(), Named: o.Named}.Options,
	})
	l.UseLocators(a)
	return a
}

// Check calls HBase's servers for the doctor of l, until ctx ends.
func (o HBaseOptions) Check(ctx context.Context, l *Monitor) {
	q := probe.Quorum{
		Away: l.Away, Networks: o.Networks,
		Origins: func(ctx context.Context) map[hbasemodel.SessionID]netip.Addr { return o.Origins(ctx, l) },
		Advice: "allow the words cons and dump in the quorum's 4lw.commands.whitelist, or add its network to " +
			textfmt.FlagOrField("--hbase-networks", "lookout.Options.Networks"),
	}
	if o.Member != nil {
		q.Notes, q.Advice = o.Member.Notes, "add its network to --crash-detection-networks"
	}
	o.RPC.Log = o.Log.With().Str("part", "checks").Logger()
	probe.New(probe.Options{
		Model: l.Model(), Named: o.Named, RPC: o.RPC, Counters: o.Counters, Changed: l.Reevaluate, Log: o.RPC.Log,
	}).Run(ctx, q)
}

// Origins returns the client address of each session, as far as it is known.
func (o HBaseOptions) Origins(ctx context.Context, l *Monitor) map[hbasemodel.SessionID]netip.Addr {
	all := map[hbasemodel.SessionID]netip.Addr{}
	add := func(id hbasemodel.SessionID, address string) {
		if from, err := netip.ParseAddrPort(address); err == nil {
			all[id] = from.Addr().Unmap()
		}
	}
	var addresses map[hbasemodel.SessionID]string
	if o.Member != nil {
		addresses = o.Member.Origins()
	} else {
		addresses = l.Origins(ctx)
	}
	for id, address := range addresses {
		add(id, address)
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

// UseLocators makes the pool a serve the look-ups of l and its views. Call it before l is served. The caller closes a.
func (l *Monitor) UseLocators(a *regions.Pool) { l.locators.Store(a) }

// Locators returns the locator pool, restricted to what this view may see. It returns nil if there is no pool.
func (l *Monitor) Locators() *regions.Pool { return l.locators.Load().For(l.model) }

// WantVerdict signals that a caller needs the verdict, so that Run starts Options.Checks.
func (l *Monitor) WantVerdict() { l.wantOnce.Do(func() { close(l.verdictWanted) }) }

// checkIfWanted runs Options.Checks from the first call of WantVerdict until ctx ends.
func (l *Monitor) checkIfWanted(ctx context.Context) {
	select {
	case <-l.verdictWanted:
		l.o.Checks(ctx, l.base)
	case <-ctx.Done():
	}
}
