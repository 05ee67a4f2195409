package peerstatus

import (
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/member"
)

func TestRestartedServerIsKnownByItsNewCard(t *testing.T) {
	cards := map[string]string{
		"early": `{"Name":"b","Began":"2026-03-01T10:00:00Z"}`, "late": `{"Name":"b","Began":"2026-03-01T11:00:00Z"}`,
		"undated1": `{"Name":"b"}`, "undated2": `{"Name":"b"}`, "self": `{"Name":"a"}`,
	}
	for polls, want := range map[string]string{ // the live servers at each poll
		"early late self cardless":        "late",
		"undated1 late":                   "late",
		"undated1 undated2; undated2":     "undated2",
		"late; late undated1":             "undated1", // a downgrade
		"late; late early; late early":    "early",    // its clock went back
		"early; early late; early late; ": "late",     // it is down, and stays listed
	} {
		for range 50 { // the notes come in a random order
			c := &Collector{o: Options{Name: "a"}, others: map[string]*other{}, names: map[string]string{}}
			for live := range strings.SplitSeq(polls, ";") {
				notes := map[string][]byte{}
				for id := range strings.FieldsSeq(live) {
					notes[id] = []byte(cards[id])
				}
				c.readCards(notes)
			}
			if got := c.others["b"]; len(c.others) != 1 || got.id != want {
				t.Fatalf("after %q: got %+v among %d; want only %s", polls, got, len(c.others), want)
			}
		}
	}
}

func TestPresumedCardYieldsToARealOne(t *testing.T) {
	c := &Collector{o: Options{Name: "a"}, others: map[string]*other{}, names: map[string]string{}}
	members := []member.PeerState{
		{Member: bootstrap.Member{Name: "b"}, Greeting: &bootstrap.Handshake{URL: "https://b:2380"}},
		{Member: bootstrap.Member{Name: "down"}},
	}
	if c.presumeCards(members); len(c.others) != 1 || c.others["b"].Address != "b:2380" {
		t.Fatalf("got the cards %+v; want only that of b, with its peer port", c.others)
	}
	c.readCards(map[string][]byte{"id": []byte(`{"Name":"b","Address":"b:7"}`)})
	if c.presumeCards(members); c.others["b"].Address != "b:7" {
		t.Errorf("b has the card %+v; want the one that it has posted", c.others["b"].card)
	}
}
