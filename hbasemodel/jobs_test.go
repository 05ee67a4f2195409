package hbasemodel

import (
	"strings"
	"testing"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

func TestJobsComeAfterHBase(t *testing.T) {
	parents := func(all []*Cluster) (text string) {
		for _, c := range all {
			text += c.Parent
		}
		return text
	}
	for _, c := range []struct{ znodes, all, withoutJobs string }{
		{"", "", ""},
		{"/a/backup-masters /b/backup-masters", "/a/b", "/a/b"},
		{"/a/backup-masters /y/hbaseid /z/hbaseid", "/y/z/a", "/y/z"},
		{"/a/backup-masters /z/backup-masters /z/splitWAL", "/z/a", "/z"},
		{"/a/rs/w,1,1 /hbase/backup-masters", "/hbase/a", "/hbase"},
		{"/hbase/backup-masters /hbase-unsecure/hbaseid", "/hbase-unsecure/hbase", "/hbase-unsecure"},
	} {
		m := New(Options{})
		for path := range strings.FieldsSeq(c.znodes) {
			m.Put(Znode{Path: path[:strings.IndexByte(path[1:], '/')+1]})
			m.Put(Znode{Path: path})
		}
		m.Ready(1, m.now())
		if all, some := parents(m.Clusters()), parents(WithoutJobs(m.Clusters())); all != c.all ||
			some != c.withoutJobs {
			t.Errorf("%s: got %q, and without jobs %q; want %q and %q", c.znodes, all, some, c.all, c.withoutJobs)
		}
	}
}

// Each parent gets a master, which leaves with and without an outage. Then the parent is deleted.
func TestEventsTellJobsFromHBase(t *testing.T) {
	id := payload.Encode("test:1", payload.ClusterID{ID: "a"})
	for _, c := range []struct {
		name, parent string
		znodes       map[string][]byte
		job          bool
	}{
		{"a job", "/my-job", nil, true},
		{"a consumer", "/lily", map[string][]byte{"hbaseid": []byte("a"), "splitWAL": nil}, true},
		{"an HBase", "/other", map[string][]byte{"hbaseid": id}, false},
		{"an HBase that starts", "/other", map[string][]byte{"splitWAL": nil}, false},
		{"a cluster of Go servers", "/hbase", nil, false},
	} {
		for _, parents := range [][]string{nil, {c.parent}} {
			q, master := newQuorum(Options{Parents: parents}), c.parent+"/master"
			for name, data := range c.znodes {
				q.put(c.parent+"/"+name, data)
			}
			q.put(c.parent+"/backup-masters", nil)
			q.snapshot(q.m)
			for _, q.away = range []bool{false, true} {
				q.write(master, payload.Master{Server: payload.ServerName{Host: "m", Port: 1, StartCode: 1}}, 7)
				q.snapshot(q.m)
				crash := q.departure(master, CauseExpired)
				q.delete(master)
				q.snapshot(q.m)
				q.m.Departed(crash)
			}
			q.m.Writer().Report(Event{Kind: AnomalyRaised, Cluster: c.parent})
			q.away = false
			if consumer := c.job && c.znodes != nil; !consumer { // that is known only by its id
				q.deleteAll(c.parent)
			}
			events := q.m.Events(0, 100).Events
			if len(events) < 7 {
				t.Errorf("%s: got the events %+v; want at least 7", c.name, events)
			}
			for _, e := range events {
				if e.Job != c.job {
					t.Errorf("%s, with Parents %q: %s has Job = %v; want %v", c.name, parents, e.Kind, e.Job, c.job)
				}
			}
		}
	}
}

func TestEventsTellFailuresFromStops(t *testing.T) {
	for e, want := range map[*Event]bool{
		{Kind: RegionServerOffline, Cause: CauseExpired, Crashed: true}:      true,
		{Kind: MasterLost, Cause: CauseExpired}:                              true,
		{Kind: MasterLost, Cause: CauseUnknown}:                              true,
		{Kind: DepartureExplained, Cause: CauseWithdrawn, Exit: ExitAborted}: true,
		{Kind: RegionServerOffline, Cause: CauseClosed, Exit: ExitStopped}:   false,
		{Kind: BackupLeft, Cause: CauseWithdrawn}:                            false,
		{Kind: RegionServerOnline}:                                           false,
	} {
		if got := e.Failed(); got != want {
			t.Errorf("Failed() of %s, %s, %s = %v; want %v", e.Kind, e.Cause, e.Exit, got, want)
		}
	}
}
