package api

import (
	"context"

	"github.com/danielgtaylor/huma/v2"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/web/params"
)

// clusterPath is where a cluster's operations are.
const clusterPath = "/v1/clusters/{cluster}"

var _ huma.Resolver = (*params.ClusterInput)(nil)

// ofCluster is a question about a cluster: a ClusterInput is in it.
type ofCluster[I any] interface {
	*I
	Parent() string
}

// clusters registers what there is of clusters at once.
func (s *service) clusters(api huma.API) {
	get(api, "/v1/clusters", tagCluster, "The clusters in this quorum", func(context.Context, *struct{}) (*Clusters, error) {
		return &Clusters{State: s.l.State(), Rows: s.l.Model().Clusters()}, nil
	})
	get(api, clusterPath, tagCluster, "A cluster: is it up, who is master, where is hbase:meta, what is wrong",
		func(_ context.Context, in *params.ClusterInput) (*Summary, error) {
			now, err1 := s.l.Model().Snapshot(in.Parent())
			wrong, err2 := s.l.Anomalies(in.Parent())
			if err1 != nil || err2 != nil { // it is gone, perhaps since the first was asked
				return nil, s.unknown(in.Parent())
			}
			return &Summary{
				State: s.l.State(), Cluster: now.Cluster, Master: now.Masters.Active, Meta: full(now.Meta.Rows),
				Anomalies: doctor.Count(wrong.Rows),
			}, nil
		})
}

// full makes nil rows empty ones, which JSON tells apart.
func full[R any](rows []R) []R {
	if rows == nil {
		return []R{}
	}
	return rows
}

// list makes a List of a view.
func list[R any](state hbasemodel.State, v *hbasemodel.View[R]) *List[R] {
	return &List[R]{State: state, Observed: v.Observed, Keeping: v.Keeping, Total: len(v.Rows), Rows: full(v.Rows)}
}
