package znodes

import (
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/codec"
)

// The cases are data without a frame or without "PBUF", both where HBase accepts that and where it does not.
func TestDecodeRecognizesLegacyAndMalformedForms(t *testing.T) {
	const w = "w"
	seal := func(s string) string { return string(payload.SealSalted(w, []byte(s), recordedSalt)) }
	old := payload.ServerName{Host: "h.example", Port: 60000, StartCode: 1700000000123}
	for _, c := range []struct {
		path, data string
		form       payload.Form
		message    payload.Message
		err        error
		summary    string
	}{
		{"master", "h.example,60000,1700000000123", payload.FormLegacy, payload.Master{Server: old}, nil,
			"active master h.example,60000,1700000000123, no info port"},
		{"master", "\x00\x00h.example,60000,1700000000123", payload.FormLegacy, payload.Master{Server: old}, nil,
			"active master h.example,60000,1700000000123, no info port"},
		{"master", seal("h.example:60000"), payload.FormLegacy,
			payload.Master{Server: payload.ServerName{Host: "h.example", Port: 60000, StartCode: payload.NoStartCode}},
			nil, "active master h.example,60000,-1, no info port"},
		{"master", seal("h.example"), payload.FormUnknown, nil, payload.ErrNoMagic,
			`payload: "PBUF" is missing (text "h.example")`},
		{"master", seal("h.example:99999"), payload.FormUnknown, nil, payload.ErrNoMagic,
			`payload: "PBUF" is missing (text "h.example:99999")`},
		{"master", "", payload.FormEmpty, nil, payload.ErrNoPayload,
			"payload: nothing where HBase writes a payload (empty)"},
		{"master", seal("PBUF"), payload.FormPBUF, nil, payload.ErrMalformed,
			"Master field 1 at byte 0: required master is missing (PBUF and 0 bytes of protobuf)"},
		{"root-region-server", "h.example,60000,1700000000123", payload.FormLegacy,
			payload.MetaRegionServer{Server: old, State: payload.RegionOpen, StateAssumed: true}, nil,
			"-ROOT- on h.example,60000,1700000000123, OPEN"},
		{"hbaseid", seal("11111111-2222-3333-4444-555555555555"), payload.FormLegacy,
			payload.ClusterID{ID: "11111111-2222-3333-4444-555555555555", Unknown: nil}, nil,
			"cluster id 11111111-2222-3333-4444-555555555555"},
		{"hbaseid", seal("\x01\x02"), payload.FormUnknown, nil, payload.ErrNoMagic,
			`payload: "PBUF" is missing, nor is it text (2 bytes of binary)`},
		{"rs/h,1,2", "", payload.FormEmpty, payload.RegionServerInfo{}, nil, "h,1,2 up, no info port"},
		{"table/t", seal("\x08\x01"), payload.FormUnknown, nil, payload.ErrNoMagic,
			`payload: "PBUF" is missing (2 bytes of binary)`},
		{"rs/h,1,2", "\xff\x00\x00", payload.FormUnknown, nil, payload.ErrFrame,
			"payload: broken frame: 3 bytes, its head has 5 (3 bytes)"},
		{"table/t", seal("PBUF\x08\x09"), payload.FormPBUF, payload.Table{State: 9}, nil, "table t 9"},
		{"replication/peers/1", seal("zk:2181:/hbase"), payload.FormLegacy,
			payload.PeerConfig{ClusterKey: "zk:2181:/hbase"}, nil, "peer 1 to zk:2181:/hbase"},
		{"replication/peers/1/tableCFs", seal("t1:a,b;t2"), payload.FormText, PeerTables{"t1:a,b;t2"}, nil,
			"tables of the peer: t1:a,b;t2"},
		{"replication/peers/1/tableCFs", seal("\x00"), payload.FormUnknown, nil, payload.ErrMalformed,
			"payload: malformed (1 byte of binary)"},
		{"replication/rs/h,1,2/1/w", "", payload.FormEmpty, Position{}, nil, "w shipped up to byte 0"},
		{"replication/rs/h,1,2/1/w", seal("\x00\x00\x00\x00\x00\x00\x01\x02"), payload.FormLegacy,
			Position{Position: 258}, nil, "w shipped up to byte 258"},
		{"replication/rs/h,1,2/1/w", seal("\x00\x01\x02"), payload.FormUnknown, nil, payload.ErrNoMagic,
			`payload: "PBUF" is missing (3 bytes of binary)`},
		{"recovering-regions/r", seal("PBUF\x08\x07"), payload.FormPBUF, Position{Position: 7}, nil,
			"region r flushed up to 7"},
		{"rpc-throttle", seal("\xff"), payload.FormRaw, Switch{On: true}, nil, "throttling of RPCs on"},
		{"rpc-throttle", seal("\x00"), payload.FormRaw, Switch{}, nil, "throttling of RPCs off"},
		{"rpc-throttle", seal("\x00\x01"), payload.FormUnknown, nil, payload.ErrMalformed,
			"payload: malformed: 2 bytes where one byte says on or off (2 bytes of binary)"},
		{"balancer", seal("PBUF"), payload.FormPBUF, Switch{}, nil, "balancer off"},
		{"balancer", seal("PBUF\x08\x01"), payload.FormPBUF, Switch{On: true}, nil, "balancer on"},
		{"tokenauth/keymaster", seal("h,1,2"), payload.FormRaw, KeyMaster{"h,1,2"}, nil, "keys are rolled by h,1,2"},
		{"tokenauth/keymaster", seal("\x01"), payload.FormUnknown, nil, payload.ErrMalformed,
			"payload: malformed (1 byte of binary)"},
		{"rsgroup", seal("PBUF"), payload.FormPBUF, nil, nil, "groups of region servers"},
		{"flush-table-proc/acquired/t", seal("PBUFcf"), payload.FormPBUF, ProcedureBytes{[]byte("cf")}, nil,
			`flush of t: "cf"`},
		{"rolllog-proc/reached/p/h,1,2", seal("PBUF\x00\x01"), payload.FormPBUF, ProcedureBytes{[]byte{0, 1}}, nil,
			"h,1,2 is done: 2 bytes"},
		{"rolllog-proc/reached/p/h,1,2", "", payload.FormEmpty, ProcedureBytes{}, nil,
			"h,1,2 is done: nothing more to say"},
		{"flush-table-proc/acquired/t/h,1,2", "", payload.FormEmpty, nil, nil, "h,1,2 has joined"},
		{"online-snapshot/abort/s", "", payload.FormEmpty, ForeignException{}, nil, "s aborted no reason given"},
		{"draining/h,1,2", "", payload.FormEmpty, nil, nil, "h,1,2 takes no more regions"},
		{"draining/h,1,2", "surprise", payload.FormText, nil, nil, `h,1,2 takes no more regions, with text "surprise"`},
		{"replication/hfile-refs/1/f", "", payload.FormEmpty, nil, nil, "f is not shipped yet"},
		{"visibility/user_auths", seal("PBUF\x0a\x09\x0a\x03bob\x12\x02\x01\x02"), payload.FormPBUF,
			Authorizations{[]UserAuthorizations{{"bob", []uint32{1, 2}}}, nil}, nil, "visibility of users: bob [1 2]"},
		{"other", seal("PBUF\x08\x01"), payload.FormPBUF, nil, nil, "PBUF and 2 bytes of protobuf"},
		{"other/deep", "some text", payload.FormText, nil, nil, `text "some text"`},
		{"other", "\x00\x01", payload.FormUnknown, nil, nil, "2 bytes of binary"},
		{"other", "", payload.FormEmpty, nil, nil, "empty"},
		{"rs/a/b", "", payload.FormEmpty, nil, nil, "empty"},
		{"rs/", "", payload.FormEmpty, nil, nil, "empty"},
	} {
		v := Decode(c.path, []byte(c.data))
		if v.Form != c.form || !reflect.DeepEqual(v.Message, c.message) || !errors.Is(v.Err, c.err) {
			t.Errorf("%s %q: got %v %+v %v; want %+v", c.path, c.data, v.Form, v.Message, v.Err, c)
		}
		if got := v.Summary(); got != c.summary {
			t.Errorf("%s %q:\n%q, want\n%q", c.path, c.data, got, c.summary)
		}
		if got := Decode("/"+c.path, []byte(c.data)).Summary(); got != c.summary {
			t.Errorf("/%s: got %q; want %q", c.path, got, c.summary)
		}
	}
	if v := Decode("master", nil); v.Form != payload.FormNull || !errors.Is(v.Err, payload.ErrNoPayload) ||
		v.Body != nil {
		t.Errorf("null master: %+v", v)
	}
	if v := Decode("master-maintenance/hbck-1", nil); v.Form != payload.FormNull || v.Err != nil ||
		v.Summary() != "hbck-1 stops the balancer" {
		t.Errorf("null hbck: %+v %q", v, v.Summary())
	}
}

// A secret leaves no trace in the decoded value, wherever it is under tokenauth.
func TestSecretNeverAppearsInADecodedValue(t *testing.T) {
	const secret = "s3cr3t-k3y"
	for _, path := range []string{"tokenauth/keys/7", "tokenauth/keys/7/x", "tokenauth/other"} {
		for _, data := range [][]byte{payload.Seal("master:1", []byte(secret)), []byte(secret),
			append([]byte("PBUF"), secret...)} {
			v := Decode(path, data)
			m, ok := v.Message.(Secret)
			if v.Kind != KindTokenKey || v.Form != payload.FormWritable || !ok || m.Length < len(secret) ||
				v.Body != nil || v.Err != nil {
				t.Errorf("%s: got %+v; want a token key without its body", path, v)
			}
			if strings.Contains(v.Summary(), secret) {
				t.Errorf("%s: got %s; want no secret", path, v.Summary())
			}
		}
		if v := Decode(path, []byte("\xff\x00s3cr3t-k3y")); v.Body != nil || strings.Contains(v.Summary(), secret) {
			t.Errorf("broken frame at %s: %+v %s", path, v, v.Summary())
		}
	}
}

func TestUnknownFields(t *testing.T) {
	const extra = "\xfa\x01\x02hi" + "\xf8\x01\x07" + "\xf3\x01\x08\x01\xf4\x01" // bytes 31, varint 31, group 30
	base := payload.RegionServerInfo{InfoPort: 16030,
		Version: &payload.VersionInfo{Version: "9", URL: "u", Revision: "r", User: "m", Date: "d", Checksum: "c"}}
	base.Unknown, base.Version.Unknown = []byte(extra), []byte(extra)
	for _, m := range []payload.Encodable{
		base,
		payload.Master{Server: payload.ServerName{Host: "a", Port: 1, StartCode: 2}, InfoPort: 3,
			Unknown: []byte(extra)},
		payload.Master{Server: payload.ServerName{Host: "a", Port: 1, StartCode: payload.NoStartCode}, InfoPort: -1,
			RPCVersion: 7},
		payload.MetaRegionServer{Server: payload.ServerName{Host: "a", Port: 1, StartCode: 2}, State: 99,
			Unknown: []byte(extra)},
		payload.MetaRegionServer{Server: payload.ServerName{Host: "a", Port: 1, StartCode: 2}, State: -5},
		payload.MetaRegionServer{Server: payload.ServerName{Host: "a", Port: 1, StartCode: 2},
			State: payload.RegionOpen, StateAssumed: true},
		payload.ClusterUp{StartDate: "x", Unknown: []byte(extra)},
		payload.ClusterID{ID: "x", Unknown: []byte(extra)},
		payload.Table{State: 77, Unknown: []byte(extra)},
		payload.Namespace{Name: "n", Configuration: []payload.Pair{{Name: "a", Value: "b", Unknown: []byte(extra)}},
			Unknown: []byte(extra)},
		ReplicationState{State: payload.PeerDisabled, Unknown: []byte(extra)},
		Position{Position: -1, Unknown: []byte(extra)},
		Switch{On: true, Unknown: []byte(extra)},
	} {
		path := map[string]string{
			"RegionServerInfo": "rs/a,1,2", "Master": "master", "MetaRegionServer": "meta-region-server",
			"ClusterUp": "running",
			"ClusterID": "hbaseid", "Table": "table/t", "Namespace": "namespace/n",
			"ReplicationState": "replication/peers/1/peer-state",
			"Position":         "replication/rs/a,1,2/1/w", "Switch": "balancer",
		}[reflect.TypeOf(m).Name()]
		v := Decode(path, payload.Encode("master:16000", m))
		if v.Err != nil || !v.Framed || v.Writer != "master:16000" || !reflect.DeepEqual(v.Message, m) {
			t.Errorf("%T: %+v came back as %+v: %v", m, m, v.Message, v.Err)
		}
	}
}

// Unknown fields of a nested server survive a rewrite, as a second occurrence
// of the field that protobuf merges into the first.
func TestUnknownNested(t *testing.T) {
	body := "PBUF" + "\x0a\x08\x0a\x01a\x10\x01\x18\x02\x48" + "\x05" // length 8 cuts field 9 off: broken
	if _, _, err := payload.DecodeMaster([]byte(body)); !errors.Is(err, payload.ErrMalformed) {
		t.Fatal(err)
	}
	body = "PBUF" + "\x0a\x09\x0a\x01a\x10\x01\x18\x02\x48\x05" + "\x10\x00\x18\x03"
	m, _, err := payload.DecodeMaster([]byte(body))
	if err != nil || m.Server != (payload.ServerName{Host: "a", Port: 1, StartCode: 2}) ||
		string(m.Unknown) != "\x0a\x02\x48\x05" {
		t.Fatalf("got %+v, %v; want a,1,2 and its unknown field", m, err)
	}
	again, _, err := payload.DecodeMaster(m.AppendBody(nil))
	if err != nil || !reflect.DeepEqual(again, m) {
		t.Fatalf("got %+v, %v; want %+v", again, err, m)
	}
}

// A known number with another wire type is an unknown field.
func TestWrongWireType(t *testing.T) {
	table, _, err := payload.DecodeTable([]byte("PBUF\x0a\x01x\x08\x01"))
	if err != nil || table.State != payload.TableDisabled || string(table.Unknown) != "\x0a\x01x" {
		t.Fatalf("got %+v, %v; want a disabled table and its unknown field", table, err)
	}
	if _, _, err = payload.DecodeTable([]byte("PBUF\x0a\x01x")); !errors.Is(err, payload.ErrMalformed) {
		t.Fatal(err)
	}
}

func TestErrorsSayWhere(t *testing.T) {
	for _, c := range []struct{ path, body, text string }{
		{"master", "PBUF\x0a\x03\x0a\x05a", "Master field 1 at byte 0: ServerName field 1 at byte 0: unexpected EOF"},
		{"master", "PBUF\x10\x00\x0a\x07\x0a\x01a\x10\x80\x80\x04",
			"Master field 1 at byte 2: ServerName field 2 at byte 3: port 65536"},
		{"master", "PBUF\x0a\x02\x10\x01",
			"Master field 1 at byte 0: ServerName field 1 at byte 2: required host_name is missing"},
		{"master", "PBUF\x00", "Master at byte 0: invalid field number"},
		{"table/t", "PBUF\x08", "Table field 1 at byte 0: unexpected EOF"},
		{"table/t", "PBUF\x08\x00\x07", "Table at byte 2: invalid field number"},
		{"table/t", "PBUF\x08\x00\x0f", "Table field 1 at byte 2: cannot parse reserved wire type"},
		{"rs/a,1,2", "PBUF\x12\x03\x0a\x01x",
			"RegionServerInfo field 2 at byte 0: VersionInfo field 2 at byte 3: required url is missing"},
		{"region-in-transition/r", "PBUF\x18\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01",
			"RegionTransition field 3 at byte 0: 18446744073709551615 is more than a long holds"},
		{"namespace/n", "\x12\x03\x0a\x01k",
			"NamespaceDescriptor field 2 at byte 0: NameStringPair field 2 at byte 3: required value is missing"},
	} {
		v := Decode(c.path, []byte(c.body))
		var wire *codec.WireError
		if !errors.As(v.Err, &wire) || !errors.Is(v.Err, payload.ErrMalformed) || v.Message != nil {
			t.Errorf("%s %q: got %+v; want a WireError", c.path, c.body, v)
			continue
		}
		if got := v.Err.Error(); got != c.text {
			t.Errorf("%s %q:\n%s, want\n%s", c.path, c.body, got, c.text)
		}
	}
}

func TestClusterUp(t *testing.T) {
	at := time.Date(2026, 1, 2, 3, 4, 5, 678, time.FixedZone("X", 3600))
	up := payload.NewClusterUp(at)
	if up.StartDate != "Fri Jan 02 02:04:05 UTC 2026" {
		t.Error(up.StartDate)
	}
	if got, ok := up.Started(); !ok || !got.Equal(at.Truncate(time.Second)) {
		t.Error(got, ok)
	}
	for _, date := range []string{"Fri Jan 02 02:04:05 CST 2026", "", "yesterday"} {
		if got, ok := (payload.ClusterUp{StartDate: date}).Started(); ok {
			t.Error(date, got)
		}
	}
}

func TestSummaryIsOneLine(t *testing.T) {
	nasty := "a\x1b[31m\nb\u202e\xff" + strings.Repeat("ö", 1000)
	for _, v := range []Value{
		Decode("hbaseid", payload.Encode("w", payload.ClusterID{ID: nasty})),
		Decode("master", payload.Encode("w", payload.Master{Server: payload.ServerName{Host: nasty}})),
		Decode("draining/"+nasty, nil),
		Decode("unknown", []byte(strings.Repeat("öß\n", 1000))),
		Decode("draining/x", []byte(strings.Repeat("öß\n", 1000))),
	} {
		if s := v.Summary(); !codec.IsPrintable(s) || len(s) > 8*codec.LineCap {
			t.Errorf("%d bytes: %q", len(s), s)
		}
	}
}

func TestEnumNames(t *testing.T) {
	for _, c := range []struct {
		enum interface {
			String() string
			MarshalText() ([]byte, error)
		}
		want string
	}{
		{payload.RegionAbnormallyClosed, "ABNORMALLY_CLOSED"},
		{payload.RegionState(16), "16"},
		{payload.RegionState(-1), "-1"},
		{payload.TableEnabling, "ENABLING"},
		{payload.PeerDisabled, "DISABLED"},
		{payload.SyncStandby, "STANDBY"},
		{payload.SplitErr, "ERR"},
		{RecoveryReplay, "LOG_REPLAY"},
		{SnapshotSkipFlush, "SKIPFLUSH"},
		{payload.EventType(11), "RS_ZK_REQUEST_REGION_MERGE"},
		{payload.EventType(51), "M_ZK_REGION_CLOSING"},
		{payload.EventType(12), "12"},
		{GrantTable, "Table"},
		{GrantScope(0), "0"},
		{ActionAdmin, "ADMIN"},
		{payload.FormLegacy, "legacy"},
		{payload.Form(99), "99"},
		{payload.TableName{Namespace: "ns", Qualifier: "t"}, "ns:t"},
	} {
		text, err := c.enum.MarshalText()
		if c.enum.String() != c.want || string(text) != c.want || err != nil {
			t.Errorf("%s %s, want %s", c.enum, text, c.want)
		}
	}
}
