package dashboard

import (
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file supplies the masters' part of the picture of the cluster.

// masterTile is a master in the picture. Master is nil if it has left.
type masterTile struct {
	*hbasemodel.Master
	Server     payload.ServerName
	Active     bool
	Trouble    serverstate.Trouble
	Left, Fate string
	// Failover is the term of an active master that has taken over within the last hour, or nil.
	Failover *hbasemodel.Term
}

// Masters returns the tiles of the active master, the backups, and the masters that are missing.
func (v *pageView) Masters() (all []masterTile) {
	masters, troubles := v.Snapshot.Masters, serverstate.MasterTroubles(v.Snapshot, v.knownSessions())
	add := func(m *hbasemodel.Master) {
		all = append(all, masterTile{
			Master: m, Server: m.Server, Active: m == masters.Active, Trouble: troubles[m.Server.String()],
		})
	}
	if masters.Active != nil {
		add(masters.Active)
		if t := v.Snapshot.Terms.Rows; len(t) > 0 && t[0].TakeoverMs > 0 && v.now.Sub(t[0].Since) < time.Hour {
			all[0].Failover = t[0]
		}
	}
	for _, m := range masters.Backups {
		if !m.AlsoActive {
			add(m)
		}
	}
	for _, l := range serverstate.MissingMasters(v.Snapshot, v.now) {
		t := masterTile{Server: l.Server}
		t.Left, t.Fate = fateOf(l)
		all = append(all, t)
	}
	return all
}

// HasBackup reports whether a backup master is known to wait.
func (v *pageView) HasBackup() bool {
	return slices.ContainsFunc(v.Snapshot.Masters.Backups, func(m *hbasemodel.Master) bool { return !m.AlsoActive })
}
