package znodes

import (
	"encoding"
	"encoding/json"
	"errors"
	"testing"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// Every message that HBase wrote or Google's protobuf made shows as JSON.
func TestMessagesAsJSON(t *testing.T) {
	shown := map[string]string{}
	for path, data := range encoded(t) {
		v := Decode(path, data)
		text, err := json.Marshal(v.Message)
		if err != nil || !json.Valid(text) {
			t.Errorf("%s: %s %v", path, text, err)
		}
		shown[path] = string(text)
	}
	for path, want := range map[string]string{
		"region-in-transition/0123456789abcdef0123456789abcdef": `{"event":"RS_ZK_REGION_OPENED",` +
			`"region":"t1,\\x00row,1700000000000.0123456789abcdef0123456789abcdef.","createdMs":1700000000456,` +
			`"server":"a.example,16020,1700000000123","payload":"\\x01\\x02"}`,
		"table-lock/ns:t1/read-m.example:160000000000003": `{"table":"ns:t1","owner":"m.example,16000,1700000000123",` +
			`"threadId":77,"shared":true,"purpose":"addColumn","createdMs":1700000000789}`,
		"recovering-regions/0123456789abcdef0123456789abcdef/a.example,16020,1700000000123": `{"lastFlushed":99,` +
			`"stores":[{"family":"cf","sequence":98},{"family":"x","sequence":101}]}`,
		"meta-region-server-1": `{"server":"a.example,16020,1700000000123","state":"ABNORMALLY_CLOSED"}`,
	} {
		if shown[path] != want {
			t.Errorf("%s:\n%s, want\n%s", path, shown[path], want)
		}
	}
}

func TestPeerAsJSON(t *testing.T) {
	peer := payload.PeerConfig{
		ClusterKey: "zk:2181:/x", Configuration: []payload.Pair{{Name: "password", Value: "hush"}}, Serial: true,
		Data: []payload.BytesPair{{First: []byte("k\x00"), Second: []byte("hush")}}, Unknown: []byte("hush"),
		Tables: []payload.TableFamilies{
			{Table: payload.TableName{Namespace: "ns", Qualifier: "t"}, Families: []string{"f"}},
		},
	}
	const want = `{"clusterKey":"zk:2181:/x","tables":[{"table":"ns:t","families":["f"]}],"serial":true,` +
		`"configurationKeys":["password"],"dataKeys":["k\\x00"]}`
	for _, m := range []any{peer, &peer, payload.Message(peer)} {
		if text, err := json.Marshal(m); err != nil || string(text) != want {
			t.Errorf("%s %v", text, err)
		}
	}
}

func TestValueAsJSON(t *testing.T) {
	for _, c := range []struct{ path, data, want string }{
		{
			"balancer", string(payload.SealSalted("master:1", []byte("PBUF\x08\x01"), recordedSalt)),
			`{"kind":"switch","name":"balancer","form":"pbuf","framed":true,"writer":"master:1","length":27,` +
				`"summary":"balancer on","message":{"on":true}}`,
		},
		{
			"tokenauth/keys/7", "s3cr3t", `{"kind":"token-key","name":"7","form":"writable","framed":false,"length":6,` +
				`"summary":"key 7, 6 bytes, a secret","message":{"length":6}}`,
		},
		{
			"table/t", "PBUF", `{"kind":"table","name":"t","form":"pbuf","framed":false,"length":4,` +
				`"summary":"Table field 1 at byte 0: required state is missing (PBUF and 0 bytes of protobuf)",` +
				`"problem":"Table field 1 at byte 0: required state is missing"}`,
		},
	} {
		v := Decode(c.path, []byte(c.data))
		text, err := json.Marshal(v)
		if err != nil {
			t.Error(err)
		}
		if string(text) != c.want {
			t.Errorf("%s:\n%s, want\n%s", c.path, text, c.want)
		}
	}
}

// What JSON shows can be read again.
func TestTextRoundTrips(t *testing.T) {
	all := make(payload.Bytes, 256)
	for i := range all {
		all[i] = byte(i)
	}
	round := func(from encoding.TextMarshaler, to encoding.TextUnmarshaler, equal func() bool) {
		t.Helper()
		text, err := from.MarshalText()
		if err != nil {
			t.Fatal(err)
		}
		if err := to.UnmarshalText(text); err != nil || !equal() {
			t.Errorf("%T %s came back as %v: %v", from, text, to, err)
		}
	}
	var b payload.Bytes
	round(all, &b, func() bool { return string(b) == string(all) })
	for n := int32(-2); n < 60; n++ {
		var region payload.RegionState
		round(payload.RegionState(n), &region, func() bool { return region == payload.RegionState(n) })
		var table payload.TableState
		round(payload.TableState(n), &table, func() bool { return table == payload.TableState(n) })
		var peer payload.PeerState
		round(payload.PeerState(n), &peer, func() bool { return peer == payload.PeerState(n) })
		var sync payload.SyncState
		round(payload.SyncState(n), &sync, func() bool { return sync == payload.SyncState(n) })
		var split payload.SplitState
		round(payload.SplitState(n), &split, func() bool { return split == payload.SplitState(n) })
		var mode RecoveryMode
		round(RecoveryMode(n), &mode, func() bool { return mode == RecoveryMode(n) })
		var snapshot SnapshotType
		round(SnapshotType(n), &snapshot, func() bool { return snapshot == SnapshotType(n) })
		var event payload.EventType
		round(payload.EventType(n), &event, func() bool { return event == payload.EventType(n) })
		var scope GrantScope
		round(GrantScope(n), &scope, func() bool { return scope == GrantScope(n) })
		var action Action
		round(Action(n), &action, func() bool { return action == Action(n) })
		var form payload.Form
		round(payload.Form(max(n, 0)), &form, func() bool { return form == payload.Form(max(n, 0)) })
	}
	for _, name := range []payload.ServerName{
		{}, {Host: "a.example", Port: 16020, StartCode: 1700000000123}, {Host: "[::1]", Port: 1,
			StartCode: payload.NoStartCode}, {Host: "odd, one", Port: 65535, StartCode: 0},
		{Host: "", Port: 1, StartCode: 2},
	} {
		var s payload.ServerName
		round(name, &s, func() bool { return s == name })
	}
	for _, name := range []payload.TableName{{}, {Namespace: "default", Qualifier: "t"},
		{Namespace: "ns", Qualifier: "t"}} {
		var n payload.TableName
		round(name, &n, func() bool { return n == name })
	}
}

func TestTextThatIsNone(t *testing.T) {
	var (
		b     payload.Bytes
		s     payload.ServerName
		state payload.TableState
		form  payload.Form
	)
	for _, c := range []struct {
		to   encoding.TextUnmarshaler
		text string
		err  error
	}{
		{&b, `\`, payload.ErrMalformed},
		{&b, `\x0`, payload.ErrMalformed},
		{&b, `\y00`, payload.ErrMalformed},
		{&b, `\x0g`, payload.ErrMalformed},
		{&s, "a", payload.ErrServerName},
		{&s, "a,1", payload.ErrServerName},
		{&s, "a,65536,1", payload.ErrServerName},
		{&s, "a,1,x", payload.ErrServerName},
		{&s, "a,1,2x", payload.ErrServerName},
		{&state, "", payload.ErrMalformed},
		{&state, "enabled", payload.ErrMalformed},
		{&state, "4294967296", payload.ErrMalformed},
		{&form, "256", payload.ErrMalformed},
		{&form, "-1", payload.ErrMalformed},
	} {
		if err := c.to.UnmarshalText([]byte(c.text)); !errors.Is(err, c.err) {
			t.Errorf("%T %q: %v", c.to, c.text, err)
		}
	}
	if err := json.Unmarshal([]byte(`{"event":"RS_ZK_REGION_OPENED","region":"\\x00"}`), new(RegionTransition)); err != nil {
		t.Error(err)
	}
}
