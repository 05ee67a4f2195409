package bootstrap

import (
	"testing"
)

// trio returns the greeting of member a, in a quorum whose members have these schemes.
func trio(a, b string) *Greeting {
	return &Greeting{ID: "a", URL: "https://a:1", Quorum: "q", Members: []Member{
		{ID: "a", URLs: []string{a + "://a:1"}}, {ID: "b", URLs: []string{b + "://b:1"}},
		{ID: "c", URLs: []string{"https://c:1"}},
	}}
}

func TestNoOtherMemberOpensThePort(t *testing.T) {
	if trio("https", "http").TakesPlain() || !trio("http", "https").TakesPlain() {
		t.Error("TakesPlain goes by another member's URL; want it to go by the server's own")
	}
}

func TestKeyNeeded(t *testing.T) {
	old := Reply{Address: "b:1", Greeting: &Greeting{Quorum: "q"}}
	for name, c := range map[string]struct {
		self  *Greeting
		other Reply
		want  bool
	}{
		"a member of 1.1.0": {trio("https", "https"), old, true},
		"a member of this release": {trio("https", "https"),
			Reply{Address: "b:1", Greeting: &Greeting{Quorum: "q", Certified: true}}, false},
		"a member that is down": {trio("https", "https"), Reply{Address: "b:1", Failure: "does not answer"}, false},
		"another quorum": {trio("https", "https"), Reply{Address: "b:1", Greeting: &Greeting{Quorum: "r"}},
			false},
		"no member":              {trio("https", "https"), Reply{Address: "d:1", Greeting: old.Greeting}, false},
		"an answer without TLS":  {trio("https", "http"), old, false},
		"a switch to the secret": {trio("http", "http"), old, true},
	} {
		if got := KeyNeeded(c.self, []Reply{c.other}); got != c.want {
			t.Errorf("%s: KeyNeeded = %v; want %v", name, got, c.want)
		}
	}
}
