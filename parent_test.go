package hquorum_test

import (
	"testing"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum"
	"github.com/hquorum/hquorum/backend"
	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/liveness"
	"github.com/hquorum/hquorum/locate"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/schema"
)

func TestGivenParentIsObeyed(t *testing.T) {
	const parent = "/my-job"
	ctx, q := t.Context(), start(t, hquorum.Options{})
	s := must[*quorum.Session](t)(q.Session(ctx))
	e := must[*election.Election](t)(q.Election(s, election.Options{Parent: parent, Server: name(1)}))
	term := must[*election.Term](t)(e.Campaign(ctx))
	me := must[*liveness.Registration](t)(q.Register(ctx, s, liveness.Options{Parent: parent, Server: name(2)}))
	is(t, q.SetMeta(ctx, s, term, payload.MetaRegionServer{Server: name(2)}), hquorum.ErrOptions)
	_, _, err := s.Get(ctx, parent+"/master")
	is(t, err, nil)
	_, _, err = s.Get(ctx, "/hbase")
	is(t, err, zk.ErrNoNode)

	must[*liveness.Registration](t)(q.Register(ctx, s, liveness.Options{Server: name(3)}))
	own, usual := q.Watch(liveness.WatchOptions{Parent: parent}), q.Watch(liveness.WatchOptions{})
	for w, want := range map[*liveness.Watcher]payload.ServerName{own: name(2), usual: name(3)} {
		if got, _ := must[liveness.Event](t)(w.Next(ctx)).(liveness.Online); got.Server != want {
			t.Errorf("Next() = %+v; want that %s is online", got, want)
		}
	}
	is(t, me.Close(ctx), nil)
	if got, _ := must[liveness.Event](t)(own.Next(ctx)).(liveness.Offline); got.Server != name(2) {
		t.Errorf("Next() = %+v; want that %s is offline", got, name(2))
	}
}

func TestOnlyANamedParentJoinsHBase(t *testing.T) {
	for parent, want := range map[string]error{"": election.ErrHBase, "/hbase": nil} {
		ctx, q := t.Context(), start(t, hquorum.Options{Parent: parent})
		s := must[*quorum.Session](t)(q.Session(ctx))
		for _, path := range []string{"/hbase", "/hbase/splitWAL"} {
			must[string](t)(s.Create(ctx, path, nil, 0, nil))
		}
		_, err := must[*election.Election](t)(q.Election(s, election.Options{Server: name(1)})).Campaign(ctx)
		is(t, err, want)
		_, err = q.Register(ctx, s, liveness.Options{Server: name(2)})
		is(t, err, want)
	}
}

func TestContradictionsAreRefused(t *testing.T) {
	for _, o := range []hquorum.Options{
		{Schema: schema.Options{Parent: "/other"}},
		{Schema: schema.Options{Prefix: "/other/"}},
		{Locate: locate.Options{Parent: "/other"}},
		{Locate: locate.Options{Servers: []string{"127.0.0.1:1"}}},
		{Locate: locate.Options{Model: hbasemodel.New(hbasemodel.Options{})}},
		{Backend: backend.Options{External: backend.ExternalConfig{Prefix: "/other/"}}},
		{Backend: backend.Options{Embedded: backend.EmbeddedConfig{MaxBuffer: 1 << 22}}},
	} {
		o.Dir = t.TempDir()
		_, err := hquorum.Open(t.Context(), o)
		is(t, err, hquorum.ErrOptions)
	}
	q := start(t, hquorum.Options{Parent: "/db", Schema: schema.Options{Parent: "/db/", Prefix: "/hquorum/"}})
	s, other := must[*quorum.Session](t)(q.Session(t.Context())), must[*quorum.Session](t)(q.Session(t.Context()))
	for _, o := range []election.Options{{Client: other}, {Prefix: "/other/"}} {
		o.Server = name(1)
		_, err := q.Election(s, o)
		is(t, err, hquorum.ErrOptions)
	}
	_, err := q.Election(s, election.Options{Client: s, Etcd: q.Etcd(), Prefix: "/hquorum/", Server: name(1)})
	is(t, err, nil)
}
