package hquorum_test

import (
	"testing"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum"
	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/liveness"
	"github.com/hquorum/hquorum/quorum"
)

// The ACL is that of docs/go.md, without the entry for HBase's login.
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
