package dashboard

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/memberstatus"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// oneDown is a monitor.PeerStatus with three members, of which one is down.
type oneDown struct{ monitor.PeerStatus }

func (oneDown) Membership() *membership.Membership {
	members := []membership.Member{
		{Name: "a", Up: true, ClientAddress: "a:2181", AdminAddress: "a:8080"},
		{Name: "b", Up: true, ClientAddress: "b:2182", AdminAddress: "127.0.0.1:8080"}, {Name: "c"},
	}
	return &membership.Membership{Members: members}
}

func (oneDown) AddTraffic(*hbasemodel.Traffic) {}

func (oneDown) MemberName(string) string { return "" }

func (oneDown) Events() []membership.MemberEvent { return make([]membership.MemberEvent, 32) }

func (oneDown) AddSessions(context.Context, []*hbasemodel.Session) []string { return nil }

func TestRulesIncludeTheQuorums(t *testing.T) {
	for _, census := range []monitor.PeerStatus{oneDown{}, nil} {
		v := &pageView{board: &board{l: monitor.New(monitor.Options{PeerStatus: census})}}
		got := v.memberRules()[1]
		if got.ID != "Q2" || (got.Found == 1) != (census != nil) || got.Blind != (census == nil) {
			t.Errorf("with the census %v: got %s, found %d, skipped %v; want Q2, found with a census, else skipped",
				census, got.ID, got.Found, got.Blind)
		}
	}
	staged(t, func(q *sourcetest.Quorum) { q.Cluster(1, 0) }, func(r *rig) {
		if got, want := r.page("/doctor"), "<code>Q2</code> member-down"; !strings.Contains(got, want) {
			t.Errorf("got\n%s\nwant %q in it", got, want)
		}
	})
}

func TestProblemsIncludeTheQuorums(t *testing.T) {
	for _, census := range []monitor.PeerStatus{oneDown{}, nil} {
		q := sourcetest.NewQuorum(time.Now)
		q.Cluster(1, 0)
		l := monitor.New(monitor.Options{Quorum: q, PeerStatus: census})
		q.Tell(l.Model())
		r := &rig{t: t, http: Handler(l, Options{})}
		for _, path := range []string{"/", "/doctor"} {
			if census == nil {
				r.hides(path, `id="f-Q2-`, `class="badge`)
			} else {
				r.shows(path, `id="f-Q2-`, `class="badge warning"`, `href="http://a:8080/">a</a>, `,
					">b</a> (on its own machine).", `"sr"> warning<`)
			}
		}
	}
}

func TestTheAddressesOfAllMembers(t *testing.T) {
	v := &pageView{board: &board{l: monitor.New(monitor.Options{PeerStatus: oneDown{}})}}
	if got, want := strings.Join(v.QuorumAddresses(), ","), "a:2181,b:2182,ADDRESS-OF-c"; got != want {
		t.Errorf("QuorumAddresses() = %s; want %s", got, want)
	}
}

func TestListsSayThatTheyAreCut(t *testing.T) {
	q := sourcetest.NewQuorum(time.Now)
	q.Cluster(1, 0)
	l := monitor.New(monitor.Options{Quorum: q, PeerStatus: oneDown{}, Events: 5})
	q.Tell(l.Model())
	for n := range 120 {
		at := time.Unix(int64(n), 0)
		l.Model().Departed(hbasemodel.Departure{Path: "/hbase/master", Since: at, Left: at})
		l.Model().Writer().Report(hbasemodel.Event{Kind: hbasemodel.OutageSeen, Cluster: "/hbase", Time: at})
	}
	for want, path := range map[string]string{
		"and 2 earlier events":                   "/quorum",
		"only the latest 100 masters are listed": "/timeline",
		"Only the latest 5 events are kept":      "/timeline",
	} {
		got := httptest.NewRecorder()
		Handler(l, Options{}).ServeHTTP(got, httptest.NewRequest(http.MethodGet, path, nil))
		if !strings.Contains(got.Body.String(), want) {
			t.Errorf("%s: got\n%s\nwant %q in it", path, got.Body, want)
		}
	}
}

func TestBannerSaysWhoIsAtFault(t *testing.T) {
	for why, want := range map[error]string{
		fmt.Errorf("%w, and etcd is silent", memberstatus.ErrAside): "This server has been behind the others",
		errors.New("etcd is silent"):                                "The quorum is unreachable",
	} {
		var quorum *sourcetest.Quorum
		staged(t, func(q *sourcetest.Quorum) { quorum = q }, func(r *rig) {
			quorum.Go(why)
			synctest.Wait()
			if got := r.page("/"); !strings.Contains(got, want) {
				t.Errorf("after %q: got\n%s\nwant %q in it", why, got, want)
			}
		})
	}
}
