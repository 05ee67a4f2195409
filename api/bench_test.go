package api

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	front "github.com/hquorum/hquorum/lookout"
)

// large is a cluster of 2,000 region servers and 20,000 tables.
func large() *sourcetest.Quorum {
	q := newQuorum()
	q.Write("/hbase/hbaseid", payload.ClusterID{ID: "x"}, 0)
	q.Write("/hbase/master", payload.Master{Server: active}, 1)
	version := &payload.VersionInfo{Version: "2.6.4"}
	for i := range 2000 {
		s := server(fmt.Sprintf("server%04d.example", i), 1700000000000)
		q.Write("/hbase/rs/"+s.String(), payload.RegionServerInfo{Version: version}, hbasemodel.SessionID(i+2))
		q.Put("/hbase/replication/rs/"+s.String()+"/1/"+s.Escaped()+".1700000000000", []byte{}, 0)
	}
	for i := range 20000 {
		q.Write(fmt.Sprintf("/hbase/table/table%05d", i), payload.Table{}, 0)
	}
	return q
}

// The cost of the big answers.
func BenchmarkAnswers(b *testing.B) {
	h := Handler((*front.Lookout)(watched(b, large())), Options{})
	for _, c := range []struct{ name, target, encoding string }{
		{"tables", "tables", ""},
		{"tables/gzip", "tables", "gzip"},
		{"tables/page", "tables?limit=100&after=table10000", ""},
		{"tables/prefix", "tables?prefix=table1234", ""},
		{"regionservers", "regionservers", ""},
		{"replication", "replication", ""},
		{"summary", "", ""},
	} {
		b.Run(c.name, func(b *testing.B) {
			r := httptest.NewRequest(http.MethodGet, "/v1/clusters/hbase/"+c.target, nil)
			if c.target == "" {
				r = httptest.NewRequest(http.MethodGet, "/v1/clusters/hbase", nil)
			}
			r.Header.Set("Accept-Encoding", c.encoding)
			b.ReportAllocs()
			var size int
			for b.Loop() {
				w := httptest.NewRecorder()
				if h.ServeHTTP(w, r); w.Code != http.StatusOK {
					b.Fatal(w.Code)
				}
				size = w.Body.Len()
			}
			b.ReportMetric(float64(size), "B/answer")
		})
	}
}
