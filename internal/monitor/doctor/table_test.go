package doctor

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// The table holds what the facts ask for, and each rule says all there is to say.
func TestRules(t *testing.T) {
	name := regexp.MustCompile(`^[a-z]+(-[a-z]+)+$`)
	var ids []string
	seen := map[string]bool{}
	for _, r := range Rules() {
		ids = append(ids, r.ID)
		if seen[r.ID] || seen[r.Name] {
			t.Errorf("%s %s is there twice", r.ID, r.Name)
		}
		seen[r.ID], seen[r.Name] = true, true
		if !name.MatchString(r.Name) || len(r.Explanation) < 80 || len(r.Advice) < 40 || r.Severity.Rank() == 2 && r.Severity != Info {
			t.Errorf("got %+v; want a name like no-master, a severity, 80 bytes of explanation and 40 of advice", r)
		}
	}
	const want = "M1 M2 M3 M4 M5 M6 M7 M8 M9 R1 R2 R3 R4 R5 R6 R7 R8 R9 R10 R11 R12 R13 A1 A2 A3 A4 A5 A6 A7 " +
		"C1 C2 C3 C4 C5 C6 C7 C8 C9 C10 T1 T2 T3 T4 T5 T6 T7 D1 S1 S2 P1 P2 P3 P4 P5 P6 P7 P8 B1 B2 B3 B4 L1 L2 " +
		"L3 Z1 Z2 Z3"
	if got := strings.Join(ids, " "); got != want {
		t.Errorf("rules %s", got)
	}
}

func TestDescriptionsHaveTheDelayInMilliseconds(t *testing.T) {
	described := AllRules()
	for i, r := range append(Rules(), MemberRules()...) {
		if got := described[i].ForMs; got != r.For.Milliseconds() {
			t.Errorf("%s: got %d ms; want %s", r.ID, got, r.For)
		}
	}
}

func TestRulesSayWhetherTheyCauseOutages(t *testing.T) {
	for _, r := range append(Rules(), MemberRules()...) {
		explains := slices.ContainsFunc(links, func(l link) bool {
			return l.cause == r.ID && slices.ContainsFunc(l.effects, CanCauseOutage)
		})
		switch {
		case r.outage == 0:
			t.Errorf("%s does not say whether it can cause an outage; want canCause or cannotCause", r.ID)
		case (explains || r.Severity == Critical) && !CanCauseOutage(r.ID):
			t.Errorf("%s is critical or explains an outage, but has cannotCause; want canCause", r.ID)
		}
	}
}

// An anomaly is pending until it has held, and begins anew after a pause.
func TestHolding(t *testing.T) {
	p := healthy(t)
	p.examine()
	p.write("meta-region-server-1", payload.MetaRegionServer{State: payload.RegionOpening}) // T2, after a minute
	begin := p.now
	if r := p.examine(); len(r.Anomalies) > 0 || len(of(r.Pending, "T2")) != 1 {
		t.Fatalf("at once %v, pending %v", texts(r.Anomalies), texts(r.Pending))
	}
	p.wait(59 * time.Second)
	if r := p.examine(); len(r.Anomalies) > 0 {
		t.Fatalf("too early: %v", texts(r.Anomalies))
	}
	p.wait(time.Second)
	r := p.examine()
	if found := of(r.Anomalies, "T2"); len(found) != 1 || !found[0].Since.Equal(begin) || len(r.Pending) > 0 {
		t.Fatalf("in time: %+v", r)
	}
	p.write("meta-region-server-1", payload.MetaRegionServer{Server: rs[0], State: payload.RegionOpen})
	p.examine()
	p.write("meta-region-server-1", payload.MetaRegionServer{State: payload.RegionOpening})
	if r := p.examine(); len(r.Anomalies) > 0 || len(r.Pending) != 1 || !r.Pending[0].Since.Equal(p.now) {
		t.Fatalf("anew: %+v", r)
	}
}

// The worst comes first, and among equals the oldest.
func TestOrder(t *testing.T) {
	p := healthy(t)
	p.own("master-maintenance/hbck-1", nil, 7) // L1, info
	p.wait(time.Minute)
	p.write("table/b", payload.Table{State: payload.TableEnabling}) // T4, warning
	p.wait(time.Second)
	p.write("table/a", payload.Table{State: payload.TableEnabling})
	p.own("rs/whatever", nil, 7) // R3, critical
	p.wait(10 * time.Minute)
	got := fmt.Sprint(texts(p.examine().Anomalies))
	if want := "[R3 whatever T4 b T4 a L1 /hbase/master-maintenance/hbck-1]"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// A quorum that was not asked yet is no healthy one.
func TestNotAsked(t *testing.T) {
	p := healthy(t)
	c := p.look()
	c.About, c.Sessions, c.Watches, c.Traffic = hbasemodel.About{}, nil, nil, nil
	for _, n := range p.examiner.Evaluate(c).NotExamined {
		if !strings.Contains(n.Reason, "has not been asked yet") {
			t.Errorf("%s: %s", n.Rule, n.Reason)
		}
	}
}

// What is found by sessions is in doubt while the quorum does not tell them. Then it is
// told again, with its age, or is cleared; what znodes tell is cleared at once.
func TestDoubtful(t *testing.T) {
	for _, cured := range []bool{false, true} {
		p := healthy(t)
		p.changes[1] = func(s *hbasemodel.Session) { s.TimeoutMs = 10_000 } // R7
		p.own("rs/whatever", nil, 7)                                        // R3
		begin := p.now
		p.examine()
		p.wait(time.Hour)
		if r := p.examine(); len(of(r.Anomalies, "R7")) != 1 || len(of(r.Anomalies, "R3")) != 1 {
			t.Fatalf("found %v", texts(r.Anomalies))
		}
		p.untold = true
		p.vanish("rs/whatever")
		r := p.examine()
		if len(of(r.Doubtful, "R7")) != 1 || len(of(r.Cleared, "R7")) != 0 || len(of(r.Cleared, "R3")) != 1 {
			t.Errorf("doubtful %v, cleared %v", texts(r.Doubtful), texts(r.Cleared))
		}
		p.wait(time.Hour)
		if r := p.examine(); len(r.Raised)+len(r.Cleared)+len(r.Doubtful) > 0 {
			t.Errorf("again: raised %v, cleared %v, doubtful %v", texts(r.Raised), texts(r.Cleared), texts(r.Doubtful))
		}
		p.untold = false
		if cured {
			delete(p.changes, 1)
		}
		r = p.examine()
		if cured && (len(of(r.Cleared, "R7")) != 1 || len(r.Raised) > 0) || !cured && (len(r.Cleared) > 0 || len(of(r.Raised, "R7")) != 1) {
			t.Fatalf("cured %v: raised %v, cleared %v", cured, texts(r.Raised), texts(r.Cleared))
		}
		if !cured && r.Raised[0].Since.After(begin) {
			t.Errorf("it began %v later", r.Raised[0].Since.Sub(begin))
		}
	}
}

// What is cured is cleared, also where a rule has since less to go by: that is no silence of
// the quorum's.
func TestNotDoubtful(t *testing.T) {
	unheard := func(s *hbasemodel.Session) { s.Heard = time.Time{} } // another server keeps it
	for rule, test := range map[string]struct{ ail, heal func(*cluster) }{
		"R4": {
			func(p *cluster) { p.own("rs/s,16020,1", payload.Encode("tool:1", payload.RegionServerInfo{}), 7) },
			func(p *cluster) {
				p.vanish("rs/s,16020,1")
				p.serve(payload.ServerName{Host: "s", Port: 16020, StartCode: 2}, 8, version)
			},
		},
		"M3": {
			func(p *cluster) {
				p.untold = true
				p.vanish("master")
				p.join("master", active, 0)
			},
			func(p *cluster) {
				p.vanish("master")
				p.join("master", backup, backupSession)
			},
		},
		"R6": {
			func(p *cluster) {
				for _, id := range []int64{activeSession, backupSession, 2, 3, 4} {
					p.changes[id] = unheard
				}
				p.changes[1] = func(s *hbasemodel.Session) { s.Heard = p.now.Add(-80 * time.Second) }
			},
			func(p *cluster) { p.leave("rs/"+rs[0].String(), hbasemodel.CauseExpired, 0) },
		},
	} {
		p := healthy(t)
		test.ail(p)
		p.examine()
		p.wait(time.Minute)
		if r := p.examine(); len(of(r.Anomalies, rule)) != 1 {
			t.Fatalf("%s: found %v", rule, texts(r.Anomalies))
		}
		test.heal(p)
		if r := p.examine(); len(of(r.Cleared, rule)) != 1 || len(r.Doubtful) > 0 {
			t.Errorf("%s: cleared %v, doubtful %v", rule, texts(r.Cleared), texts(r.Doubtful))
		}
	}
}

func TestHostOf(t *testing.T) {
	for address, want := range map[string]string{
		"10.0.0.1:2": "10.0.0.1", "10.0.0.1": "10.0.0.1", "[::1]:2": "::1", "::1": "::1", "a.b:1": "a.b", "": "",
	} {
		if got := hostOf(address); got != want {
			t.Errorf("hostOf(%q) is %q", address, got)
		}
	}
}

// The cost of a look at 2,000 region servers and 20,000 tables, each server with
// two queues of three WALs and a session, and 5,000 clients.
func BenchmarkEvaluate(b *testing.B) {
	p := healthy(b)
	for i := range 2000 {
		s := payload.ServerName{Host: fmt.Sprintf("10.1.%d.%d", i/250, i%250), Port: 16020, StartCode: 1000}
		p.serve(s, int64(1000+i), version)
		p.queue(s, "1", 3)
	}
	for i := range 20_000 {
		p.write(fmt.Sprintf("table/t%05d", i), payload.Table{})
	}
	for i := range 5000 {
		p.others = append(p.others, hbasemodel.Session{
			ID: hbasemodel.SessionID(10_000 + i), Address: fmt.Sprintf("10.2.%d.%d:1", i/250, i%250), Connected: true, TimeoutMs: 30_000, Heard: p.now,
		})
	}
	c := p.look()
	if r := p.examiner.Evaluate(c); len(r.Anomalies) > 0 {
		b.Fatal(texts(r.Anomalies))
	}
	b.ReportAllocs()
	for b.Loop() {
		p.examiner.Evaluate(c)
	}
}

func TestCheckSilence(t *testing.T) {
	for entry, want := range map[string]bool{
		"P3": true, "q5=zk1": true, "regions-offline=ns:t": true,
		"": false, "P33": false, "P3=": false, "R13:rs1": false, " R13 = rs7 ": true, "P3= ": false, "16020": false,
	} {
		if err := CheckSilence([]string{"B1", entry}); (err == nil) != want {
			t.Errorf("CheckSilence(%q) = %v; want it accepted: %t", entry, err, want)
		}
	}
}

func TestLinksFormNoCycle(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	var follow func(path []string)
	follow = func(path []string) {
		last := path[len(path)-1]
		if slices.Index(path, last) < len(path)-1 || CheckSilence(path) != nil {
			t.Fatalf("got the links %q; want known rules without a cycle", path)
		}
		for _, l := range links {
			for _, effect := range l.effects {
				if l.cause == last {
					follow(append(path, effect))
				}
			}
		}
	}
	for _, l := range links {
		follow([]string{l.cause})
	}
}
