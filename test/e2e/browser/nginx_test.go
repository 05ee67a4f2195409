package browser

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// nestedParent is a parent znode whose name in the API has an escaped slash.
const nestedParent = "/prod/hbase"

// TestDashboardWorksBehindNginx puts one of three members behind the manual's configuration, and lets nginx.mjs use the
// dashboard.
func TestDashboardWorksBehindNginx(t *testing.T) {
	suite.In(t, suite.Views)
	members, err := peer.StartHquorumCluster(t.Context(), 3, peer.HquorumOptions{
		Admin: true, Args: []string{"--hbase-checks=false"},
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range members {
		peer.Own(t, m)
	}
	addTable := writeHBaseZnodes(t, members[1].Addr())
	control := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		addTable(r.URL.Path[1:])
	}))
	defer control.Close()

	addr := startNginx(t, members[0].AdminAddr())
	runChecks(t, "nginx.mjs", 26, "PAGE=http://"+addr+"/hq/", "CUES="+control.URL)
	admin := "http://ann:sesame@" + addr + "/hq"
	for args, want := range map[string]string{"quorum": "3 members", "tables": "orders", "incident": nestedParent} {
		output, err := exec.Command(members[0].Binary(), args, "--admin", admin).CombinedOutput()
		if err != nil || !strings.Contains(string(output), want) {
			t.Errorf("hquorum %s = %s, %v; want %q", args, output, err, want)
		}
	}
}

// startNginx starts the manual's proxy for an admin port, and returns its address.
func startNginx(t *testing.T, admin string) string {
	dir, addr := t.TempDir(), peer.FreeAddress(t)
	page, err := os.ReadFile("../../../docs/dashboard.md")
	err = errors.Join(err, os.WriteFile(filepath.Join(dir, "hquorum.users"), []byte("ann:{PLAIN}sesame\n"), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	_, block, _ := strings.Cut(string(page), "```nginx\n")
	block, _, _ = strings.Cut(block, "```")
	block = strings.NewReplacer("/etc/nginx", dir, "127.0.0.1:8080", admin).Replace(block)
	nginx, err := peer.StartNginx(t.Context(), logTo(t), dir, addr, block)
	if err != nil {
		t.Fatal(err)
	}
	peer.EndWith(t, nginx.Kill)
	return addr
}

// writeHBaseZnodes writes the znodes of a cluster whose servers answer look-ups. It returns a function that adds a
// table.
func writeHBaseZnodes(t *testing.T, addr string) (addTable func(name string)) {
	client, _, err := zk.Connect([]string{addr}, time.Minute, zk.WithLogInfo(false))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	create := func(path string, data []byte, flags int32) {
		if _, err := client.Create(path, data, flags, zk.WorldACL(zk.PermAll)); err != nil {
			t.Errorf("Create(%s) = %v; want nil", path, err)
		}
	}
	for _, path := range []string{"/prod", nestedParent, nestedParent + "/rs", nestedParent + "/table"} {
		create(path, nil, 0)
	}
	h := fakehbase.Start(t)
	h.Stock(h.Meta, h.Meta)
	meta := payload.MetaRegionServer{Server: h.Meta, State: payload.RegionOpen}
	create(nestedParent+"/hbaseid", payload.Encode("master", payload.ClusterID{ID: "proxied"}), 0)
	create(nestedParent+"/running", payload.Encode("master", payload.NewClusterUp(time.Now())), 0)
	create(nestedParent+"/meta-region-server", payload.Encode("master", meta), 0)
	create(nestedParent+"/master", payload.Encode("master", payload.Master{Server: h.Master}), zk.FlagEphemeral)
	create(nestedParent+"/rs/"+h.Meta.String(), payload.Encode("regionserver", payload.RegionServerInfo{}),
		zk.FlagEphemeral)
	addTable = func(name string) {
		create(nestedParent+"/table/"+name, payload.Encode("master", payload.Table{State: payload.TableEnabled}), 0)
	}
	addTable("orders")
	return addTable
}
