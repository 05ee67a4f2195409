package monitor

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

type notExamined = doctor.NotExamined

const secretText = "hunter2"

func TestZnode(t *testing.T) {
	watched(t, func(f *sourcetest.Quorum) {
		cluster(f)
		f.Put("/zoo", []byte("grüße\n"), 0)
		f.Put("/null", nil, 0)
		f.Put("/bytes", []byte{0, 1, 0xfe}, 0)
		f.Put("/long", []byte("x"+strings.Repeat("é", 4000)), 0)
		f.SetACL("/zoo", hbasemodel.ACLEntry{Scheme: "digest", ID: "joe:" + secretText, Perms: "cdrwa"}, hbasemodel.ACLEntry{Scheme: "world", ID: "anyone", Perms: "r"})
	}, func(t *testing.T, l *Monitor, f *sourcetest.Quorum) {
		pass(time.Second)
		get := func(path string) *Znode {
			t.Helper()
			z, err := l.Znode(t.Context(), path)
			if err != nil {
				t.Fatal(err)
			}
			return z
		}
		m := get("/hbase/master")
		if m.Cluster != "/hbase" || m.Stat.EphemeralOwner != 101 || m.Stat.DataLength == 0 || m.Hex == "" || m.Text != "" {
			t.Errorf("master %+v", m)
		}
		if d := m.Decoded; d == nil || d.Kind != znodes.KindMaster || d.Writer != "master:16000" || !d.Framed ||
			!strings.Contains(d.Summary, "10.0.0.101") || !strings.Contains(string(d.Message), "10.0.0.101,16000,1000") {
			t.Errorf("master decoded %+v", d)
		}
		if rs := get("/hbase/rs"); len(rs.Children) != 1 || rs.Children[0] != server.String() ||
			rs.Decoded.Kind != znodes.KindDirectory {
			t.Errorf("rs %+v", rs)
		}
		if z := get("/zoo"); z.Text != "grüße\n" || z.Decoded != nil || z.Cluster != "" || len(z.ACL) != 2 || z.ACL[0].ID != "joe" {
			t.Errorf("text %+v", z)
		}
		if z := get("/null"); !z.Null || z.Text != "" || z.Hex != "" || z.Children == nil {
			t.Errorf("null %+v", z)
		}
		if z := get("/bytes"); z.Hex != "0001fe" || z.Text != "" {
			t.Errorf("bytes %+v", z)
		}
		if z := get("/long"); !z.Truncated || len(z.Text) != 4095 || z.Hex != "" {
			t.Errorf("long: %d of text, %d of hex", len(z.Text), len(z.Hex))
		}
		if _, err := l.Znode(t.Context(), "/nowhere"); !errors.Is(err, hbasemodel.ErrNoZnode) {
			t.Errorf("nowhere gave %v", err)
		}
		broken := []byte("hello")
		f.Put("/hbase/table/t", broken, 0)
		pass(time.Second)
		if z := get("/hbase/table/t"); z.Decoded.Problem == "" || len(z.Decoded.Message) > 0 || z.Text != "hello" {
			t.Errorf("broken %+v", z)
		}
	})
}

// Secrets are never shown, in whatever cluster they are.
func TestSecrets(t *testing.T) {
	// A peer with a configuration: cluster key, and the pair "password".
	peer := []byte("PBUF\x0a\x09z:2181:/h\x22\x13\x0a\x08password\x12\x07" + secretText)
	paths := map[string][]byte{
		"/hbase/tokenauth/keys/1":          payload.Seal("master:16000", []byte(secretText)),
		"/other/tokenauth/keys/1":          []byte(secretText),
		"/deep/er/hbase/tokenauth/keys/1":  []byte(secretText),
		"/hbase/tokenauth/whatever/else":   []byte(secretText),
		"/hbase/replication/peers/1":       payload.Seal("master:16000", peer),
		"/other/replication/peers/1":       peer,
		"/hbase/replication/peers/2":       append(peer[:len(peer):len(peer)], 0xff),
		"/hbase2/sub/replication/peers/99": []byte(secretText),
	}
	watched(t, func(f *sourcetest.Quorum) {
		cluster(f)
		for path, data := range paths {
			f.Put(path, data, 0)
		}
	}, func(t *testing.T, l *Monitor, f *sourcetest.Quorum) {
		pass(time.Second)
		for path := range paths {
			z, err := l.Znode(t.Context(), path)
			if err != nil {
				t.Fatal(err)
			}
			text, err := json.Marshal(z)
			if err != nil {
				t.Fatal(err)
			}
			if !z.Secret || z.Hex != "" || z.Text != "" || strings.Contains(string(text), secretText) {
				t.Errorf("%s shows %s", path, text)
			}
		}
	})
}

func TestInvisibleCharactersOfText(t *testing.T) {
	for data, want := range map[string]bool{
		"می\u200cخواهم": true, "👩\u200d👧": true, "\ufeff{}": true, "a\u202eb": false, "a\x00": false,
	} {
		if got := isText([]byte(data)); got != want {
			t.Errorf("isText(%q) = %v; want %v", data, got, want)
		}
	}
}

// TestDataForOthers: what an ACL keeps for some is not shown to whoever asks, but for what
// HBase means by it.
func TestDataForOthers(t *testing.T) {
	owner := hbasemodel.ACLEntry{Scheme: "sasl", ID: "hbase", Perms: "cdrwa"}
	watched(t, func(f *sourcetest.Quorum) {
		cluster(f)
		for path, acl := range map[string][]hbasemodel.ACLEntry{
			"/vault": {owner}, "/hbase/custom": {owner}, "/mute": {owner, {Scheme: "world", ID: "anyone", Perms: "w"}},
			"/shown": {owner, {Scheme: "world", ID: "anyone", Perms: "r"}},
		} {
			f.Put(path, []byte(secretText), 0)
			f.SetACL(path, acl...)
		}
		f.SetACL("/hbase/master", owner)
	}, func(t *testing.T, l *Monitor, f *sourcetest.Quorum) {
		pass(time.Second)
		for path, hidden := range map[string]bool{"/vault": true, "/hbase/custom": true, "/mute": true, "/shown": false} {
			z, err := l.Znode(t.Context(), path)
			if err != nil {
				t.Fatal(err)
			}
			text, err := json.Marshal(z)
			if err != nil || z.Secret != hidden || strings.Contains(string(text), secretText) == hidden {
				t.Errorf("%s shows %s, %v", path, text, err)
			}
		}
		if z, err := l.Znode(t.Context(), "/hbase/master"); err != nil || !z.Secret || z.Decoded == nil || z.Decoded.Problem != "" {
			t.Errorf("the master is %+v, %v", z, err)
		}
	})
}
