package auth

import (
	"errors"
	"net/netip"
	"reflect"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/shim/znode"
)

// What ZooKeeper's DigestAuthenticationProvider prints for these.
const (
	superSecret = "super:xQJmxLMiHGwaqBvst5y6rkB6HQs="
	bobSecret   = "bob:fyVmFCwVbTJYrznoSu1koqYEYF0="
)

func digestID(s string) znode.ID { return znode.ID{Scheme: schemeDigest, ID: s} }
func ipID(s string) znode.ID     { return znode.ID{Scheme: schemeIP, ID: s} }

func entry(perms znode.Perms, scheme, id string) znode.ACL {
	return znode.ACL{Perms: perms, ID: znode.ID{Scheme: scheme, ID: id}}
}

// connect returns the identity of a client at addr that showed credentials.
func connect(t *testing.T, r *Registry, addr string, userPasswords ...string) Identity {
	t.Helper()
	id := r.Connect(netip.MustParseAddr(addr))
	for _, up := range userPasswords {
		var err error
		if id, err = r.Add(id, schemeDigest, []byte(up)); err != nil {
			t.Fatal(err)
		}
	}
	return id
}

func TestAddresses(t *testing.T) {
	for addr, want := range map[string]string{
		"10.1.2.3":         "10.1.2.3",
		"::ffff:10.1.2.3":  "10.1.2.3",
		"::1":              "0:0:0:0:0:0:0:1",
		"2001:db8::ff:0:0": "2001:db8:0:0:0:ff:0:0",
		"fe80::1%eth0":     "fe80:0:0:0:0:0:0:1%eth0",
	} {
		id := new(Registry).Connect(netip.MustParseAddr(addr))
		if got := id.IDs(); !reflect.DeepEqual(got, []znode.ID{ipID(want)}) {
			t.Errorf("%s: %v, want %s", addr, got, want)
		}
	}
}

func TestAdd(t *testing.T) {
	r := NewRegistry(Options{SuperDigest: superSecret})
	id := connect(t, r, "10.0.0.1")
	bob, err := r.Add(id, "digest", []byte("bob:secret"))
	if err != nil || len(id.IDs()) != 1 {
		t.Fatalf("%v, the first identity has %v", err, id.IDs())
	}
	bobID := bob.IDs()[1]
	for _, test := range []struct {
		name, scheme string
		auth         []byte
		want         []znode.ID
		err          error
	}{
		{"digest again", "digest", []byte("bob:secret"), []znode.ID{ipID("10.0.0.1"), bobID}, nil},
		{"another digest", "digest", []byte("eve:x"), []znode.ID{ipID("10.0.0.1"), bobID, digestID(digestOf("eve:x"))}, nil},
		{"super", "digest", []byte("super:admin"), []znode.ID{ipID("10.0.0.1"), bobID, {Scheme: "super"}, digestID(superSecret)}, nil},
		{"empty digest", "digest", []byte{}, []znode.ID{ipID("10.0.0.1"), bobID, digestID(":2jmj7l5rSw0yVb/vlWAYkK/YBwk=")}, nil},
		{"null digest", "digest", nil, bob.IDs(), ErrAuthFailed},
		{"ip", "ip", []byte("1.2.3.4"), bob.IDs(), nil},
		{"world", "world", []byte("anyone"), bob.IDs(), ErrUnknownScheme},
		{"super itself", "super", nil, bob.IDs(), ErrUnknownScheme},
		{"sasl", "sasl", []byte("x"), bob.IDs(), ErrUnknownScheme},
		{"none", "", nil, bob.IDs(), ErrUnknownScheme},
	} {
		got, err := r.Add(bob, test.scheme, test.auth)
		if !errors.Is(err, test.err) || test.err == nil && err != nil || !reflect.DeepEqual(got.IDs(), test.want) {
			t.Errorf("%s: %v %v, want %v", test.name, got.IDs(), err, test.want)
		}
	}
	// Two identities that grow from one do not write into each other.
	eve, _ := r.Add(bob, "digest", []byte("eve:x"))
	joe, _ := r.Add(bob, "digest", []byte("joe:x"))
	if eve.IDs()[2] == joe.IDs()[2] {
		t.Errorf("%v, %v", eve.IDs(), joe.IDs())
	}
}

func TestNoSuperByDefault(t *testing.T) {
	id := connect(t, NewRegistry(Options{}), "10.0.0.1", "super:admin", "")
	if id.Allow([]znode.ACL{entry(znode.Read, "digest", "x:y")}, znode.Read) {
		t.Errorf("%v is super", id.IDs())
	}
}

func TestDigestOf(t *testing.T) {
	for in, want := range map[string]string{
		"super:admin": superSecret,
		"bob:secret":  bobSecret,
		"a:b:c":       "a:",
		"nobody":      "nobody:",
		":x":          ":",
	} {
		got := digestOf(in)
		if !strings.HasPrefix(got, want) || len(got) != strings.Index(got, ":")+29 {
			t.Errorf("%q: %q, want %q", in, got, want)
		}
	}
	if digestOf("a:b:c") == digestOf("a:b") {
		t.Error("the password ends at a colon")
	}
	if got := javaString([]byte("a\xff\xfe\u00e4")); got != "a\ufffd\ufffd\u00e4" {
		t.Errorf("%q", got)
	}
}

func TestClientInfos(t *testing.T) {
	id := connect(t, NewRegistry(Options{SuperDigest: superSecret}), "10.0.0.1", "super:admin", "bob:x", ":x")
	want := []znode.ID{ipID("10.0.0.1"), {Scheme: "super"}, digestID("super"), digestID("bob"), digestID("")}
	if got := id.ClientInfos(); !reflect.DeepEqual(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}

func TestAllow(t *testing.T) {
	r := NewRegistry(Options{SuperDigest: superSecret})
	bob := digestOf("bob:b")
	anonymous, asBob := connect(t, r, "10.1.2.3"), connect(t, r, "10.1.2.3", "joe:j", "bob:b")
	super := connect(t, r, "::1", "super:admin")
	for _, test := range []struct {
		name                  string
		acl                   []znode.ACL
		perms                 znode.Perms
		anonymous, bob, super bool
	}{
		{"null", nil, znode.Write, true, true, true},
		{"empty", []znode.ACL{}, znode.Write, true, true, true},
		{"open", znode.OpenACL, znode.Admin, true, true, true},
		{"read only, read", znode.ReadACL, znode.Read, true, true, true},
		{"read only, write", znode.ReadACL, znode.Write, false, false, true},
		{"one of two", znode.ReadACL, znode.Read | znode.Admin, true, true, true},
		{"bob", []znode.ACL{entry(znode.All, "digest", bob)}, znode.Read, false, true, true},
		{"bob may only read", []znode.ACL{entry(znode.Read, "digest", bob)}, znode.Write, false, false, true},
		{"the permissions of several", []znode.ACL{entry(znode.Read, "world", "anyone"), entry(znode.Write, "digest", bob)}, znode.Write, false, true, true},
		{"bob's name is not enough", []znode.ACL{entry(znode.All, "digest", "bob")}, znode.Read, false, false, true},
		{"address", []znode.ACL{entry(znode.All, "ip", "10.1.2.3")}, znode.Read, true, true, true},
		{"network", []znode.ACL{entry(znode.All, "ip", "10.1.0.0/16")}, znode.Read, true, true, true},
		{"another network", []znode.ACL{entry(znode.All, "ip", "10.2.0.0/16")}, znode.Read, false, false, true},
		{"unknown scheme", []znode.ACL{entry(znode.All, "sasl", "bob")}, znode.Read, false, false, true},
		{"auth is not expanded here", []znode.ACL{entry(znode.All, "auth", "")}, znode.Read, false, false, true},
		{"world is anyone alone", []znode.ACL{entry(znode.All, "world", "bob")}, znode.Read, false, false, true},
		{"a digest under ip", []znode.ACL{entry(znode.All, "ip", bob)}, znode.Read, false, false, true},
		{"super as an entry", []znode.ACL{entry(znode.All, "super", "")}, znode.Read, false, false, true},
	} {
		for id, want := range map[*Identity]bool{&anonymous: test.anonymous, &asBob: test.bob, &super: test.super} {
			if got := id.Allow(test.acl, test.perms); got != want {
				t.Errorf("%s: %v for %v", test.name, got, id.IDs())
			}
		}
	}
	if (Identity{}).Allow([]znode.ACL{entry(znode.All, "digest", bob)}, znode.Read) || !(Identity{}).Allow(znode.OpenACL, znode.Read) {
		t.Error("nobody")
	}
}

func TestFix(t *testing.T) {
	r := NewRegistry(Options{SuperDigest: superSecret})
	bob, joe := digestOf("bob:b"), digestOf("joe:j")
	anonymous := connect(t, r, "10.1.2.3")
	both := connect(t, r, "10.1.2.3", "joe:j", "bob:b")
	super := connect(t, r, "10.1.2.3", "super:admin")
	open := entry(znode.All, "world", "anyone")
	type acl = []znode.ACL
	for _, test := range []struct {
		name string
		id   Identity
		acl  acl
		want acl // nil is ErrInvalidACL
	}{
		{"null", both, nil, nil},
		{"empty", both, acl{}, nil},
		{"open", anonymous, acl{open}, acl{open}},
		{"odd permissions", anonymous, acl{entry(-1, "world", "anyone")}, acl{entry(-1, "world", "anyone")}},
		{"world, somebody", both, acl{entry(znode.All, "world", "bob")}, nil},
		{"unknown scheme", both, acl{open, entry(znode.All, "sasl", "x")}, nil},
		{"no scheme", both, acl{entry(znode.All, "", "anyone")}, nil},
		{"super", super, acl{entry(znode.All, "super", "")}, nil},
		{"duplicates", anonymous, acl{open, entry(1, "world", "anyone"), open, open}, acl{open, entry(1, "world", "anyone")}},
		{"auth, expanded", both, acl{entry(znode.Read, "auth", "")}, acl{entry(znode.Read, "digest", joe), entry(znode.Read, "digest", bob)}},
		{"auth, whatever its id", both, acl{entry(znode.Read, "auth", "x:y")}, acl{entry(znode.Read, "digest", joe), entry(znode.Read, "digest", bob)}},
		{"auth of nobody", anonymous, acl{entry(znode.Read, "auth", "")}, nil},
		{"auth of nobody beside a good one", anonymous, acl{open, entry(znode.Read, "auth", "")}, nil},
		{"auth of super", super, acl{entry(znode.Read, "auth", "")}, acl{entry(znode.Read, "digest", superSecret)}},
		{"expansion may repeat", both, acl{entry(1, "digest", bob), entry(1, "auth", "")}, acl{entry(1, "digest", bob), entry(1, "digest", joe), entry(1, "digest", bob)}},
		{"digest", anonymous, acl{entry(1, "digest", "a:b")}, acl{entry(1, "digest", "a:b")}},
		{"digest without colon", anonymous, acl{entry(1, "digest", "ab")}, nil},
		{"address", anonymous, acl{entry(1, "ip", "::1/64")}, acl{entry(1, "ip", "::1/64")}},
		{"no address", anonymous, acl{entry(1, "ip", "localhost")}, nil},
	} {
		got, err := test.id.Fix(test.acl)
		if (err != nil) != (test.want == nil) || err != nil && !errors.Is(err, ErrInvalidACL) || !reflect.DeepEqual(got, test.want) {
			t.Errorf("%s: %v %v, want %v", test.name, got, err, test.want)
		}
	}
}

func TestValidDigest(t *testing.T) {
	for id, want := range map[string]bool{
		"a:b": true, ":b": true, "a:b:": true, "a:b::": true, " : ": true,
		"": false, "a": false, "a:": false, ":": false, "::": false, "a:b:c": false, "::b": false, "a::b": false,
	} {
		if got := validDigest(id); got != want {
			t.Errorf("%q: %v", id, got)
		}
	}
}

func TestValidIP(t *testing.T) {
	for expr, want := range map[string]bool{
		"1.2.3.4": true, "0.0.0.0": true, "255.255.255.255": true, "001.2.3.0004": true, "+1.-0.3.4": true,
		"1.2.3": false, "1.2.3.4.5": false, "1.2.3.256": false, "1.2.3.-1": false, "1.2.3.": false, "1.2.3.x": false,
		" 1.2.3.4": false, "1": false, "": false, "/8": false, "localhost": false,
		"1.2.3.4/0": true, "1.2.3.4/32": true, "1.2.3.4/+8": true, "1.2.3.4/08": true,
		"1.2.3.4/33": false, "1.2.3.4/-1": false, "1.2.3.4/": false, "1.2.3.4/8/8": false, "1.2.3.4/x": false,
		"1.2.3.4/99999999999999999999": false, "1.2.3.99999999999999999999": false,
		"::": true, "::1": true, "1::": true, "1:2:3:4:5:6:7:8": true, "1:2:3::5:6:7": true, "FFFF::abcd": true,
		"::1/128": true, "::1/0": true, "::1/129": false, "::-1": true, "::+1": true,
		":": false, ":::": false, "1::2::3": false, "1:2:3:4:5:6:7": false, "1:2:3:4:5:6:7:8:9": false,
		"1:2:3:4::5:6:7:8": false, "1:2:3:4:5:6:7::": true, "12345::": false, "g::": false, "1:::2": false, ":1:2:3:4:5:6:7": false,
		"::ffff:1.2.3.4": false, "::1%eth0": false, "::0x1": false, "::1_1": false,
	} {
		if got := validIP(expr); got != want {
			t.Errorf("%q: %v", expr, got)
		}
	}
}

func TestMatchIP(t *testing.T) {
	for _, test := range []struct {
		client, expr string
		want         bool
	}{
		{"10.1.2.3", "10.1.2.3", true},
		{"10.1.2.3", "10.1.2.4", false},
		{"10.1.2.3", "10.1.2.4/31", false},
		{"10.1.2.3", "10.1.2.2/31", true},
		{"10.1.2.3", "99.9.9.9/0", true},
		{"10.1.2.3", "10.255.0.0/8", true},
		{"10.1.2.3", "10.1.127.0/17", true},
		{"10.1.2.3", "10.1.128.0/17", false},
		{"10.1.2.3", "010.01.2.3", true},
		{"10.1.2.3", "::/0", false},
		{"0:0:0:0:0:0:0:1", "0.0.0.0/0", false},
		{"0:0:0:0:0:0:0:1", "::1", true},
		{"2001:db8:0:0:1:0:0:7", "2001:db8::/32", true},
		{"2001:db8:0:0:1:0:0:7", "2001:db8:0:0:1::7", true},
		{"2001:db9:0:0:0:0:0:7", "2001:db8::/32", false},
		{"2001:db9:0:0:0:0:0:7", "2001:db8::/31", true},
		{"fe80:0:0:0:0:0:0:1%eth0", "fe80::1", false},
		{"0:0:0:0:0:0:0:ffff", "::-1", true},
		{"10.1.2.3", "", false},
		{"10.1.2.3", "10.1.2.3/33", false},
		{"", "10.1.2.3", false},
		{"10.1.2.3", "10.1.2", false},
		{"10.1.2.3", "10.1.2.3.", false},
		{"10.1.2.3", "10.1.2.3.4", false},
		{"fe80:0:0:0:0:0:0:1%eth0", "::/0", false},
	} {
		client, _ := parseIP(test.client)
		if got := matchIP(client, test.expr); got != test.want {
			t.Errorf("%s in %s: %v", test.client, test.expr, got)
		}
	}
}

func TestMaskDigests(t *testing.T) {
	in := []znode.ACL{entry(1, "digest", "bob:secret"), entry(2, "digest", "a:b:c"), entry(3, "digest", "x"), entry(4, "ip", "::1")}
	want := []znode.ACL{entry(1, "digest", "bob:x"), entry(2, "digest", "a:x"), entry(3, "digest", "x"), entry(4, "ip", "::1")}
	if got := MaskDigests(in); !reflect.DeepEqual(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
	if in[0].ID.ID != "bob:secret" {
		t.Error("it changed its input")
	}
}

// FuzzIP: what is no valid expression matches nobody, and what is an address
// for netip too means the same network.
func FuzzIP(f *testing.F) {
	for _, s := range []string{"10.1.2.3", "10.0.0.0/8", "::1", "2001:db8::/33", "1:2:3:4:5:6:7:8", "::ffff:1.2.3.4", "x/1"} {
		f.Add("10.1.2.3", s)
		f.Add("2001:db8:0:0:0:0:0:1", s)
	}
	f.Fuzz(func(t *testing.T, client, expr string) {
		parsed, _ := parseIP(client)
		matches := matchIP(parsed, expr)
		if matches && !validIP(expr) {
			t.Errorf("%q matches the invalid %q", client, expr)
		}
		addr, err := netip.ParseAddr(client)
		prefix, err2 := netip.ParsePrefix(expr)
		// netip reads IPv4 in IPv6 and zones, Java here does not.
		if err != nil || err2 != nil || addr.Zone() != "" || strings.Contains(client, ":") && strings.Contains(client, ".") ||
			strings.Contains(expr, ":") && strings.Contains(expr, ".") {
			return
		}
		if !validIP(expr) {
			t.Errorf("%q is not valid", expr)
		}
		if contains := prefix.Contains(addr); contains != matches {
			t.Errorf("%q in %q: %v, want %v", client, expr, matches, contains)
		}
	})
}

// FuzzDigest: every password proves an id that an ACL may hold and that "auth"
// expands to, and nothing is valid that Java would not split into two.
func FuzzDigest(f *testing.F) {
	for _, s := range []string{"", ":", "a:b", "a:b:c", "a:b::", "\xff:\xff"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		parts := strings.Split(s, ":")
		for len(parts) > 0 && parts[len(parts)-1] == "" {
			parts = parts[:len(parts)-1]
		}
		if got := validDigest(s); got != (len(parts) == 2) {
			t.Errorf("%q: %v", s, got)
		}
		r := NewRegistry(Options{})
		id, err := r.Add(Identity{}, schemeDigest, []byte(s))
		if err != nil {
			t.Fatal(err)
		}
		fixed, err := id.Fix([]znode.ACL{entry(znode.Read, schemeAuth, "")})
		if err != nil || len(fixed) != 1 || !validDigest(fixed[0].ID.ID) || !id.Allow(fixed, znode.Read) {
			t.Errorf("%q: %v %v", s, fixed, err)
		}
	})
}

// TestNoDigest: where the scheme is off nobody proves anything by it, and no ACL may
// name it.
func TestNoDigest(t *testing.T) {
	r := NewRegistry(Options{NoDigest: true, SuperDigest: superSecret})
	id, err := r.Add(connect(t, r, "10.0.0.1"), "digest", []byte("super:secret"))
	if !errors.Is(err, ErrUnknownScheme) || len(id.IDs()) != 1 {
		t.Errorf("%v, %v", id.IDs(), err)
	}
	if _, err := id.Fix([]znode.ACL{entry(znode.All, "digest", bobSecret)}); !errors.Is(err, ErrInvalidACL) {
		t.Errorf("an ACL: %v", err)
	}
}
