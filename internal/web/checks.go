package web

import (
	"net/netip"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/zkserver"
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
	Server *zkserver.Server
}

// inquiry returns how the Site calls HBase's servers.
func (o Options) inquiry() monitor.HBaseOptions {
	c := o.Checks
	hbase := monitor.HBaseOptions{RPC: o.HBase, Named: o.Named, Counters: c.Counters, Networks: c.Networks, Log: o.Log}
	if c.Server != nil {
		hbase.Member = &monitor.ProbingMember{Board: c.Server.Notes(), Origins: c.origins}
	}
	return hbase
}

func (c Checks) origins() map[hbasemodel.SessionID]string {
	all := map[hbasemodel.SessionID]string{}
	for id, address := range c.Server.Origins() {
		all[hbasemodel.SessionID(id)] = address
	}
	return all
}
