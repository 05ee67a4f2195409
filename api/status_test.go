package api

import (
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/monitor"
	front "github.com/hquorum/hquorum/lookout"
)

func TestStatusKeepsTheClustersWhileTheQuorumIsAway(t *testing.T) {
	q := furnished()
	l := watched(t, q)
	h := Handler((*front.Lookout)(l), Options{})
	all := read[Status](t, h, "/v1/status")
	if all.State.Phase != monitor.Watching || all.About == nil || all.About.Kind != "hquorum" ||
		len(all.Clusters) != 1 {
		t.Fatalf("%+v", all)
	}
	c := all.Clusters[0]
	if c.Cluster.Parent != "/hbase" || c.Active == nil || c.Active.Server != active || len(c.Backups) != 1 || c.Term == nil || c.Term.Server != active ||
		len(c.Meta) != 2 || c.Left != 2 || len(c.Losses) != 2 || !strings.Contains(c.Losses[0].Who, dead.Host) {
		t.Errorf("%+v", c)
	}

	q.Go(errGone)
	reach(t, l, func() bool { return l.State().Phase == monitor.Gone })
	if all := read[Status](t, h, "/v1/status"); all.State.Phase != monitor.Gone || all.About != nil ||
		len(all.Clusters) != 1 {
		t.Errorf("while the quorum is away: %+v", all)
	}
}

func TestStatusOmitsJobs(t *testing.T) {
	q := furnished()
	q.Put("/a-job/backup-masters", []byte{}, 0)
	h := Handler((*front.Lookout)(watched(t, q)), Options{})
	for path, want := range map[string]string{"/v1/status": "/hbase", "/v1/status?parent=/a-job": "/a-job"} {
		if got := read[Status](t, h, path).Clusters; len(got) != 1 || got[0].Cluster.Parent != want {
			t.Errorf("%s: got %+v; want only %s", path, got, want)
		}
	}
}
