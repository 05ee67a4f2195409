package dashboard

import (
	"testing"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

func TestOpensOnHBaseBesideJobs(t *testing.T) {
	staged(t, func(q *sourcetest.Quorum) {
		q.Cluster(1, 0)
		q.Put("/an-ended-job/backup-masters", []byte{}, 0)
		q.Put("/a-job/backup-masters", []byte{}, 0)
		q.Write("/a-job/master", payload.Master{Server: sourcetest.Master(7)}, 7)
	}, func(r *rig) {
		r.shows("/", sourcetest.Master(1).Host, "/a-job", "no HBase")
		r.hides("/", sourcetest.Master(7).Host, "/an-ended-job")
		r.shows("/?cluster=/a-job", sourcetest.Master(7).Host)
		r.shows("/?cluster=/an-ended-job", "/an-ended-job", "cluster=%2Fhbase")
	})
}
