package cli

import (
	"context"
	"fmt"
	"net/netip"
	"slices"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/probe"
	"github.com/hquorum/hquorum/internal/web"
)

// calledBy returns which of HBase's servers a command calls before it answers, or nil if it calls none. This applies
// only to --zk, because an hquorum server has already called them.
func calledBy(command string) probe.Wanted {
	switch command {
	case "doctor", "status":
		return func(payload.ServerName, bool) bool { return true }
	case "masters", "tables", "namespaces", "switches", "replication":
		return func(_ payload.ServerName, active bool) bool { return active }
	}
	return nil
}

// call calls the wanted HBase servers once, and passes their answers to the lookout.
func (o *options) call(ctx context.Context, l *monitor.Monitor, wanted probe.Wanted) {
	if wanted == nil || o.hbase == nil || !o.hbase.checks {
		return
	}
	probe.New(probe.Options{
		Model: l.Model(), Parent: o.cluster, Named: o.named(), RPC: o.hbase.Options(zerolog.Nop()),
		Counters: o.hbase.counters, Changed: l.Reevaluate,
	}).Once(ctx, o.timeout, wanted)
}

// named returns the parent of the cluster that the user has named, if any.
func (o *options) named() []string {
	if o.cluster == "" {
		return nil
	}
	return []string{o.cluster}
}

// caller returns a function for regions.Options.Call.
func (o *options) caller(l *monitor.Monitor) func(context.Context, []payload.ServerName) {
	return func(ctx context.Context, servers []payload.ServerName) {
		o.call(ctx, l, func(s payload.ServerName, _ bool) bool { return slices.Contains(servers, s) })
	}
}

// dashboardChecks returns the settings with which hquorum dashboard calls HBase's servers.
func dashboardChecks(c *HBaseCredentials, networks []string) (web.Checks, error) {
	checks := web.Checks{On: c.checks, Counters: c.counters}
	for _, text := range networks {
		network, err := netip.ParsePrefix(text)
		if err != nil {
			return checks, fmt.Errorf("--hbase-networks %q is not a network, such as 10.2.0.0/16", text)
		}
		checks.Networks = append(checks.Networks, network)
	}
	return checks, nil
}
