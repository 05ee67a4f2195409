package monitor

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

const zk2ID = "e9540e2593c78592"

// twoMembers is a PeerStatus of zk1 and zk2.
type twoMembers struct{ PeerStatus }

func (twoMembers) MemberName(id string) string { return map[string]string{zk2ID: "zk2"}[id] }

func (twoMembers) AddTraffic(*hbasemodel.Traffic) {}

func (twoMembers) Membership() *membership.Membership {
	return &membership.Membership{Members: []membership.Member{{Name: "zk1"}, {Name: "zk2"}}}
}

func (twoMembers) Loads(context.Context, time.Time) (map[string][]sourceapi.Load, []string) {
	return map[string][]sourceapi.Load{"zk1": nil, "zk2": nil}, nil
}

func TestLossesNameTheirMember(t *testing.T) {
	q := quiet()
	q.Cluster(12, 0)
	present := New(Options{Quorum: q, PeerStatus: twoMembers{}})
	for _, l := range []*Monitor{present, New(Options{Quorum: q, Present: present})} {
		q.Tell(l.model)
		for n := range 4 {
			l.model.Departed(hbasemodel.Departure{
				Path: rsPath(sourcetest.Server(100 + n)), Cause: hbasemodel.CauseShimDied, Shim: zk2ID,
			})
		}
		s, err := l.model.Snapshot("/hbase")
		if err != nil {
			t.Fatal(err)
		}
		got := incident.Losses(s, s.Departures.Rows, l.knownSessions(t.Context()))[0]
		if !strings.Contains(got.Who, "hquorum member zk2") || !strings.Contains(got.Explanation, "server zk2,") {
			t.Errorf("got %q and %q, want zk2 in both", got.Who, got.Explanation)
		}
	}
}

func TestSessionsNameTheirMember(t *testing.T) {
	q := quiet()
	q.Meet(hbasemodel.Session{ID: 1, Shim: zk2ID})
	var f facts
	f.poll(t.Context(), New(Options{Quorum: q, PeerStatus: twoMembers{}}))
	if got := f.sessions.value[0]; got.Member != "zk2" || got.Shim != zk2ID {
		t.Errorf("the doctor got member %q with ID %q, want zk2 with %s", got.Member, got.Shim, zk2ID)
	}
}

// keeper is a PeerStatus whose other member keeps all sessions.
type keeper struct{ twoMembers }

func (keeper) AddSessions(_ context.Context, all []*hbasemodel.Session) []string {
	for _, s := range all {
		s.Heard = time.Unix(1, 0)
	}
	return nil
}

func TestDoctorAsksOnlyAboutSilentSessions(t *testing.T) {
	q := quiet()
	q.Meet(hbasemodel.Session{ID: 1, Shim: zk2ID})
	q.Meet(hbasemodel.Session{ID: 2, Shim: zk2ID, SilentSince: time.Unix(1, 0)})
	var f facts
	f.poll(t.Context(), New(Options{Quorum: q, PeerStatus: keeper{}}))
	if got := f.sessions.value; got[0].Told() || !got[1].Told() {
		t.Errorf("the doctor got %+v and %+v; want the keeper's answer only for the second", got[0], got[1])
	}
}

// loadFile is a Quorum that counts how often its loads are read.
type loadFile struct {
	hbasemodel.Quorum
	reads int
}

func (f *loadFile) Loads(time.Time) ([]sourceapi.Load, error) {
	f.reads++
	return nil, nil
}

// The PeerStatus returns this member's loads, too, so the Monitor reads them itself only if there is none.
func TestOwnLoadsAreReadOnce(t *testing.T) {
	for want, peers := range []PeerStatus{twoMembers{}, nil} {
		file := &loadFile{}
		_, err := New(Options{Quorum: file, PeerStatus: peers}).loads(t.Context(), &apitypes.Incident{})
		if err != nil || file.reads != want {
			t.Errorf("with the census %v: got %d reads and %v, want %d", peers, file.reads, err, want)
		}
	}
}

// changingPeers is a PeerStatus whose second member can be switched off.
type changingPeers struct {
	keeper
	down *atomic.Bool
}

func (c changingPeers) Membership() *membership.Membership {
	return &membership.Membership{Members: []membership.Member{
		{Name: "zk1", Up: true}, {Name: "zk2", Up: !c.down.Load()}, {Name: "zk3", Up: true},
	}}
}

func TestResolvedProblemsIncludeTheQuorums(t *testing.T) {
	q, peers, now := quiet(), changingPeers{down: new(atomic.Bool)}, time.Now()
	q.Cluster(3, 0)
	l := New(Options{Quorum: q, PeerStatus: peers, Now: func() time.Time { return now }})
	q.Tell(l.model)
	for _, step := range []struct {
		down  bool
		lasts time.Duration
		want  int
	}{
		{true, 10 * time.Second, 0}, {false, 10 * time.Second, 0}, // it has only started later
		{true, 10 * time.Second, 0}, {false, 10 * time.Second, 1}, {false, 25 * time.Hour, 0},
	} {
		peers.down.Store(step.down)
		l.Members()
		now = now.Add(step.lasts)
		l.Members()
		found, err := l.Anomalies("/hbase")
		if err != nil || len(found.Ended) != step.want || step.want > 0 && found.Ended[0].Rule != "Q2" {
			t.Fatalf("after %+v: got %+v and %v; want %d resolved Q2", step, found, err, step.want)
		}
	}
}
