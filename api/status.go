package api

import (
	"context"
	"errors"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/doctor"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// maxStatusDepartures is how many departures, and how many losses, a ClusterStatus has at most.
const maxStatusDepartures = 5

// Status is the answer to /v1/status: the quorum and its clusters at a glance.
type Status struct {
	State    State             `json:"state"`
	About    *About            `json:"about,omitempty" doc:"missing while the quorum is unreachable"`
	Members  *apitypes.Members `json:"members,omitempty" doc:"missing for a ZooKeeper, and in the past"`
	Clusters []ClusterStatus   `json:"clusters" doc:"without jobs, if there is an HBase"`

	AbsentMembers []string `json:"absentMembers,omitempty" doc:"on an external etcd: down, and no longer listed"`
}

// ClusterStatus is a cluster in a Status.
type ClusterStatus struct {
	Cluster   *hbasemodel.Cluster        `json:"cluster"`
	Verdict   doctor.Verdict             `json:"verdict" doc:"whether the cluster is healthy, and what is missing"`
	Losses    []*apitypes.Loss           `json:"losses" doc:"the last five groups of servers that left together, the latest first"` //nolint:lll // a tag
	Left      int                        `json:"left" doc:"how many departures are known"`
	Active    *hbasemodel.Master         `json:"active,omitempty" doc:"missing if no master is active"`
	Backups   []*hbasemodel.Master       `json:"backups"`
	Term      *hbasemodel.Term           `json:"term,omitempty" doc:"that of the active master"`
	Meta      []*hbasemodel.MetaLocation `json:"meta"`
	Anomalies []doctor.Anomaly           `json:"anomalies" doc:"the worst first"`
	Examined  time.Time                  `json:"examined,omitzero" doc:"when the doctor last checked; missing before the first check"`

	Procedures *hbasemodel.MasterProcedures `json:"procedures,omitempty" doc:"missing unless the master listed them"`
	Silenced   []doctor.Anomaly             `json:"silenced,omitempty" doc:"findings that do not count"`

	RegionsCounted   time.Time `json:"regionsCounted,omitzero" doc:"when the verdict's regions were counted"`
	ProceduresListed time.Time `json:"proceduresListed,omitzero" doc:"when the master listed the procedures"`

	PeerStatus []hbasemodel.PeerStatus `json:"peerStatus,omitempty" doc:"whether each replication peer keeps up"`

	Absent []string `json:"absent,omitempty" doc:"servers that have left, and are neither back, replaced nor cleared"`

	ConfirmedAgoMs int64 `json:"confirmedAgoMs,omitempty" doc:"age of the oldest answer; missing if a server gave none"`

	MasterTroubles map[string]string `json:"masterTroubles,omitempty" doc:"why a master does not answer, by full name"`
}

type statusInput struct {
	Parent string `query:"parent" doc:"only the cluster or job with this parent znode, such as /hbase"`
}

// status registers /v1/status.
func (s *service) status(api quorumAPI) {
	const summary = "The quorum and its clusters at a glance"
	askQuorum(api, "/v1/status", tagQuorum, summary, func(ctx context.Context, in *statusInput) (*Status, error) {
		answer := &Status{State: *s.currentState(), Members: s.l.Members(), Clusters: []ClusterStatus{}}
		answer.AbsentMembers = s.l.ForgottenMembers(answer.Members)
		switch about, err := s.l.About(ctx); {
		case err == nil:
			answer.About = &About{answer.State.State, about}
		case !errors.Is(err, monitor.ErrAway):
			return nil, err
		}
		var sessions []*hbasemodel.Session
		if all, err := s.l.Sessions(ctx); err == nil { // without sessions, servers are grouped by name alone
			sessions = all.Rows
		}
		clusters := s.l.Model().Clusters()
		if in.Parent == "" {
			clusters = hbasemodel.WithoutJobs(clusters)
		}
		for _, c := range clusters {
			if in.Parent != "" && c.Parent != in.Parent {
				continue
			}
			if one, err := s.clusterStatus(c.Parent, sessions); err == nil { // else it was just removed
				answer.Clusters = append(answer.Clusters, *one)
			}
		}
		return answer, nil
	})
}

func (s *service) clusterStatus(parent string, sessions []*hbasemodel.Session) (*ClusterStatus, error) {
	now, err := s.l.Model().Snapshot(parent)
	if err != nil {
		return nil, err
	}
	wrong, err := s.l.Anomalies(parent)
	if err != nil {
		return nil, err
	}
	peers, err := s.l.Peers(parent)
	if err != nil {
		return nil, err
	}
	dead := full(now.Departures.Rows)
	losses := incident.Losses(now, dead, sessions)
	c := &ClusterStatus{
		Verdict:   wrong.Verdict,
		Losses:    losses[:min(len(losses), maxStatusDepartures)],
		Left:      len(dead),
		Cluster:   now.Cluster,
		Active:    now.Masters.Active,
		Backups:   full(now.Masters.Backups),
		Meta:      full(now.Meta.Rows),
		Anomalies: wrong.Rows,
		Silenced:  wrong.Silenced,
		Examined:  wrong.Examined,
	}
	c.Absent, c.MasterTroubles = c.Verdict.Absent, map[string]string{}
	if at := c.Verdict.Confirmed; !at.IsZero() {
		c.ConfirmedAgoMs = max(s.l.Now().Sub(at).Milliseconds(), 1)
	}
	for name, trouble := range serverstate.MasterTroubles(now, sessions) {
		c.MasterTroubles[name] = string(trouble)
	}
	c.Procedures, c.PeerStatus = now.MasterProcedures(), peers
	if c.Procedures != nil {
		c.ProceduresListed = now.Probes.Master.At
	}
	if c.Verdict.Regions != nil && now.Probes != nil && now.Probes.Census != nil {
		c.RegionsCounted = now.Probes.Census.At
	}
	if c.Active != nil && len(now.Terms.Rows) > 0 {
		c.Term = now.Terms.Rows[0]
	}
	return c, nil
}
