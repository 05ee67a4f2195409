package api

import (
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/doctor"
)

// State is the answer to /v1/state.
type State struct {
	hbasemodel.State
	// Observed is what the views show, nil where nothing was seen yet.
	Observed *hbasemodel.Observed `json:"observed,omitempty" doc:"the state of the quorum that the views show; missing where nothing was seen yet"`
	// LastEvent is the id of the last event: who reads views and then follows the
	// events behind it misses nothing.
	LastEvent uint64 `json:"lastEvent" doc:"the id of the last event: read views, then follow the events after it, and nothing is missed"`
}

// About is the answer to /v1/about.
type About struct {
	State hbasemodel.State `json:"state"`
	hbasemodel.About
}

// Clusters is the answer to /v1/clusters.
type Clusters struct {
	State hbasemodel.State      `json:"state"`
	Rows  []*hbasemodel.Cluster `json:"rows"`
}

// Summary is the answer to /v1/clusters/{cluster}: the first things to know.
type Summary struct {
	State     hbasemodel.State           `json:"state"`
	Cluster   *hbasemodel.Cluster        `json:"cluster"`
	Master    *hbasemodel.Master         `json:"master,omitempty" doc:"the active one; missing where there is none"`
	Meta      []*hbasemodel.MetaLocation `json:"meta"`
	Anomalies doctor.Tally               `json:"anomalies"`
}

// List is rows of one kind: hbasemodel's View of them, or a part of it.
type List[R any] struct {
	State    hbasemodel.State    `json:"state"`
	Observed hbasemodel.Observed `json:"observed"`
	Keeping  hbasemodel.Keeping  `json:"keeping"`
	// Total counts the rows that fit, those on other pages too.
	Total int `json:"total" doc:"how many rows match, on all pages"`
	// Next is to be asked for as after, empty where there is no more.
	Next string `json:"next,omitempty" doc:"ask for the next page with after=this; missing on the last"`
	Rows []*R   `json:"rows"`
}

// Procedures is the answer to …/procedures. Its rows are the snapshots, flushes and log rolls that have znodes.
type Procedures struct {
	List[hbasemodel.Procedure]
	Master *hbasemodel.MasterProcedures `json:"master,omitempty" doc:"missing unless the master listed its procedures"`
	Listed time.Time                    `json:"listed,omitzero" doc:"when the master listed them"`
}

// Masters is the answer to …/master.
type Masters struct {
	State    hbasemodel.State                  `json:"state"`
	Observed hbasemodel.Observed               `json:"observed"`
	Active   *hbasemodel.Master                `json:"active,omitempty" doc:"missing if no master is active"`
	Backups  []*hbasemodel.Master              `json:"backups"`
	Terms    *hbasemodel.View[hbasemodel.Term] `json:"terms"`
	// BackupsHidden is as in hbasemodel.Masters.
	BackupsHidden bool `json:"backupsHidden,omitempty" doc:"ACLs hide the list of backups"`
}

// Backups is the answer to …/backup-masters.
type Backups struct {
	State    hbasemodel.State     `json:"state"`
	Observed hbasemodel.Observed  `json:"observed"`
	Rows     []*hbasemodel.Master `json:"rows"`
	Hidden   bool                 `json:"hidden,omitempty" doc:"ACLs hide the list"`
}

// RegionServers is the answer to …/regionservers.
type RegionServers struct {
	List[hbasemodel.RegionServer]
	Reported
}

// Reported describes the figures in an answer that the region servers have reported to the master.
type Reported struct {
	ReportedAt time.Time              `json:"reportedAt,omitzero" doc:"when the master was asked for the load"`
	Busiest    *hbasemodel.RegionLoad `json:"busiestRegion,omitempty" doc:"the cluster's, by requests per second"`
}

// Tables is the answer to …/tables.
type Tables struct {
	List[hbasemodel.Table]
	Reported
	Source hbasemodel.TableSource `json:"source" enum:"truth,mirror,none" doc:"the role of these states: HBase 1.x relies on them, 2.x only mirrors them"`
}

// Replication is the answer to …/replication.
type Replication struct {
	State hbasemodel.State `json:"state"`
	*hbasemodel.Replication
	PeerStatus []hbasemodel.PeerStatus `json:"peerStatus" doc:"whether each peer keeps up"`
}

// Switches is the answer to …/switches.
type Switches struct {
	State hbasemodel.State `json:"state"`
	*hbasemodel.Switches
}

// Security is the answer to …/security.
type Security struct {
	State hbasemodel.State `json:"state"`
	*hbasemodel.Security
}

// Sizes is the answer to …/sizes.
type Sizes struct {
	State hbasemodel.State `json:"state"`
	*hbasemodel.Sizes
}

// Anomalies is the answer to …/anomalies.
type Anomalies struct {
	State hbasemodel.State `json:"state"`
	*doctor.Anomalies
}

// Rules is the answer to /v1/rules.
type Rules struct {
	Rows []doctor.Rule `json:"rows"`
}

// Sessions is the answer to /v1/sessions.
type Sessions struct {
	State hbasemodel.State `json:"state"`
	*apitypes.Sessions
}

// Watches is the answer to /v1/watches.
type Watches struct {
	State hbasemodel.State `json:"state"`
	*apitypes.Watches
}

// Others is the answer to /v1/others.
type Others struct {
	State hbasemodel.State `json:"state"`
	*apitypes.Others
}

// Traffic is the answer to /v1/traffic.
type Traffic struct {
	State hbasemodel.State `json:"state"`
	*apitypes.Traffic
}

// Events is the answer to …/events where no stream is asked for.
type Events struct {
	State hbasemodel.State `json:"state"`
	// Missed: events between the one that was asked for and these are gone.
	Missed bool `json:"missed" doc:"events after the requested one may have been skipped; read the views again"`
	// Last is to be asked for as after, to go on.
	Last uint64             `json:"last" doc:"ask for what follows with after=this"`
	Rows []hbasemodel.Event `json:"rows"`
}

// Missed is the data of the event named missed.
type Missed struct {
	// After is the id that was asked for.
	After uint64 `json:"after"`
}

// History is the answer to /v1/history.
type History struct {
	State hbasemodel.State `json:"state"`
	*apitypes.History
}

// Difference is the answer to /v1/diff.
type Difference struct {
	State hbasemodel.State `json:"state"`
	*apitypes.Difference
}

// Incident is the answer to …/incident.
type Incident struct {
	State hbasemodel.State `json:"state"`
	*apitypes.Incident
}

// Tree is the answer to /v1/tree.
type Tree struct {
	State hbasemodel.State `json:"state"`
	// Cut: there is more than was asked for.
	Cut  bool     `json:"cut" doc:"there are more znodes than limit"`
	Rows []Branch `json:"rows" doc:"parents before their children, which are sorted"`
}

// Branch is a znode of a Tree.
type Branch struct {
	Path     string               `json:"path"`
	Depth    int                  `json:"depth" doc:"0 for the path that was asked for"`
	Children int                  `json:"children" doc:"how many there are, shown or not"`
	Bytes    int                  `json:"bytes" doc:"of the data"`
	Session  hbasemodel.SessionID `json:"session,omitzero" doc:"the owner of an ephemeral znode"`
	Kind     string               `json:"kind,omitempty" doc:"what HBase uses it for"`
	Summary  string               `json:"summary,omitempty" doc:"what the data mean, in one line"`
	Problem  string               `json:"problem,omitempty" doc:"why the data cannot be decoded"`
}
