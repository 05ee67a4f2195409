package api

import (
	"context"
	"path"
	"strings"
	"unicode"

	"github.com/danielgtaylor/huma/v2"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/doctor"
)

// clusterPath is where a cluster's operations are.
const clusterPath = "/v1/clusters/{cluster}"

// ClusterInput names a cluster. It and the other inputs are exported because huma finds
// only such fields.
type ClusterInput struct {
	Cluster string `path:"cluster" maxLength:"1024" doc:"the cluster's parent znode without its first slash, URL-escaped: hbase for /hbase, a%2Fb for /a/b" example:"hbase"`
}

// Resolve refuses what is no path of a znode (huma.Resolver).
func (o *ClusterInput) Resolve(huma.Context) []error {
	parent := o.parent()
	if parent != "/" && path.Clean(parent) == parent && !strings.ContainsFunc(parent, unicode.IsControl) {
		return nil
	}
	return []error{huma.Error400BadRequest("the cluster's path is its parent znode without the first slash, such as hbase")}
}

func (o *ClusterInput) parent() string { return "/" + o.Cluster }

var _ huma.Resolver = (*ClusterInput)(nil)

// ofCluster is a question about a cluster: a ClusterInput is in it.
type ofCluster[I any] interface {
	*I
	parent() string
}

// clusters registers what there is of clusters at once.
func (s *service) clusters(api huma.API) {
	get(api, "/v1/clusters", tagCluster, "The clusters in this quorum", func(context.Context, *struct{}) (*Clusters, error) {
		return &Clusters{State: s.l.State(), Rows: s.l.Model().Clusters()}, nil
	})
	get(api, clusterPath, tagCluster, "A cluster: is it up, who is master, where is hbase:meta, what is wrong", func(_ context.Context, in *ClusterInput) (*Summary, error) {
		now, err1 := s.l.Model().Snapshot(in.parent())
		wrong, err2 := s.l.Anomalies(in.parent())
		if err1 != nil || err2 != nil { // it is gone, perhaps since the first was asked
			return nil, s.unknown(in.parent())
		}
		return &Summary{
			State: s.l.State(), Cluster: now.Cluster, Master: now.Masters.Active, Meta: full(now.Meta.Rows), Anomalies: doctor.Count(wrong.Rows),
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
