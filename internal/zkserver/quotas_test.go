package zkserver

import (
	"fmt"
	"net"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/conn/conntest"
	"github.com/hquorum/hquorum/shim/znode"
)

// A quota that a client of one server makes is kept by all, whoever writes.
func TestQuotasOfSeveralServers(t *testing.T) {
	server := memstore.NewServer(memstore.Options{})
	var clients []*conntest.Client
	var servers []*Server
	for i := range 2 {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		s := open(t, Config{ID: fmt.Sprint(i), EnforceQuota: true, Relay: &Relay{Listener: l}}, server.Open("/x/", nil))
		defer s.Close()
		clients, servers = append(clients, client(t, s)), append(servers, s)
	}
	mk := func(c *conntest.Client, p znode.Path, data string) proto.Code {
		return c.Call(proto.OpCreate, proto.CreateRequest{Path: p, Data: []byte(data), ACL: znode.OpenACL}.Append).Err
	}
	for p, data := range map[znode.Path]string{"/q": "12", "/zookeeper/quota/q": ""} {
		if code := mk(clients[0], p, data); code != proto.OK {
			t.Fatal(p, code)
		}
	}
	for _, name := range []string{"zookeeper_limits", "zookeeper_stats"} {
		p := znode.Path("/zookeeper/quota/q").Child(name)
		if code := mk(clients[0], p, "count=-1,bytes=4=;byteHardLimit=8;countHardLimit=-1"); code != proto.OK {
			t.Fatal(p, code)
		}
	}
	for i, want := range []proto.Code{proto.OK, proto.OK, proto.QuotaExceeded, proto.QuotaExceeded} {
		c := clients[i%2]
		c.Call(proto.OpSync, proto.SyncRequest{Path: "/"}.Append)
		if code := mk(c, znode.Path(fmt.Sprint("/q/", i)), "345"); code != want {
			t.Errorf("create %d: %s, want %s", i, code, want)
		}
	}
	metrics := ""
	for i, c := range clients {
		var stats proto.GetDataResponse
		c.Must(proto.OpGetData, proto.GetDataRequest{Path: "/zookeeper/quota/q/zookeeper_stats"}.Append, &stats)
		if string(stats.Data) != "count=3,bytes=8" {
			t.Errorf("server %d: %q", i, stats.Data)
		}
		answer := httptest.NewRecorder()
		servers[i].Admin().ServeHTTP(answer, httptest.NewRequest("GET", "/metrics", nil))
		metrics += answer.Body.String()
	}
	// Each server shows all that is there, and whom it has refused if it writes.
	for line, times := range map[string]int{
		`quota_bytes_usage_per_namespace{key="q"} 8`: 2, `quota_bytes_limit_per_namespace{key="q"} 8`: 2,
		`quota_count_usage_per_namespace{key="q"} 3`: 2, `quota_count_limit_per_namespace{key="q"} -1`: 2,
	} {
		if got := strings.Count(metrics, line+"\n"); got != times {
			t.Errorf("%d times %s, want %d", got, line, times)
		}
	}
	const refused = `quota_exceeded_error_per_namespace{key="q"} `
	if !strings.Contains(metrics, refused+"2\n") && strings.Count(metrics, refused+"1\n") != 2 {
		t.Error("two writes were refused, which nobody tells")
	}
}
