package auth

import (
	"errors"
	"reflect"
	"testing"

	"github.com/hquorum/hquorum/shim/znode"
)

func saslID(s string) znode.ID { return znode.ID{Scheme: schemeSASL, ID: s} }

func TestProved(t *testing.T) {
	r := NewRegistry(Options{SASL: true, SASLSupers: []string{"root@R", ""}})
	ip := ipID("10.0.0.1")
	secret := []znode.ACL{entry(znode.All, "sasl", "hbase")}
	for name, want := range map[string]struct {
		ids     []znode.ID
		allowed bool
	}{
		"hbase":   {[]znode.ID{ip, saslID("hbase")}, true},
		"hbase@R": {[]znode.ID{ip, saslID("hbase@R")}, false},
		"super":   {[]znode.ID{ip, saslID("super")}, true}, // as in ZooKeeper
		"root@R":  {[]znode.ID{ip, saslID("root@R"), {Scheme: "super"}}, true},
		"":        {[]znode.ID{ip, saslID("")}, false},
	} {
		id := r.Proved(connect(t, r, "10.0.0.1"), name)
		if !reflect.DeepEqual(id.IDs(), want.ids) || !reflect.DeepEqual(id.ClientInfos(), want.ids) {
			t.Errorf("%q: %v, whoami %v", name, id.IDs(), id.ClientInfos())
		}
		if got := id.Allow(secret, znode.Write); got != want.allowed {
			t.Errorf("%q: allowed %v", name, got)
		}
		fixed, err := id.Fix([]znode.ACL{entry(znode.Read, "auth", "")})
		if err != nil || !reflect.DeepEqual(fixed, []znode.ACL{entry(znode.Read, "sasl", name)}) {
			t.Errorf("%q: auth is %v, %v", name, fixed, err)
		}
		if !id.Among([]string{"x509", "sasl"}) || id.Among([]string{"digest"}) || id.Among(nil) {
			t.Errorf("%q: among", name)
		}
		if _, err := r.Add(id, "sasl", []byte("x")); !errors.Is(err, ErrAuthFailed) {
			t.Errorf("addauth sasl: %v", err)
		}
	}
	// Beside a digest, in the order in which they were proved, on another server too.
	both, err := r.Add(r.Proved(connect(t, r, "10.0.0.1"), "ann"), "digest", []byte("bob:secret"))
	if err != nil {
		t.Fatal(err)
	}
	for _, id := range []Identity{both, ForwardedIdentity(both.IDs(), both.Schemes())} {
		fixed, err := id.Fix([]znode.ACL{entry(znode.All, "auth", ""), entry(1, "sasl", "x")})
		want := []znode.ACL{entry(znode.All, "sasl", "ann"), entry(znode.All, "digest", bobSecret), entry(1, "sasl", "x")}
		if err != nil || !reflect.DeepEqual(fixed, want) {
			t.Errorf("%v, %v", fixed, err)
		}
	}
}

func TestACLsOfSASL(t *testing.T) {
	on, off := NewRegistry(Options{SASL: true}), NewRegistry(Options{})
	for id, want := range map[string]bool{
		"": true, "ann": true, "a/b": true, "a/b/c": true, "ann@R": true, "ann/h@R": true, "@": true, "/@": true, "a\n/b@R": true,
		"a/b/c@R": false, "a@b@R": false, "a@R/x": false,
	} {
		acl := []znode.ACL{entry(znode.Read, "sasl", id)}
		if _, err := connect(t, on, "::1").Fix(acl); (err == nil) != want {
			t.Errorf("%q: %v", id, err)
		}
		if _, err := connect(t, off, "::1").Fix(acl); !errors.Is(err, ErrInvalidACL) {
			t.Errorf("%q without the scheme: %v", id, err)
		}
	}
}
