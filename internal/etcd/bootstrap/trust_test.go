package bootstrap

import (
	"testing"
)

// trio returns the greeting of member a, in a quorum whose members have these schemes.
func trio(a, b string) *Handshake {
	return &Handshake{ID: "a", URL: "https://a:1", Quorum: "q", Members: []Member{
		{ID: "a", URLs: []string{a + "://a:1"}}, {ID: "b", URLs: []string{b + "://b:1"}},
		{ID: "c", URLs: []string{"https://c:1"}},
	}}
}

func TestNoOtherMemberOpensThePort(t *testing.T) {
	if trio("https", "http").TakesPlain() || !trio("http", "https").TakesPlain() {
		t.Error("TakesPlain goes by another member's URL; want it to go by the server's own")
	}
}
