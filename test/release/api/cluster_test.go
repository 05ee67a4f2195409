package api

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// startHBase starts an HBase with the manual's table orders.
func startHBase(t *testing.T, quorum string) {
	t.Helper()
	hbase, err := peer.StartHBase(t.Context(), peer.HBaseOptions{
		Version: peer.HBase26, Quorum: quorum, SessionTimeout: time.Minute, Dir: peer.Folder(t),
	})
	peer.Need(t, err)
	peer.EndWith(t, hbase.KillAll)
	client, err := hbase.Driver(t.Context())
	peer.Need(t, err)
	peer.Need(t, client.Create(t.Context(), "orders", "cf"))
}

// startFakeHBase is like startHBase, but needs no Java. Its servers answer only look-ups.
func startFakeHBase(t *testing.T, quorum string) {
	t.Helper()
	hbase, client := fakehbase.Start(t), peer.Client(t, quorum, 40*time.Second)
	hbase.Stock(hbase.Meta, hbase.Meta)
	hbase.Before(func(in *hbaserpc.ScanRequest) error {
		if in.Scan != nil && len(in.Scan.StartRow) == 0 {
			return errors.New("the played hbase:meta cannot be scanned whole")
		}
		return nil
	})
	put := func(path string, value payload.Encodable, flags int32) {
		create(t, client, "/hbase/"+path, payload.Encode("master", value), flags)
	}
	put("hbaseid", payload.ClusterID{ID: "played"}, 0)
	put("running", payload.NewClusterUp(time.Now()), 0)
	put("master", payload.Master{Server: hbase.Master}, zk.FlagEphemeral)
	put("rs/"+hbase.Meta.String(), payload.RegionServerInfo{Version: &payload.VersionInfo{Version: "2.6.4"}},
		zk.FlagEphemeral)
	put("meta-region-server", payload.MetaRegionServer{Server: hbase.Meta, State: payload.RegionOpen}, 0)
	put("table/orders", payload.Table{State: payload.TableEnabled}, 0)
	create(t, client, "/hbase/splitWAL", nil, 0)
}

// create creates a znode, and its missing parents.
func create(t *testing.T, client *zk.Conn, path string, data []byte, flags int32) {
	t.Helper()
	if parent := path[:strings.LastIndex(path, "/")]; parent != "" {
		create(t, client, parent, nil, 0)
	}
	if _, err := client.Create(path, data, flags, zk.WorldACL(zk.PermAll)); !errors.Is(err, zk.ErrNodeExists) {
		peer.Need(t, err)
	}
}
