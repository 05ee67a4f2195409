package hbasemodel

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

func TestRoles(t *testing.T) {
	q, _ := small(t, "/hbase", Options{})
	q.write("/hbase/rs/"+m1.String(), info("1.7.2"), 1) // the master carries regions
	q.write("/hbase/rs/nobody", info("1.7.2"), 3)
	q.putBy("/hbase/master-maintenance/hbck-1", nil, 7)
	q.write("/hbase/tokenauth/keymaster", payload.ClusterID{ID: "x"}, 9) // gives no role
	q.write("/secure/hbaseid", payload.ClusterID{ID: "y"}, 0)
	q.write("/secure/rs/"+b1.String(), info("2.6.4"), 8)
	q.write("/other/rs/b", info("2.6.4"), 10) // no cluster
	for id, want := range map[SessionID]string{
		1: "master [m1,16000,100] /hbase", 2: "backup-master [m2,16000,200] /hbase", 3: "region-server [a,16020,300 nobody] /hbase",
		7: "tool [] /hbase", 8: "region-server [b,16020,500] /secure", 9: "client [] ", 10: "client [] ", 0: "client [] ",
	} {
		s := &Session{ID: id, Role: "stale", Servers: []string{"stale"}, Cluster: "stale"}
		q.m.Roles([]*Session{s})
		if got := fmt.Sprintf("%s %s %s", s.Role, s.Servers, s.Cluster); got != want {
			t.Errorf("session %s: %q, want %q", s.ID, got, want)
		}
	}
	q.delete("/hbase/master")
	s := &Session{ID: 1}
	if q.m.Roles([]*Session{s}); s.Role != RoleRegionServer {
		t.Errorf("then %+v", s)
	}
}

func TestSizes(t *testing.T) {
	q, _ := small(t, "/h", Options{})
	for i := range 300 {
		q.put(fmt.Sprintf("/h/table/t%03d", i), make([]byte, 100+i))
	}
	q.put("/h/not/of-hbase", make([]byte, 5000))
	q.put("/h/not/equal-b", make([]byte, 398))
	q.put("/h/not/equal-a", make([]byte, 398))
	s, err := q.m.Sizes("/h")
	if err != nil || len(s.Largest) != mostSizes || len(s.Listings) != 5 {
		t.Fatalf("%+v %v", s, err)
	}
	want := []ZnodeSize{{"/h/not/of-hbase", 5000}, {"/h/table/t299", 399}, {"/h/not/equal-a", 398}, {"/h/not/equal-b", 398}, {"/h/table/t298", 398}, {"/h/table/t297", 397}}
	if !slices.Equal(s.Largest[:6], want) {
		t.Errorf("largest %+v", s.Largest[:6])
	}
	// 20 bytes of reply, t1 as 4 + 2, and 300 times 4 + 4.
	if l := s.Listings[0]; l != (Listing{"/h/table", 301, 20 + 6 + 300*8}) {
		t.Errorf("listing %+v", l)
	}
	again, _ := q.m.Sizes("/h")
	if &again.Largest[0] != &s.Largest[0] {
		t.Error("nothing changed, and every znode was looked at again")
	}
	q.deleteAll("/h/table")
	q.delete("/h/not/of-hbase")
	s, _ = q.m.Sizes("/h")
	if s.Listings[0].Path != "/h" || s.Largest[0].Path != "/h/not/equal-a" {
		t.Errorf("then %+v", s)
	}
	if v, _ := q.m.Cluster("/h"); v.Counts.Znodes != len(q.nodes)-3 {
		t.Errorf("%d znodes of %d count as HBase's", v.Counts.Znodes, len(q.nodes))
	}
}

func TestAccess(t *testing.T) {
	open := []ACLEntry{{"world", "anyone", "cdrwa"}}
	secured := []ACLEntry{{"world", "anyone", "r"}, {"sasl", "hbase", "cdrwa"}}
	for _, c := range []struct {
		name  string
		acls  [][]ACLEntry // of znodes in turn
		want  Access
		paths string
	}{
		{"not told", [][]ACLEntry{nil}, AccessUnknown, ""},
		{"open", [][]ACLEntry{open, nil}, AccessOpen, ""},
		{"everybody may create", [][]ACLEntry{{{"world", "anyone", "cr"}}}, AccessOpen, ""},
		{"secured", [][]ACLEntry{secured, {{"digest", "a:b", "cdrwa"}}}, AccessSecured, ""},
		{"one is open", [][]ACLEntry{secured, secured, open, secured, nil}, AccessMixed, "/h/table/2"},
		{"one is secured", [][]ACLEntry{open, open, open, secured}, AccessMixed, "/h/table/3"},
		{"half", [][]ACLEntry{secured, open}, AccessMixed, "/h/table/1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			q := newQuorum(Options{})
			q.ready().write("/h/hbaseid", payload.ClusterID{ID: "x"}, 0)
			q.put("/h/table", []byte{})
			for i, acl := range c.acls {
				q.acl = acl
				q.put(fmt.Sprintf("/h/table/%d", i), []byte{})
			}
			v, err := q.m.Cluster("/h")
			if err != nil || v.Access != c.want {
				t.Fatalf("%+v %v", v, err)
			}
			paths := []string{}
			for _, o := range v.AccessOrigins {
				paths = append(paths, o.Path)
			}
			if got := strings.Join(paths, " "); got != c.paths {
				t.Errorf("origins %q, want %q", got, c.paths)
			}
		})
	}
	q := newQuorum(Options{})
	q.ready().write("/h/hbaseid", payload.ClusterID{ID: "x"}, 0)
	for i := range 100 {
		q.acl = [][]ACLEntry{open, secured}[i%2]
		q.put(fmt.Sprintf("/h/table/%02d", i), []byte{})
	}
	if v, _ := q.m.Cluster("/h"); len(v.AccessOrigins) != mostAccessOrigins {
		t.Errorf("%d origins", len(v.AccessOrigins))
	}
}

func TestRecoveringRegions(t *testing.T) {
	q, _ := small(t, "/hbase", Options{})
	q.put("/hbase/recovering-regions/r1", []byte{})
	q.put("/hbase/recovering-regions/r1/"+b1.String(), []byte("PBUF\x08\x07"))
	q.put("/hbase/recovering-regions/r1/"+a1.String(), []byte("PBUF\xff"))
	q.put("/hbase/recovering-regions/r2", []byte{})
	v, err := q.m.RecoveringRegions("/hbase")
	if err != nil || len(v.Rows) != 2 || len(v.Rows[0].From) != 2 || len(v.Rows[1].From) != 0 {
		t.Fatalf("%+v %v", v, err)
	}
	row := v.Rows[0]
	if row.Region != "r1" || row.From[1].Server != b1 || row.From[1].LastFlushed != 7 || row.From[0].Origin.Err == nil {
		t.Errorf("%+v", row)
	}
	q.delete("/hbase/recovering-regions/r1/" + a1.String())
	q.delete("/hbase/recovering-regions/r2")
	if v, _ = q.m.RecoveringRegions("/hbase"); len(v.Rows) != 1 || len(v.Rows[0].From) != 1 || len(row.From) != 2 {
		t.Errorf("then %+v", v.Rows)
	}
}

func TestOwnersOfSplitTasks(t *testing.T) {
	q, _ := small(t, "/hbase", Options{})
	owners := map[string]payload.ServerName{"w1": a1, "w2": a2, "w3": m1, "w4": m2}
	for wal, s := range owners {
		body := append([]byte("PBUF\x08\x01"), serverField(s)...)
		q.put("/hbase/splitWAL/"+wal, body)
	}
	lives := func() (all []string) {
		v, _ := q.m.SplitTasks("/hbase")
		for _, r := range v.Rows {
			if r.Server != owners[r.Name] {
				t.Fatalf("%+v", r)
			}
			if r.OwnerLives {
				all = append(all, r.Name)
			}
		}
		return all
	}
	same(t, "live owners", lives(), "w1", "w3", "w4")
	q.delete(aliveA)
	q.delete("/hbase/master")
	q.delete("/hbase/backup-masters/" + m2.String())
	same(t, "then", lives())
	q.write("/hbase/rs/"+a2.String(), info("1.7.2"), 4)
	same(t, "at last", lives(), "w2")
}

// serverField is a server as field 2 of a SplitLogTask.
func serverField(s payload.ServerName) []byte {
	master := payload.Master{Server: s, InfoPort: 0}.AppendBody(nil)[len("PBUF"):]
	end := 2 + int(master[1])
	return append([]byte{2<<3 | 2}, master[1:end]...)
}

func TestReport(t *testing.T) {
	q, s := small(t, "/hbase", Options{})
	q.m.Writer().Report(Event{Kind: AnomalyRaised, Cluster: "/hbase", Name: "M2", New: "critical", Note: "no master"})
	q.m.Writer().Report(Event{Kind: AnomalyCleared, Cluster: "/hbase", Name: "M2", Time: start.Add(time.Hour)})
	batch, _ := s.take()
	if len(batch.Events) != 2 || batch.Events[0].ID == 0 || batch.Events[1].ID != batch.Events[0].ID+1 ||
		!batch.Events[0].Time.Equal(q.now) || !batch.Events[1].Time.Equal(start.Add(time.Hour)) || batch.Events[0].Note != "no master" {
		t.Errorf("%+v", batch)
	}
}
