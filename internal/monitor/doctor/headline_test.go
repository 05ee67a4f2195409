package doctor

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// silence makes a session overdue, 40 s after its last heartbeat.
func (p *cluster) silence(session int64, paused bool) {
	since := p.now.Add(-40*time.Second - 300*time.Millisecond)
	p.changes[session] = func(s *hbasemodel.Session) { s.Heard, s.SilentSince, s.Paused = since, since, paused }
}

func TestPauseIsAWarningIfClientsWait(t *testing.T) {
	for _, c := range []struct {
		session       int64
		paused, meta  bool
		want, summary string
	}{
		{1, true, true, "R6 warning", rs[0].Address() + " is paused"},
		{2, true, false, "R6 warning", rs[1].Address() + " is paused"},
		{activeSession, true, false, "R6 warning", "The active master " + active.Address() + " is paused"},
		{backupSession, true, false, "R6 info", "Backup master " + backup.Address() + " is paused"},
		{2, false, false, "R6 info", rs[1].Address() + " is silent"}, // it may be moving to another member
	} {
		p := healthy(t)
		p.silence(c.session, c.paused)
		got := p.expect(c.summary, c.want, "R6")[0]
		if got.Summary != c.summary || strings.Contains(got.Message, "carries hbase:meta") != c.meta {
			t.Errorf("got %q, %q; want %q, and hbase:meta named: %t", got.Summary, got.Message, c.summary, c.meta)
		}
	}
}

func TestResolvedPauseSaysThatItBeginsAtTheLastHeartbeat(t *testing.T) {
	p := healthy(t)
	p.silence(2, true)
	p.examine()
	delete(p.changes, 2)
	const want = "silent for 40 s, and its session timeout is 90 s. The time counts from its last heartbeat, after " +
		"which it may have worked for up to 30 s."
	if got := of(p.examine().Cleared, "R6"); len(got) != 1 || !strings.HasSuffix(got[0].Message, want) {
		t.Errorf("got the resolved findings %+v; want one that ends with %q", got, want)
	}
}

func TestCommonTroublesHaveShortHeadlines(t *testing.T) {
	const host, session = "hbase-worker-0417.rack12.dc2.example.com", 77
	server := payload.ServerName{Host: host, Port: 16020, StartCode: 5}
	fails := func(kind hbasemodel.FailureKind) func(*cluster) {
		return func(p *cluster) {
			f := hbasemodel.ProbeFailure{Server: server, Kind: kind, Detail: "did not answer in 1.5 s", Since: p.now}
			p.answer(func(a *hbasemodel.Probes) { a.Failures = []hbasemodel.ProbeFailure{f} })
		}
	}
	leave := func(p *cluster, s payload.ServerName) { p.leave("rs/"+s.String(), hbasemodel.CauseExpired, 0) }
	for name, cause := range map[string]func(*cluster){
		"pause":        func(p *cluster) { p.silence(session, true) },
		"silence":      func(p *cluster) { p.silence(session, false) },
		"hang":         fails(hbasemodel.FailureSilent),
		"closed port":  fails(hbasemodel.FailureUnreachable),
		"unknown name": fails(hbasemodel.FailureUnresolved),
		"lost machine": func(p *cluster) {
			p.changes[session] = func(s *hbasemodel.Session) { s.MachineLost = start.Add(time.Second / 3) }
		},
		"crash with hbase:meta": func(p *cluster) {
			p.write("meta-region-server", payload.MetaRegionServer{Server: server, State: payload.RegionOpen})
			p.crashed = true
			leave(p, server)
		},
		"all servers": func(p *cluster) {
			for _, s := range append([]payload.ServerName{server}, rs...) {
				p.wait(time.Second / 3)
				leave(p, s)
			}
		},
		"no master": func(p *cluster) { p.leave("master", hbasemodel.CauseExpired, 0) },
	} {
		p := healthy(t)
		p.serve(server, session, version)
		cause(p)
		p.examine()
		p.wait(time.Minute)
		found := p.examine().Anomalies
		if len(found) == 0 {
			t.Errorf("%s: got no finding; want one", name)
		}
		for _, a := range found {
			words := strings.Replace(a.Summary, server.Address(), "", 1)
			if len(words) > 40 || regexp.MustCompile(`\d\.\d`).MatchString(words) ||
				!strings.HasPrefix(a.Message, a.Summary+".") {
				t.Errorf("%s: got %q, %q; want a first sentence with one address at most, 40 more letters and no "+
					"decimal", name, a.Summary, a.Message)
			}
		}
	}
}
