package hquorum_test

import (
	"errors"
	"testing"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum"
	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/liveness"
	"github.com/hquorum/hquorum/quorum"
)

// The ACL is that of docs/go.md.
func TestStrangersOnlyRead(t *testing.T) {
	ctx, o := t.Context(), quorum.Options{Dial: start(t, hquorum.Options{}).Server().Dial}
	stranger := must[*quorum.Session](t)(quorum.Connect(ctx, o))
	defer stranger.Close()
	o.Auth = []quorum.Auth{{Scheme: "digest", Credentials: []byte("me:secret")}}
	session := must[*quorum.Session](t)(quorum.Connect(ctx, o))
	defer session.Close()

	acl := append(zk.AuthACL(zk.PermAll), zk.WorldACL(zk.PermRead)...)
	candidate := must[*election.Election](t)(election.New(election.Options{Client: session, Server: name(1), ACL: acl}))
	defer candidate.Close()
	must[*election.Term](t)(candidate.Campaign(ctx))
	me := must[*liveness.Registration](t)(liveness.Register(ctx, session, liveness.Options{Server: name(2), ACL: acl}))
	for _, path := range []string{"/hbase/master", me.Path()} {
		_, _, err := stranger.Get(ctx, path)
		is(t, err, nil)
		is(t, stranger.Delete(ctx, path, -1), zk.ErrNoAuth)
	}
}

// TestZnodesInheritProtection uses no ACL, below a parent whose digests are masked.
func TestZnodesInheritProtection(t *testing.T) {
	const parent = "/apps/db"
	ctx, q := t.Context(), start(t, hquorum.Options{Parent: parent})
	stranger := must[*quorum.Session](t)(q.Session(ctx))
	session := must[*quorum.Session](t)(quorum.Connect(ctx, quorum.Options{
		Dial: q.Server().Dial, Auth: []quorum.Auth{{Scheme: "digest", Credentials: []byte("me:secret")}},
	}))
	defer session.Close()
	readers := zk.WorldACL(zk.PermRead)
	must[string](t)(session.Create(ctx, "/apps", nil, 0, append(zk.AuthACL(zk.PermCreate), readers...)))
	must[string](t)(session.Create(ctx, parent, nil, 0, append(zk.AuthACL(zk.PermAll&^zk.PermAdmin), readers...)))

	candidate := must[*election.Election](t)(election.New(election.Options{
		Client: session, Parent: parent, Server: name(1),
	}))
	defer candidate.Close()
	term := must[*election.Term](t)(candidate.Campaign(ctx))
	me := must[*liveness.Registration](t)(liveness.Register(ctx, session, liveness.Options{
		Parent: parent, Server: name(2),
	}))
	is(t, q.Draining(session).Add(ctx, name(2)), nil)
	for range 2 { // create, then set
		is(t, q.SetMeta(ctx, session, term, payload.MetaRegionServer{Server: name(2)}), nil)
	}
	server := name(2).String()
	for _, below := range []string{
		"master", "backup-masters", "rs", "rs/" + server, "draining", "draining/" + server,
		"meta-region-server", "hbaseid",
	} {
		_, _, err := stranger.Get(ctx, parent+"/"+below)
		is(t, err, nil)
		if _, err := stranger.Set(ctx, parent+"/"+below, nil, -1); !errors.Is(err, zk.ErrNoAuth) {
			t.Errorf("a stranger's Set(%s) = %v; want ErrNoAuth", below, err)
		}
	}
	is(t, me.Close(ctx), nil)
	is(t, term.Resign(ctx), nil)
}
