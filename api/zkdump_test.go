package api

import (
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	front "github.com/hquorum/hquorum/lookout"
)

// answering listens as a server of a quorum does that answers stat with text.
func answering(t *testing.T, text string) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			word := make([]byte, 4)
			if _, err := conn.Read(word); err == nil && string(word) == "stat" {
				fmt.Fprint(conn, text)
			}
			conn.Close()
		}
	}()
	return l.Addr().String()
}

// dumped is what HBase 2.6 prints of furnished.
const dumped = `HBase is rooted at /hbase
Active master address: 
 m1,16000,1700000000001
Backup master addresses:
 m2,16000,1700000000002
Region server holding hbase:meta:
 rs1,16020,1700000000003
 replica1: null
Region servers:
 rs1,16020,1700000000003
 rs2,16020,1700000000004
`

const dumpedReplication = `/hbase/replication: 
/hbase/replication/hfile-refs: 
/hbase/replication/hfile-refs/1: f1, f2
/hbase/replication/peers: 
/hbase/replication/peers/1: zk1:2181:/far
/hbase/replication/peers/1/peer-state: ENABLED
/hbase/replication/rs: 
/hbase/replication/rs/rs1,16020,1700000000003: 
/hbase/replication/rs/rs1,16020,1700000000003/1: 
/hbase/replication/rs/rs1,16020,1700000000003/1/rs1%2C16020%2C1700000000003.1700000001000: 4711
/hbase/replication/rs/rs1,16020,1700000000003/1/rs1%2C16020%2C1700000000003.1700000002000: 
/hbase/replication/rs/rs1,16020,1700000000003/2-rs3,16020,1700000000005: 
/hbase/replication/rs/rs1,16020,1700000000003/2-rs3,16020,1700000000005/rs3%2C16020%2C1700000000005.1700000000900: 
/hbase/replication/rs/rs2,16020,1700000000004: 
`

func TestZKDump(t *testing.T) {
	q := furnished()
	for _, s := range []payload.ServerName{rs1, rs2} {
		q.Write("/hbase/rs/"+s.String(), payload.RegionServerInfo{Version: &payload.VersionInfo{Version: "2.6.4"}}, 0x13)
	}
	one, two := answering(t, "Zookeeper version: 3.9.5\nClients:\n\nMode: follower\n"), answering(t, "")
	q.SetAbout(about(one, two))
	h := Handler((*front.Lookout)(watched(t, q, "/hbase")), Options{})
	w := ask(h, "/v1/clusters/hbase/zkdump")
	if kind := w.Header().Get("Content-Type"); w.Code != http.StatusOK || kind != "text/plain; charset=utf-8" {
		t.Errorf("%d %s", w.Code, kind)
	}
	want := dumped + dumpedReplication + "Quorum Server Statistics:\n " +
		one + "\n  Zookeeper version: 3.9.5\n  Clients:\n  \n  Mode: follower\n " + two + "\n  ERROR: no answer"
	if got := w.Body.String(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// Before 2.4 addresses stand behind their headings.
func TestZKDumpOfOlderHBase(t *testing.T) {
	w := ask(Handler((*front.Lookout)(watched(t, furnished(), "/hbase")), Options{}), "/v1/clusters/hbase/zkdump")
	for _, line := range []string{
		"\nActive master address: m1,16000,1700000000001\n",
		"\nRegion server holding hbase:meta: rs1,16020,1700000000003\n",
		"\nRegion server holding hbase:meta, replicaId 1 null\n",
	} {
		if !strings.Contains(w.Body.String(), line) {
			t.Errorf("no %q in\n%s", line, w.Body)
		}
	}
}

func TestZKDumpOfLittle(t *testing.T) {
	q := furnished()
	l := watched(t, q, "/a/b")
	h := Handler((*front.Lookout)(l), Options{})
	const bare = `HBase is rooted at /a/b
Active master address: 
 <<FAILED LOOKUP: Can't get master address from ZooKeeper; znode data == null>>
Backup master addresses:
Region server holding hbase:meta:
 null
Region servers:
Quorum Server Statistics:`
	if got := ask(h, "/v1/clusters/a%2Fb/zkdump").Body.String(); got != bare {
		t.Errorf("got\n%s\nwant\n%s", got, bare)
	}
	q.Put("/a/b/master", []byte("PBUF\x01"), 0x11)
	q.Go(errGone)
	reach(t, l, func() bool { return l.State().Problem != "" })
	if got := ask(h, "/v1/clusters/a%2Fb/zkdump").Body.String(); !strings.Contains(got, "ERROR: ") || !strings.Contains(got, errGone.Error()) {
		t.Errorf("away: %s", got)
	}
}
