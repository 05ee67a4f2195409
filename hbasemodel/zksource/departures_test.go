package zksource

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/shimsource"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/znode"
)

const (
	rs1, rs2 = "/hbase/rs/a,16020,1", "/hbase/rs/b,16020,1"
	login    = "me:secret"
)

var everybody, onlyMe = zk.WorldACL(zk.PermAll), zk.DigestACL(zk.PermAll, "me", "secret")

// pair is two servers of one quorum. The first one writes. Sources dial the one that current names.
type pair struct {
	*testing.T
	first, second *zkserver.Server
	current       atomic.Pointer[zkserver.Server]
	admin         *zk.Conn
	asked         atomic.Int32 // the sources' requests for departures
}

// newPair returns a quorum with a cluster under /hbase. Unless secondReports, that server is like release 1.7.
func newPair(t *testing.T, secondReports bool) *pair {
	store := memstore.NewServer(memstore.Options{})
	open := func(id string, tells bool) *zkserver.Server {
		c := zkserver.Config{ID: id, MaxClientCnxns: -1}
		if tells {
			c.Noted = func(p znode.Path) bool { return znodepaths.IsServerZnode(string(p), nil) }
		}
		c.ProcessCluster = func(p znode.Path) znode.Path {
			parent, _, _ := znodepaths.Below(string(p), nil)
			return znode.Path(parent)
		}
		s, err := zkserver.New(t.Context(), c, store.Open("/x/", nil))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = s.Close() })
		return s
	}
	p := &pair{T: t, first: open("first", true), second: open("second", secondReports)}
	p.current.Store(p.second)
	p.admin = p.client()
	sourcetest.Create(t, p.admin, "/hbase", "/hbase/hbaseid", "/hbase/rs")
	return p
}

// settle lets a change reach the second server and its clients.
func settle() { time.Sleep(100 * time.Millisecond) }

func (p *pair) must(err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
}

func (p *pair) client() *zk.Conn {
	c := sourcetest.Connect(p.T, p.first.Dial)
	p.Cleanup(c.Close)
	p.must(c.AddAuth("digest", []byte(login)))
	return c
}

// join returns the owner of a new ephemeral znode.
func (p *pair) join(path string, acl []zk.ACL) *zk.Conn {
	c := p.client()
	_, err := c.Create(path, nil, zk.FlagEphemeral, acl)
	p.must(err)
	settle()
	return c
}

func (p *pair) protect(path string) {
	_, err := p.admin.SetACL(path, onlyMe, -1)
	p.must(err)
}

// counted is a connection that counts requests for departures.
type counted struct {
	net.Conn
	asked *atomic.Int32
}

func (c counted) Write(b []byte) (int, error) {
	c.asked.Add(int32(bytes.Count(b, []byte(proto.DeparturesPrefix))))
	return c.Conn.Write(b)
}

func (p *pair) source(o Options) *Source {
	o.Servers = []string{"127.0.0.1:2181"}
	o.Dial = func(ctx context.Context, _, _ string) (net.Conn, error) {
		nc, err := p.current.Load().Dial(ctx)
		return counted{nc, &p.asked}, err
	}
	s, err := New(o)
	p.must(err)
	return s
}

// follow returns a model that follows a source until the test ends.
func (p *pair) follow(source hbasemodel.Source) *hbasemodel.Model {
	m := hbasemodel.New(hbasemodel.Options{})
	var following sync.WaitGroup
	following.Go(func() { hbasemodel.Pursue(p.Context(), source, m, func(error) {}) })
	p.Cleanup(following.Wait)
	settle()
	return m
}

// left returns the departures of a model, the latest first.
func (p *pair) left(m *hbasemodel.Model) (all []hbasemodel.Departure) {
	settle()
	for _, c := range m.Clusters() {
		v, err := m.Departures(c.Parent)
		p.must(err)
		for _, l := range v.Rows {
			all = append(all, l.Departure)
		}
	}
	return all
}

// wantCauses checks the events that have a cause, as "kind cause".
func (p *pair) wantCauses(m *hbasemodel.Model, want ...string) {
	p.Helper()
	settle()
	var got []string
	for _, e := range m.Events(0, 100).Events {
		if e.Cause != "" {
			got = append(got, fmt.Sprint(e.Kind, " ", e.Cause))
		}
	}
	if !slices.Equal(got, want) {
		p.Errorf("got the events %q, want %q", got, want)
	}
}

func (p *pair) abort(d hbasemodel.Departure) {
	p.must(p.first.RecordExits(p.Context(), []zkserver.Departure{
		{Session: znode.SessionID(d.Session), Since: d.Since, Exit: "aborted", AbortReason: "no space"},
	}))
}

type publicity struct{ servers, reasons bool }

func (publicity) MemberName(id string) string { return "member " + id }

func (p publicity) Shows(znode.Path) (servers, abortReasons bool) { return p.servers, p.reasons }

// The first event has the cause, and both a follower and a latecomer know what the server itself knows.
func TestCausesReachFollowersAndLatecomers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t, true)
		source := p.source(Options{})
		m := p.follow(source)
		p.join(rs1, everybody).Close()
		time.Sleep(time.Second)
		p.join(rs2, everybody)
		p.must(p.admin.Delete(rs2, -1))
		time.Sleep(time.Second)
		master := p.join("/hbase/master", everybody)
		time.Sleep(time.Second)
		_, err := master.Multi( // the znode is back before anybody can look
			&zk.DeleteRequest{Path: "/hbase/master", Version: -1},
			&zk.CreateRequest{Path: "/hbase/master", Acl: everybody, Flags: zk.FlagEphemeral})
		p.must(err)
		p.wantCauses(m, "region-server-offline closed", "region-server-offline deleted", "master-lost withdrawn")

		inside, err := shimsource.New(p.first)
		p.must(err)
		want := p.left(p.follow(inside))
		for _, m := range []*hbasemodel.Model{m, p.follow(p.source(Options{Roots: []string{"/hbase"}}))} {
			if got := p.left(m); len(got) != 3 || !reflect.DeepEqual(got, want) {
				t.Errorf("got the departures\n%+v, want\n%+v", got, want)
			}
		}
		if about, err := source.About(t.Context()); err != nil || !about.KeepsDepartures {
			t.Errorf("About() = %+v, %v; want KeepsDepartures", about, err)
		}
	})
}

func TestCausesOfALongPast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const count = 600 // three answers
		p := newPair(t, true)
		for i := range count {
			path := fmt.Sprintf("/hbase/rs/a,16020,%d", i+1)
			_, err := p.admin.Create(path, nil, zk.FlagEphemeral, everybody)
			p.must(err)
			p.must(p.admin.Delete(path, -1))
		}
		if got := len(p.left(p.follow(p.source(Options{})))); got != count || p.asked.Load() != 3 {
			t.Errorf("got %d departures in %d answers, want %d in 3", got, p.asked.Load(), count)
		}
	})
}

// A server that provides no departures is asked once. When it dies, the next one explains what has happened.
func TestCausesAcrossServers(t *testing.T) {
	for name, acl := range map[string][]zk.ACL{"open": everybody, "hidden": onlyMe} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := newPair(t, false)
				source := p.source(Options{})
				m := p.follow(source)
				p.join(rs1, acl).Close()
				later := p.join(rs2, acl)
				time.Sleep(time.Minute)
				p.wantCauses(m, "region-server-offline unknown")
				if about, _ := source.About(t.Context()); about.KeepsDepartures || p.asked.Load() != 1 {
					t.Errorf("got %+v after %d requests, want no KeepsDepartures after 1", about, p.asked.Load())
				}
				p.must(p.second.Close())
				later.Close()
				time.Sleep(time.Second)
				p.current.Store(p.first)
				time.Sleep(10 * time.Second)
				p.wantCauses(m,
					"region-server-offline unknown", "departure-explained closed", "region-server-offline closed")
				if got := p.left(m); len(got) != 2 {
					t.Errorf("got the departures %+v, want each of the two once", got)
				}
			})
		})
	}
}

func TestCorrectionsOfDeparturesReachAFollower(t *testing.T) {
	for _, c := range []struct {
		public        zkserver.Publicity
		after, within time.Duration
		reason        string
	}{
		{publicity{true, true}, 0, time.Second, "no space"},
		{publicity{true, true}, 10 * time.Minute, 10 * time.Second, "no space"},
		{publicity{true, false}, 0, time.Second, ""},
		{nil, 0, time.Second, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			p, member := newPair(t, true), ""
			if c.public != nil {
				p.second.SetPublicity(c.public)
				member = "member first"
			}
			m := p.follow(p.source(Options{Auth: []Auth{{"digest", []byte(login)}}}))
			p.join(rs1, everybody).Close()
			time.Sleep(c.after)
			p.abort(p.left(m)[0])
			time.Sleep(c.within + time.Millisecond)
			p.wantCauses(m, "region-server-offline closed", "departure-explained closed")
			if d := p.left(m)[0]; d.Exit != hbasemodel.ExitAborted || d.AbortReason != c.reason || d.Member != member {
				t.Errorf("%+v: got %+v, want an abort with that reason, at %q", c, d, member)
			}
		})
	}
}

func TestCostOfCauses(t *testing.T) {
	for namesOnly, want := range map[bool]int32{false: 1 + 10, true: 0} {
		synctest.Test(t, func(t *testing.T) {
			p := newPair(t, true)
			p.follow(p.source(Options{Roots: []string{"/hbase"}, NamesOnly: namesOnly}))
			p.join(rs1, everybody)
			sourcetest.Create(t, p.admin, "/hbase/table")
			settle()
			p.must(p.admin.Delete("/hbase/table", -1))
			time.Sleep(105 * time.Second)
			if got := p.asked.Load(); got != want {
				t.Errorf("with NamesOnly %t got %d requests while nobody left, want %d", namesOnly, got, want)
			}
		})
	}
}

// A client with the login always learns the cause. A stranger learns it only if nothing hides it.
func TestCausesObeyACLs(t *testing.T) {
	const parent = "/apps/db"
	const gone, stays = parent + "/rs/a,16020,1", parent + "/rs/b,16020,1"
	for _, c := range []struct {
		protected    string
		public, told bool
	}{
		{"/hbase", false, true},
		{"/", false, true},
		{parent + "/rs", false, false},
		{parent + "/rs", true, false},
		{"/apps", false, false},
		{"/apps", true, true},
		{stays, false, false},
		{stays, true, true},
		{parent + "/master", false, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			p := newPair(t, true)
			p.second.SetPublicity(publicity{servers: c.public})
			sourcetest.Create(t, p.admin, "/apps", parent, parent+"/hbaseid", parent+"/rs")
			p.join(stays, everybody)
			p.join(parent+"/master", everybody)
			p.join(gone, everybody).Close()
			p.protect(c.protected)
			settle()
			for auth, want := range map[string]bool{login: true, "stranger:x": c.told} {
				source := p.source(Options{Roots: []string{parent}, Auth: []Auth{{"digest", []byte(auth)}}})
				got := p.left(p.follow(source))
				if about, _ := source.About(t.Context()); len(got) == 1 != want || about.KeepsDepartures != want {
					t.Errorf("%+v: %s got %+v and %+v, want the departure: %t", c, auth, got, about, want)
				}
			}
		})
	}
}

// A new, open parent does not reveal who has left a protected one.
func TestCausesOfAnEarlierParent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t, true)
		p.protect("/hbase/rs")
		p.join(rs1, everybody).Close()
		p.must(p.admin.Delete("/hbase/rs", -1))
		sourcetest.Create(t, p.admin, "/hbase/rs")
		settle()
		if got := p.left(p.follow(p.source(Options{}))); len(got) > 0 {
			t.Errorf("got %+v, want no departure", got)
		}
	})
}

// A secure HBase lets everybody list its region servers, but not read their znodes.
func TestCausesOfHiddenServers(t *testing.T) {
	for public, want := range map[bool]string{true: "closed", false: "unknown"} {
		synctest.Test(t, func(t *testing.T) {
			p := newPair(t, true)
			p.second.SetPublicity(publicity{servers: public})
			m := p.follow(p.source(Options{}))
			p.join(rs2, onlyMe)
			p.join(rs1, onlyMe).Close()
			p.wantCauses(m, "region-server-offline "+want)
			if got := p.left(m); len(got) != 1 || got[0].Session != 0 != public {
				t.Errorf("got %+v, want one departure, with its session: %t", got, public)
			}
		})
	}
}
