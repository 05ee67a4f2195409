package instance

import (
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/zk/apps"
	"github.com/hquorum/hquorum/shim/znode"
)

// ProcessPort returns the host:port of the server that owns an ephemeral znode, or "" if it is unknown. The server
// may belong to HBase or to another program.
func ProcessPort(path znode.Path, data []byte) string {
	names := strings.Split(string(path), "/")
	if len(names) < 3 {
		return ""
	}
	var server payload.ServerName
	switch last, parent := names[len(names)-1], names[len(names)-2]; {
	case parent == znodepaths.RegionServers, parent == "backup-masters":
		server, _ = payload.ParseServerName(last) // an invalid name leaves the host empty
	case last == "master":
		if master, is := znodes.Decode(last, data).Message.(payload.Master); is {
			server = master.Server
		}
	}
	if server.Host == "" || server.Port == 0 {
		return apps.Port(string(path), data)
	}
	return net.JoinHostPort(server.Host, strconv.Itoa(int(server.Port)))
}

// ProcessCluster returns the parent znode of the cluster to which a server's znode belongs. For programs other than
// HBase, that is the znode that lists their servers.
func ProcessCluster(path znode.Path) znode.Path {
	switch list := path.Parent(); list.Name() {
	case znodepaths.RegionServers, "backup-masters":
		return list.Parent()
	default:
		return list
	}
}

// UnreachableTimeout returns a zkserver.Config.UnreachableTimeout that applies to masters and region servers only.
func UnreachableTimeout(timeout time.Duration) func(znode.Path) time.Duration {
	return func(path znode.Path) time.Duration {
		list := path.Parent().Name()
		if list == znodepaths.RegionServers || list == "backup-masters" || path.Name() == "master" {
			return timeout
		}
		return 0
	}
}
