package sasl

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func digestServer(t *testing.T) *Server {
	t.Helper()
	s, err := Open(Options{Users: map[string]string{"ann": "secret", "müller": "größe", "鱼": "水", "super": "x"}, SuperPassword: "super secret"})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func challenge(t *testing.T, e Exchange) (nonce string) {
	t.Helper()
	p, err := e.Step(nil)
	if err != nil || p.Done {
		t.Fatal(p, err)
	}
	d, err := parseDirectives(p.Answer)
	if err != nil || string(d["realm"]) != digestRealm || string(d["algorithm"]) != "md5-sess" || string(d["charset"]) != "utf-8" {
		t.Fatalf("%q, %v", p.Answer, err)
	}
	return string(d["nonce"])
}

// TestTheExampleOfRFC2831 has the values of its section 4, the realm of which is not
// ours.
func TestTheExampleOfRFC2831(t *testing.T) {
	d := directives{
		"realm": []byte("elwood.innosoft.com"), "nonce": []byte("OA6MG9tEQGm2hh"), "cnonce": []byte("OA6MHXh6VqTrRk"), "nc": []byte("00000001"),
		"digest-uri": []byte("imap/elwood.innosoft.com"),
	}
	if got := d.response("chris", "secret", "auth", "AUTHENTICATE:"); string(got) != "d388dad90d4bbd760a152321f2143af7" {
		t.Errorf("response %s", got)
	}
	if got := d.response("chris", "secret", "auth", ":"); string(got) != "ea40f60335c427b5527b84dbabcdfffd" {
		t.Errorf("rspauth %s", got)
	}
}

// reply is what a client answers; change replaces or, with an empty value, removes
// directives.
func reply(nonce, user, password string, change map[string]string) []byte {
	fields := map[string]string{
		"username": `"` + user + `"`, "realm": `"` + digestRealm + `"`, "nonce": `"` + nonce + `"`, "cnonce": `"abc"`, "nc": "00000001", "qop": "auth",
		"digest-uri": `"` + digestURI + `"`, "charset": "utf-8", "maxbuf": "65536",
	}
	for name, value := range change {
		fields[name] = value
	}
	d := directives{}
	for name, value := range fields {
		if d[name] = []byte(strings.Trim(value, `"`)); value == "" {
			delete(d, name)
		}
	}
	if _, given := change["response"]; !given {
		fields["response"] = string(d.response(user, password, digestQOP, "AUTHENTICATE:"))
	}
	var parts []string
	for name, value := range fields {
		if value != "" {
			parts = append(parts, name+"="+value)
		}
	}
	return []byte(strings.Join(parts, ","))
}

func TestDigest(t *testing.T) {
	s := digestServer(t)
	for _, test := range []struct {
		user, password string
		change         map[string]string
		refused        string
	}{
		{"ann", "secret", nil, ""},
		{"müller", "größe", nil, ""},
		{"鱼", "水", nil, ""},
		{"super", "super secret", nil, ""},
		{"super", "x", nil, "the password"},
		{"ann", "Secret", nil, "the password"},
		{"ann", "", nil, "the password"},
		{"eve", "secret", nil, "no user"},
		{"eve", "", nil, "no user"},
		{"ann", "secret", map[string]string{"qop": ""}, ""},
		{"ann", "secret", map[string]string{"realm": ""}, ""},
		{"ann", "secret", map[string]string{"authzid": `"root"`}, ""}, // does not count
		{"ann", "secret", map[string]string{"digest-uri": `"ZooKeeper/zk-sasl-md5"`}, ""},
		{"ann", "secret", map[string]string{"realm": `"other"`}, "the realm"},
		{"ann", "secret", map[string]string{"nonce": `"other"`}, "the nonce is not"},
		{"ann", "secret", map[string]string{"nc": "00000002"}, "has been used"},
		{"ann", "secret", map[string]string{"qop": "auth-conf"}, "quality of protection"},
		{"ann", "secret", map[string]string{"digest-uri": `"hdfs/zk-sasl-md5"`}, "digest-uri"},
		{"ann", "secret", map[string]string{"charset": "latin1"}, "charset"},
		{"ann", "secret", map[string]string{"cnonce": ""}, "lacks cnonce"},
		{"ann", "secret", map[string]string{"response": ""}, "lacks response"},
		{"ann", "secret", map[string]string{"username": ""}, "lacks username"},
		{"ann", "secret", map[string]string{"response": "00000000000000000000000000000000"}, "the password"},
	} {
		e := s.Begin()
		p, err := e.Step(reply(challenge(t, e), test.user, test.password, test.change))
		if test.refused != "" {
			if !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), test.refused) || p.Done || strings.Contains(err.Error(), "ecret") {
				t.Errorf("%s %v: %+v, %v", test.user, test.change, p, err)
			}
		} else if err != nil || !p.Done || p.ID != test.user || !strings.HasPrefix(string(p.Answer), "rspauth=") {
			t.Errorf("%s %v: %+v, %v", test.user, test.change, p, err)
		}
		// Either way this was it.
		if p, err := e.Step(nil); !errors.Is(err, ErrRefused) || p.Done {
			t.Errorf("again: %+v, %v", p, err)
		}
	}
}

func TestDigestBegins(t *testing.T) {
	s := digestServer(t)
	seen := map[string]bool{}
	for range 100 {
		seen[challenge(t, s.Begin())] = true
	}
	if len(seen) != 100 {
		t.Error("a nonce came twice")
	}
	if _, err := s.Begin().Step([]byte("\x60\x82")); err == nil || !strings.Contains(err.Error(), "has a Kerberos ticket") {
		t.Error(err)
	}
	if p, err := s.Begin().Step([]byte("x")); err != nil || p.Done || !strings.Contains(string(p.Answer), "nonce=") {
		t.Errorf("%+v, %v", p, err)
	}
	// What one exchange was answered is no good in another.
	one, other := s.Begin(), s.Begin()
	answer := reply(challenge(t, one), "ann", "secret", nil)
	challenge(t, other)
	if _, err := other.Step(answer); err == nil || !strings.Contains(err.Error(), "replay") {
		t.Error(err)
	}
	if p, err := one.Step(answer); err != nil || !p.Done {
		t.Error(p, err)
	}
}

func TestDirectives(t *testing.T) {
	for text, want := range map[string]string{
		`a=b`: "map[a:b]", `A = "b,c" , d=e`: "map[a:b,c d:e]", `a="b\"\\"`: `map[a:b"\]`, ``: "map[]", `,,a=b,,`: "map[a:b]", `a=""`: "map[a:]",
		`a`: "!", `a=`: "!", `=b`: "!", `a=b,a=c`: "!", `a="b`: "!", `a="b"c`: "!", `a=b c`: "!", `a="b\`: "!", `a b=c`: "!", `a=b"c"`: "!",
	} {
		d, err := parseDirectives([]byte(text))
		values := map[string]string{}
		for k, v := range d {
			values[k] = string(v)
		}
		if got := fmt.Sprint(values); (err != nil) != (want == "!") || err == nil && got != want {
			t.Errorf("%s: %s, %v", text, got, err)
		}
	}
	if _, err := parseDirectives(make([]byte, digestMost+1)); err == nil {
		t.Error("a long one")
	}
}

func TestUsersThatHaveNoName(t *testing.T) {
	for _, user := range []string{"ann@R", "a@b@c", ""} {
		if _, err := Open(Options{Users: map[string]string{user: "x"}}); err == nil {
			t.Errorf("%q", user)
		}
	}
	if _, err := Open(Options{}); err == nil {
		t.Error("nothing to go by")
	}
}

func FuzzDigest(f *testing.F) {
	s, err := Open(Options{Users: map[string]string{"ann": "secret"}})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(reply("n", "ann", "secret", nil))
	f.Fuzz(func(t *testing.T, token []byte) {
		e := s.Begin()
		if _, err := e.Step(nil); err != nil {
			t.Fatal(err)
		}
		if p, err := e.Step(token); err == nil {
			t.Errorf("%q is let in as %q", token, p.ID)
		}
	})
}
