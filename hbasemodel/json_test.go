package hbasemodel

import (
	"bytes"
	"encoding/json"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// readAgain marshals v, unmarshals it and fails unless all of it came back.
func readAgain[V any](t *testing.T, v V) {
	t.Helper()
	text, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	var again V
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	if err := d.Decode(&again); err != nil {
		t.Fatalf("%v in %s", err, text)
	}
	if got, err := json.Marshal(again); err != nil || !bytes.Equal(got, text) {
		t.Errorf("%s\ncame back as\n%s %v", text, got, err)
	}
}

// What JSON shows of a cluster can be read again into the same types.
func TestJSONRoundTrips(t *testing.T) {
	for version := range recordedViews {
		t.Run(version, func(t *testing.T) {
			q := recorded(t, version).ready()
			s := q.m.Subscribe(0)
			for _, c := range q.m.Clusters() {
				readAgain(t, c)
				readAgain(t, snapshotOf(t, q.m, c.Parent))
			}
			d := q.departure("/hbase/master", CauseDeleted)
			d.By, d.ByAddress, d.Shim, d.TimeoutMs, d.SilenceMs, d.Heard = 0x1a2b, "10.0.0.9:1", "s1", 1, 2, start
			q.m.Departed(d)
			q.delete("/hbase/master")
			for _, c := range q.m.Clusters() {
				readAgain(t, snapshotOf(t, q.m, c.Parent))
			}
			batch, _ := s.take()
			readAgain(t, batch)
		})
	}
}

// The rows that no recording has, broken znodes, and what a quorum tells.
func TestJSONOfTheRest(t *testing.T) {
	q, _ := small(t, "/hbase", Options{})
	q.acl = []ACLEntry{{"world", "anyone", "cdrwa"}}
	q.put("/hbase/region-in-transition/r", []byte("PBUF\x08\x04\x12\x01r\x18\x07\x22\x04\x0a\x02h1"))
	q.put("/hbase/splitWAL/w", append([]byte("PBUF\x08\x01"), serverField(a1)...))
	q.put("/hbase/recovering-regions/r/"+a1.String(), []byte("PBUF\x08\x07"))
	q.put("/hbase/table-lock/t/read-1", []byte("PBUF\x20\x01"))
	q.put("/hbase/online-snapshot/acquired/s/"+a1.String(), []byte{})
	q.put("/hbase/rsgroup/g", []byte("PBUF\x0a\x01g"))
	q.put("/hbase/tokenauth/keys/1", []byte("secret"))
	q.put("/hbase/replication/peers/1", []byte("zk:2181:/y"))
	q.put("/hbase/replication/peers/1/sync-rep-state", []byte("PBUF\x08\x63"))
	q.put("/hbase/replication/rs/"+a1.String()+"/1-"+b1.String()+"/w.1", []byte("PBUF\xff"))
	q.write("/hbase/table/odd", payload.Table{State: 99}, 0)
	q.write("/hbase/rs/nobody", info("odd"), 5)
	readAgain(t, snapshotOf(t, q.m, "/hbase"))
	readAgain(t, &Session{ID: -1, Role: RoleTool, Heard: time.Now(), Servers: []string{"a"}})
	readAgain(t, &Watches{Total: 1, BySession: []SessionCount{{0x1a, 1}}, ByPath: []PathCount{{"/a", 1}}})
	readAgain(t, About{Kind: "zookeeper", Servers: []string{"a:1"}})
	readAgain(t, Event{Kind: DepartureExplained, Server: a1, Cause: CauseExpired, Note: "n"})
}

func TestSessionIDText(t *testing.T) {
	var s SessionID
	for text, ok := range map[string]bool{"0x1a2b": true, "0xffffffffffffffff": true, "x": false, "": false, "-1": false} {
		if err := s.UnmarshalText([]byte(text)); (err == nil) != ok || ok && s.String() != text {
			t.Errorf("%q: %s %v", text, s, err)
		}
	}
}
