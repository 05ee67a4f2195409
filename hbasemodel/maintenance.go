package hbasemodel

import (
	"time"

	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// Maintenance is a tool that holds the balancer, the normalizer and the janitor
// back while it works: one of master-maintenance (hbck 1: HBaseFsck).
type Maintenance struct {
	Name    string    `json:"name"`
	Since   time.Time `json:"since,omitzero"`
	Session SessionID `json:"session,omitzero"`
	Origin  Origin    `json:"origin"`
}

func (c *cluster) maintaining(n *node) *Maintenance {
	return &Maintenance{Name: n.name, Since: n.origin.Ctime, Session: n.origin.Session, Origin: n.origin}
}

// Group is a group of region servers: one of rsgroup (RSGroupInfoManagerImpl), a
// copy of hbase:rsgroup.
type Group struct {
	Name string `json:"name"`
	// Servers are host:port.
	Servers []string `json:"servers"`
	Tables  []string `json:"tables"`
	Origin  Origin   `json:"origin"`
}

func (c *cluster) group(n *node) *Group {
	g := as[znodes.RSGroup](n)
	row := &Group{Name: n.name, Origin: n.origin}
	for _, s := range g.Servers {
		row.Servers = append(row.Servers, s.Address())
	}
	for _, t := range g.Tables {
		row.Tables = append(row.Tables, t.String())
	}
	return row
}
