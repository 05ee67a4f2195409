package quorum_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/shim/znode"
)

func TestCreateInheritsTheACL(t *testing.T) {
	const noAdmin = zk.PermAll &^ zk.PermAdmin
	ann := func(perms int32) []zk.ACL { return zk.DigestACL(perms, "ann", "secret") }
	bob, readers := zk.DigestACL(zk.PermAll, "bob", "other"), zk.WorldACL(zk.PermRead)
	const createRead = zk.PermCreate | zk.PermRead
	creators := zk.WorldACL(createRead)
	for name, c := range map[string]struct {
		parent, want []zk.ACL // want is nil if the create must fail
		anonymous    bool
	}{
		"open":            {parent: zk.WorldACL(zk.PermAll), want: zk.WorldACL(zk.PermAll)},
		"with ADMIN":      {parent: slices.Concat(ann(zk.PermAll), bob), want: slices.Concat(ann(zk.PermAll), bob)},
		"masked":          {parent: slices.Concat(ann(noAdmin), bob, readers), want: append(ann(noAdmin), readers...)},
		"unreadable":      {parent: ann(zk.PermCreate), want: ann(zk.PermAll)},
		"without a login": {parent: zk.WorldACL(zk.PermCreate), anonymous: true},
		"another user's":  {parent: slices.Concat(bob, readers)},

		"anyone creates":   {parent: slices.Concat(bob, creators), want: append(creators, ann(zk.PermAll)...)},
		"only ann creates": {parent: ann(createRead), want: slices.Concat(ann(createRead), ann(zk.PermAll))},
		"ann may delete":   {parent: append(ann(noAdmin), creators...), want: append(ann(noAdmin), creators...)},
		"no login, anyone": {parent: creators, want: zk.WorldACL(createRead | zk.PermDelete), anonymous: true},
	} {
		t.Run(name, func(t *testing.T) {
			ctx := t.Context()
			server, err := zkserver.New(ctx, zkserver.Config{}, memstore.NewServer(memstore.Options{}).Open("/x/", nil))
			if err != nil {
				t.Fatal(err)
			}
			defer server.Close()
			o := quorum.Options{Dial: server.Dial}
			if !c.anonymous {
				o.Auth = []quorum.Auth{{Scheme: "digest", Credentials: []byte("ann:secret")}}
			}
			s, err := quorum.Connect(ctx, o)
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			if _, err := s.Create(ctx, "/parent", nil, 0, c.parent); err != nil {
				t.Fatal(err)
			}
			path, err := s.Create(ctx, "/parent/", nil, zk.FlagSequence, nil)
			if c.want == nil {
				if !errors.Is(err, zk.ErrNoAuth) {
					t.Errorf("Create() = %v; want ErrNoAuth", err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			n, _, _ := server.Read(znode.Path(path))
			var got []zk.ACL
			for _, a := range n.ACL {
				got = append(got, zk.ACL{Perms: int32(a.Perms), Scheme: a.ID.Scheme, ID: a.ID.ID})
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("got the ACL %v; want %v", got, c.want)
			}
		})
	}
}
