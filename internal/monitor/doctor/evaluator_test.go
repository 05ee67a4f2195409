package doctor

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// One finding about 250 tables is raised once and cleared once, however it grows and shrinks.
func TestFoldedFindingIsRaisedAndClearedOnce(t *testing.T) {
	p := healthy(t)
	set := func(from, to int, state payload.TableState) *Report {
		for i := from; i < to; i++ {
			p.write(fmt.Sprintf("table/t%03d", i), payload.Table{State: state})
			p.wait(time.Millisecond)
		}
		p.wait(time.Hour)
		return p.examine()
	}
	check := func(r *Report, want string) {
		t.Helper()
		if got := fmt.Sprint(texts(r.Anomalies), texts(r.Raised), texts(r.Cleared)); got != want {
			t.Fatalf("got problems, raised and cleared %s, want %s", got, want)
		}
	}
	began := p.now
	check(set(0, 1, payload.TableDisabling), "[T4 t000] [T4 t000] []")
	r := set(1, 250, payload.TableDisabling)
	check(r, "[T4 several] [T4 several] []")
	const want = "Table t000 has been DISABLING for 2 h. In all, there are 250 such cases."
	if a := r.Anomalies[0]; len(a.Instances) != 250 || a.Message != want || !a.Since.Equal(began) {
		t.Errorf("got %d instances since %v: %q, want 250 since %v: %q",
			len(a.Instances), a.Since, a.Message, began, want)
	}
	check(set(0, 249, payload.TableDisabled), "[T4 several] [] []")
	check(set(249, 250, payload.TableDisabled), "[] [] [T4 several]")
}

// racks adds four racks of ten region servers to a healthy cluster, whose sessions are kept by three members.
func racks(t *testing.T) (p *cluster, servers []payload.ServerName) {
	p = healthy(t)
	for i := range 40 {
		s := payload.ServerName{Host: fmt.Sprintf("hb-r%d-n%d", i/10, i%10), Port: 16020, StartCode: 1}
		p.serve(s, int64(1000+i), version)
		p.addresses[int64(1000+i)] = fmt.Sprintf("10.20.%d.%d:1", i/10, i%10)
		servers = append(servers, s)
	}
	return p, servers
}

func TestFoldNamesTheRack(t *testing.T) {
	p, _ := racks(t)
	for i := range int64(6) {
		p.changes[1010+i] = func(s *hbasemodel.Session) { s.Heard = p.now.Add(-80 * time.Second) }
	}
	const want = "In all, this affects 6 of the 10 servers in 10.20.1.0/24 (hb-r1-*)."
	got := of(p.examine().Anomalies, "R6")
	if len(got) != 1 || !strings.HasSuffix(got[0].Message, want) || !got[0].Urgent {
		t.Errorf("got %+v, want one that ends with %q", got, want)
	}
}

// The quorum is blamed only if the other servers suffered, too.
func TestMassExpiryBlames(t *testing.T) {
	for _, c := range []struct {
		silent       bool
		says, advice string
	}{
		{false, "The other servers kept their sessions.", checkShared},
		{true, "34 of the other 38 fell silent, too. Suspect the quorum", checkQuorum},
	} {
		p, servers := racks(t)
		for _, s := range servers[10:16] {
			p.leave("rs/"+s.String(), hbasemodel.CauseExpired, 0)
		}
		for i := range int64(40) {
			if c.silent {
				p.changes[1000+i] = func(s *hbasemodel.Session) { s.SilenceMs = 80_000 }
			}
		}
		const rack = "6 region servers lost their sessions. Within 1 ms, that happened to 6 of the 10 region servers " +
			"in 10.20.1.0/24 (hb-r1-*)."
		got := of(p.examine().Anomalies, "R5")
		if len(got) != 1 || !strings.HasPrefix(got[0].Message, rack) || !strings.Contains(got[0].Message, c.says) ||
			got[0].Advice != c.advice {
			t.Errorf("got %+v, want %q, %q and the advice %q", got, rack, c.says, c.advice)
		}
	}
}

// If all servers go with the quorum, the switches are not to blame.
func TestMassExpiryAfterARestore(t *testing.T) {
	for _, c := range []struct {
		cause            hbasemodel.Cause
		by, says, advice string
	}{
		{hbasemodel.CauseShimDied, "restore", "went back to older data (restore)", startAfterRestore},
		{hbasemodel.CauseShimDied, "member survive", "older data (member survive)", startAfterRestore},
		{hbasemodel.CauseShimDied, "", "did not come back after their hquorum servers had stopped", checkReturn},
		{hbasemodel.CauseExpired, "", "Suspect the quorum or the network", checkQuorum},
	} {
		p, _ := racks(t)
		p.endedBy = c.by
		for path, z := range maps.Clone(p.nodes) {
			if z.Stat.EphemeralOwner != 0 {
				p.leave(strings.TrimPrefix(path, "/hbase/"), c.cause, 0)
			}
		}
		got := of(p.examine().Anomalies, "R5")
		if len(got) != 1 || !strings.Contains(got[0].Message, c.says) || got[0].Advice != c.advice {
			t.Errorf("got %+v; want %q and the advice %q", got, c.says, c.advice)
		}
	}
}

// The quorum of hbase.client.zookeeper.quorum has a persistent master, and no servers.
func TestClientCopyHasNoFindings(t *testing.T) {
	p := newCluster(t)
	p.write("hbaseid", payload.ClusterID{ID: "a"})
	p.write("meta-region-server", payload.MetaRegionServer{Server: rs[0], State: payload.RegionOpen})
	p.join("master", active, 0)
	p.m.Ready(p.zxid, p.now)
	p.examine()
	p.wait(time.Hour)
	if got := texts(p.examine().Anomalies); len(got) > 0 {
		t.Errorf("got %v for the copy, want no problem", got)
	}
	p.put("rs", nil)
	if got := texts(p.examine().Anomalies); fmt.Sprint(got) != "[M3 /hbase/master]" {
		t.Errorf("got %v where servers register, want M3", got)
	}
}

// The model lists only 100 masters, so M6 must not report that number as exact.
func TestElectionsBeyondTheListOfMasters(t *testing.T) {
	p := healthy(t)
	for i := range int64(120) {
		p.leave("master", hbasemodel.CauseExpired, 0)
		p.wait(time.Second)
		p.join("master", payload.ServerName{Host: "10.0.0.101", Port: 16000, StartCode: 2000 + i}, 200+i)
	}
	if got, want := fmt.Sprint(p.examine().Anomalies), "At least 100 masters"; !strings.Contains(got, want) {
		t.Errorf("got %s, want %q in it", got, want)
	}
}

func TestResolvedProblemKeepsItsWorst(t *testing.T) {
	q, model := sourcetest.NewQuorum(time.Now), hbasemodel.New(hbasemodel.Options{})
	q.Cluster(1, 0)
	q.Tell(model)
	snapshot, err := model.Snapshot("/hbase")
	if err != nil {
		t.Fatal(err)
	}
	subjects := func(n int) (all []finding) {
		for i := range n {
			all = append(all, finding{subject: fmt.Sprint(i), summary: "Bad"})
		}
		return all
	}
	for want, course := range map[string][][]finding{
		"Bad. In all, there are 50 such cases.": {subjects(5), subjects(50), subjects(14), subjects(1)},

		"many.":     {{{summary: "many", affected: 27}}, {{summary: "few", affected: 2}}},
		"critical.": {{{summary: "critical", severity: Critical}}, {{summary: "milder", affected: 9}}},
		"longer.":   {{{summary: "long"}}, {{summary: "longer"}}},
	} {
		e := NewEvaluator(DefaultThresholds())
		var cleared []Anomaly
		for _, found := range append(course, nil) {
			e.rules = []Rule{{ID: "X", Severity: Warning, check: &check{find: func(x *evaluation) { x.found = found }}}}
			cleared = append(cleared, e.Evaluate(&Input{Now: time.Now(), Snapshot: snapshot}).Cleared...)
		}
		if len(cleared) != 1 || cleared[0].Message != want {
			t.Errorf("Cleared = %+v; want one problem, %q", cleared, want)
		}
	}
}

// A master that ends an outage is a backup for a moment, which must not become the message for the whole outage.
func TestOutageWithoutAnyMasterIsRememberedSo(t *testing.T) {
	q, model := sourcetest.NewQuorum(time.Now), hbasemodel.New(hbasemodel.Options{})
	q.Cluster(1, 0)
	q.Tell(model)
	e := NewEvaluator(DefaultThresholds())
	resolved := func() []Anomaly {
		snapshot, err := model.Snapshot("/hbase")
		if err != nil {
			t.Fatal(err)
		}
		return of(e.Evaluate(&Input{Now: time.Now().Add(time.Hour), Snapshot: snapshot}).Cleared, "M2")
	}
	q.Delete("/hbase/master")
	q.Delete("/hbase/backup-masters/" + sourcetest.Master(2).String())
	for _, role := range []string{"backup-masters", "master"} {
		resolved()
		q.Join(role, sourcetest.Master(3), 3)
	}
	if got, want := resolved(), "No master is running"; len(got) != 1 || !strings.Contains(got[0].Message, want) {
		t.Errorf("Cleared = %+v; want one problem with %q", got, want)
	}
}

func TestResolvedLossOfTheMajorityNamesWhoWasDown(t *testing.T) {
	quorum := func(state membership.State, problem string) *membership.Membership {
		absent := membership.Member{Name: "c", Problem: problem, Condition: membership.Condition{State: state}}
		return &membership.Membership{Survives: -1, Members: []membership.Member{{Name: "a", Up: true}, absent}}
	}
	e := NewEvaluator(DefaultThresholds())
	var cleared []Anomaly
	for _, m := range []*membership.Membership{
		quorum(membership.Away, "is slow"), quorum(membership.Down, "is dead"),
		quorum(membership.Away, "is starting"), {},
	} {
		cleared = append(cleared, e.Evaluate(&Input{Now: time.Now(), Members: m}).Cleared...)
	}
	if want := "The quorum has lost its majority. c is dead."; len(cleared) != 1 || cleared[0].Message != want {
		t.Errorf("Cleared = %+v; want one problem, %q", cleared, want)
	}
}
