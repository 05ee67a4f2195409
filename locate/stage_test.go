package locate

import (
	"fmt"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// stage is a cluster: its znodes, which a model shows, and region servers that know hbase:meta.
type stage struct {
	*fakehbase.HBase
	*sourcetest.Quorum
	t     testing.TB
	model *hbasemodel.Model
}

// begin has the model show a cluster without servers.
func (s *stage) begin() {
	s.Quorum = sourcetest.NewQuorum(time.Now)
	s.Write("/hbase/hbaseid", payload.ClusterID{ID: "x"}, 0)
	s.Tell(s.model)
}

func (s *stage) join(server payload.ServerName) {
	s.Write("/hbase/rs/"+server.String(), payload.RegionServerInfo{}, 7)
}

func (s *stage) leave(server payload.ServerName) { s.Delete("/hbase/rs/" + server.String()) }

// meta says where hbase:meta is.
func (s *stage) meta(server payload.ServerName) {
	s.Write("/hbase/meta-region-server", payload.MetaRegionServer{Server: server, State: payload.RegionOpen}, 0)
}

// set makes these the regions of the cluster.
func (s *stage) set(regions ...fakehbase.Region) { s.Set(regions, nil) }

// asked counts the questions to hbase:meta.
func (s *stage) asked() int {
	scans, _ := s.HBase.Asked()
	return scans
}

func (s *stage) locator(o Options) *Locator {
	s.t.Helper()
	if o.Source == nil {
		o.Model = s.model
	}
	o.Retries.Pause = time.Millisecond
	l, err := New(o)
	if err != nil {
		s.t.Fatal(err)
	}
	l.patience = time.Hour // a busy machine must not get stale answers
	s.t.Cleanup(l.Close)
	return l
}

var (
	t1, t2 = payload.TableName{Namespace: "default", Qualifier: "t1"}, payload.TableName{Namespace: "ns", Qualifier: "t2"}
	rs1    = payload.ServerName{Host: "a", Port: 16020, StartCode: 1}
	rs2    = payload.ServerName{Host: "b", Port: 16020, StartCode: 2}
)

// three regions of t1, one of t2.
func usual() []fakehbase.Region {
	return []fakehbase.Region{
		{Table: t2, ID: 9, Server: rs2, State: "OPEN"},
		{Table: t1, End: "g", ID: 1, Server: rs1, State: "OPEN"},
		{Table: t1, Start: "g", End: "p,q", ID: 2, Server: rs2},
		{Table: t1, Start: "p,q", ID: 3, Server: rs1, State: "OPEN"},
	}
}

// small is a cluster that runs.
func small(t testing.TB) (s *stage, meta payload.ServerName) {
	s = &stage{HBase: fakehbase.Start(t), t: t, model: hbasemodel.New(hbasemodel.Options{Parents: []string{"/hbase"}})}
	s.begin()
	meta = s.Meta
	s.join(meta)
	s.join(rs1)
	s.join(rs2)
	s.meta(meta)
	s.set(usual()...)
	return s, meta
}

// text is what matters of a location.
func text(at Location, err error) string {
	if err != nil {
		return err.Error()
	}
	cached := ""
	if at.Cached {
		cached = " cached"
	}
	return fmt.Sprintf("[%s,%s) %s %s %s%s", at.Start, at.End, at.Server, at.Liveness, at.State, cached)
}
