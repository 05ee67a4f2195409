package api

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/web/params"
)

// view registers a view of a cluster. Whatever the model answers an error to is a
// cluster that it does not know.
func view[I any, P ofCluster[I], V, A any](s *service, api huma.API, name, summary string, read func(*hbasemodel.Model, string) (*V, error), answer func(P, *V) *A) {
	get(api, clusterPath+name, tagCluster, summary, func(_ context.Context, in *I) (*A, error) {
		v, err := read(s.l.Model(), P(in).Parent())
		if err != nil {
			return nil, s.unknown(P(in).Parent())
		}
		return answer(in, v), nil
	})
}

// plain registers a view that is not cut.
func plain[V, A any](s *service, api huma.API, name, summary string, read func(*hbasemodel.Model, string) (*V, error), answer func(*V) *A) {
	view(s, api, name, summary, read, func(_ *params.ClusterInput, v *V) *A { return answer(v) })
}

// rows registers a view that is nothing but rows.
func rows[R any](s *service, api huma.API, name, summary string, read func(*hbasemodel.Model, string) (*hbasemodel.View[R], error)) {
	plain(s, api, name, summary, read, func(v *hbasemodel.View[R]) *List[R] { return list(s.l.State(), v) })
}

// views registers what there is of one cluster.
func (s *service) views(api huma.API) {
	s.masters(api)
	s.servers(api)
	s.tables(api)
	rows(s, api, "/meta", "Where hbase:meta is", (*hbasemodel.Model).MetaLocations)
	rows(s, api, "/namespaces", "Namespaces", (*hbasemodel.Model).Namespaces)
	plain(s, api, "/procedures", "The master's procedures, and the snapshots and flushes that use znodes",
		(*hbasemodel.Model).Snapshot, s.procedures)
	rows(s, api, "/splitwal", "WALs of dead servers that are to be split", (*hbasemodel.Model).SplitTasks)
	rows(s, api, "/recovering", "Regions whose edits are being replayed, HBase 1.x", (*hbasemodel.Model).RecoveringRegions)
	rows(s, api, "/draining", "Region servers that take no more regions", (*hbasemodel.Model).Draining)
	rows(s, api, "/maintenance", "Tools that have paused the balancer", (*hbasemodel.Model).Maintenance)
	rows(s, api, "/groups", "Groups of region servers", (*hbasemodel.Model).Groups)
	rows(s, api, "/transitions", "Regions in transition, HBase 1.x", (*hbasemodel.Model).Transitions)
	rows(s, api, "/table-locks", "Locks of tables, HBase 1.x", (*hbasemodel.Model).TableLocks)
	get(api, clusterPath+"/replication", tagCluster, "Peers, their lag, and the queues of WALs that wait for them",
		func(_ context.Context, in *params.ClusterInput) (*Replication, error) {
			v, err1 := s.l.Model().Replication(in.Parent())
			peers, err2 := s.l.Peers(in.Parent())
			if err1 != nil || err2 != nil {
				return nil, s.unknown(in.Parent())
			}
			return &Replication{State: s.l.State(), Replication: v, PeerStatus: peers}, nil
		})
	plain(s, api, "/replication/orphans", "Queues of peers that do not exist: nothing ships them, and their WALs stay", (*hbasemodel.Model).Replication, func(v *hbasemodel.Replication) *List[hbasemodel.Queue] {
		orphans := v.Queues
		orphans.Rows = v.Orphans()
		return list(s.l.State(), &orphans)
	})
	plain(s, api, "/switches", "The master's switches", (*hbasemodel.Model).Switches, func(v *hbasemodel.Switches) *Switches {
		return &Switches{s.l.State(), v}
	})
	plain(s, api, "/security", "The cluster's security settings: names and counts, never a secret", (*hbasemodel.Model).Security, func(v *hbasemodel.Security) *Security {
		return &Security{s.l.State(), v}
	})
	plain(s, api, "/sizes", "The longest lists of children and the largest znodes: what comes closest to jute.maxbuffer", (*hbasemodel.Model).Sizes, func(v *hbasemodel.Sizes) *Sizes {
		return &Sizes{s.l.State(), v}
	})
	get(api, clusterPath+"/anomalies", tagCluster, "What is wrong, the worst first, and what to do",
		func(_ context.Context, in *params.ClusterInput) (*Anomalies, error) {
			a, err := s.l.Anomalies(in.Parent())
			if err != nil {
				return nil, s.unknown(in.Parent())
			}
			return &Anomalies{s.l.State(), a}, nil
		})
}

func (s *service) procedures(v *hbasemodel.Snapshot) *Procedures {
	all := &Procedures{List: *list(s.l.State(), v.Procedures), Master: v.MasterProcedures()}
	if all.Master != nil {
		all.Listed = v.Probes.Master.At
	}
	switch k := &all.Keeping; {
	case k.Availability != hbasemodel.NotKept || k.Hidden:
	case all.Master != nil:
		k.Availability = hbasemodel.Absent
	default:
		k.Reason += ", and no master has listed its procedures"
	}
	return all
}

func (s *service) masters(api huma.API) {
	plain(s, api, "/master", "The active master, its backups, and earlier masters", (*hbasemodel.Model).Snapshot, func(v *hbasemodel.Snapshot) *Masters {
		m := v.Masters
		return &Masters{
			State: s.l.State(), Observed: m.Observed, Active: m.Active, Backups: full(m.Backups), Terms: v.Terms,
			BackupsHidden: m.BackupsHidden,
		}
	})
	plain(s, api, "/backup-masters", "The masters that wait to be elected", (*hbasemodel.Model).Masters, func(v *hbasemodel.Masters) *Backups {
		return &Backups{State: s.l.State(), Observed: v.Observed, Rows: full(v.Backups), Hidden: v.BackupsHidden}
	})
}

// someServers asks for region servers.
type someServers struct {
	params.ClusterInput
	params.PageInput
	Draining string `query:"draining" enum:"true,false" doc:"only servers that are draining, or only the others"`
}

// serverRegions asks for the regions of a server.
type serverRegions struct {
	params.ClusterInput
	params.LimitInput
	Server string `path:"server" maxLength:"1024" doc:"the server's full name" example:"rs1,16020,1772359200000"`
}

// reports returns the current reports of a cluster's region servers. They are empty if there are none.
func (s *service) reports(parent string) (*hbasemodel.Reports, Reported) {
	probes, _ := s.l.Model().Probes(parent) // nil if the cluster has just been removed
	r := cmp.Or(probes.CurrentReports(s.l.Now()), &hbasemodel.Reports{})
	return r, Reported{ReportedAt: r.At, Busiest: r.Busiest}
}

// someDead asks for those that left.
type someDead struct {
	params.ClusterInput
	params.LimitInput
	Role  hbasemodel.Role `query:"role" enum:"master,backup-master,region-server" doc:"only this role"`
	Since time.Time       `query:"since" doc:"only servers that left at or after this time"`
}

func (s *service) servers(api huma.API) {
	view(s, api, "/regionservers", "The live region servers, and their load", (*hbasemodel.Model).RegionServers,
		func(in *someServers, v *hbasemodel.View[hbasemodel.RegionServer]) *RegionServers {
			l := list(s.l.State(), v)
			var fits func(*hbasemodel.RegionServer) bool
			if in.Draining != "" {
				fits = func(r *hbasemodel.RegionServer) bool { return r.Draining == (in.Draining == "true") }
			}
			only(l, in.PageInput, func(r *hbasemodel.RegionServer) string { return r.Name }, fits)
			probes, _ := s.l.Model().Probes(in.Parent()) // nil if the cluster has just been removed
			census := probes.CurrentCensus(s.l.Now())
			reports, reported := s.reports(in.Parent())
			l.Rows = slices.Clone(l.Rows)
			for i, r := range l.Rows {
				l.Rows[i] = new(*r.Counted(census))
				if load, known := reports.Servers[r.Server.String()]; known {
					l.Rows[i].Load = &load
				}
			}
			return &RegionServers{*l, reported}
		})
	get(api, clusterPath+"/regionservers/{server}/regions", tagCluster, "The regions of a server, the busiest first",
		func(ctx context.Context, in *serverRegions) (*List[hbasemodel.RegionLoad], error) {
			server, err := payload.ParseServerName(in.Server)
			if err != nil {
				return nil, huma.Error400BadRequest("give the server's full name: " + err.Error())
			}
			v, err := s.l.RegionLoads(ctx, in.Parent(), sourceapi.RegionFilter{Servers: []string{server.String()}})
			if err != nil {
				return nil, s.unknown(in.Parent())
			}
			l := list(s.l.State(), v)
			cut(l, in.LimitInput)
			return l, nil
		})
	get(api, clusterPath+"/dead", tagCluster, "Which servers left and why, the latest first",
		func(ctx context.Context, in *someDead) (*List[hbasemodel.Leaver], error) {
			v, err := s.l.Model().Departures(in.Parent())
			if err != nil {
				return nil, s.unknown(in.Parent())
			}
			l := list(s.l.State(), v)
			if len(v.Rows) == 0 {
				l.Keeping = s.whyNoDepartures(ctx, v.Keeping)
			}
			if in.Role != "" || !in.Since.IsZero() {
				only(l, params.PageInput{}, func(r *hbasemodel.Leaver) string { return r.Name },
					func(r *hbasemodel.Leaver) bool {
						return (in.Role == "" || r.Role == in.Role) && !r.Left.Before(in.Since)
					})
			}
			cut(l, in.LimitInput)
			return l, nil
		})
}

// whyNoDepartures returns none, unless the quorum would not tell if a server had left.
func (s *service) whyNoDepartures(ctx context.Context, none hbasemodel.Keeping) hbasemodel.Keeping {
	about, err := s.l.About(ctx)
	if err != nil || about.KeepsDepartures { // the answer's state says that the quorum is away
		return none
	}
	why := "ZooKeeper does not record that" + textfmt.FlagOrField("; --zk-data reads it from ZooKeeper's files", "")
	if about.Kind == "hquorum" {
		why = "hquorum keeps no departures here, or hides them because of ACLs"
	}
	return hbasemodel.Keeping{Availability: hbasemodel.NotKept, Reason: "cannot tell which servers have left: " + why}
}

// someTables asks for tables.
type someTables struct {
	params.ClusterInput
	params.PageInput
	State string `query:"state" enum:"ENABLED,DISABLED,DISABLING,ENABLING" doc:"only tables in this state"`
}

func (s *service) tables(api huma.API) {
	view(s, api, "/tables", "Tables, their states and their load", (*hbasemodel.Model).Tables,
		func(in *someTables, v *hbasemodel.Tables) *Tables {
			t := &Tables{List: *list(s.l.State(), &v.View), Source: v.Source}
			var fits func(*hbasemodel.Table) bool
			if in.State != "" {
				fits = func(r *hbasemodel.Table) bool { return r.Origin.Problem == "" && r.State.String() == in.State }
			}
			only(&t.List, in.PageInput, func(r *hbasemodel.Table) string { return r.Name }, fits)
			reports, reported := s.reports(in.Parent())
			t.Rows, t.Reported = slices.Clone(t.Rows), reported
			for i, r := range t.Rows {
				if load, known := reports.Tables[r.Name]; known {
					t.Rows[i] = new(*r)
					t.Rows[i].Load = &load
				}
			}
			return t
		})
}
