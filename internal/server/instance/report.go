package instance

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/root"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/shim/znode"
)

var errNoReports = errors.New("no active master gets reports from it")

// finder returns the host:port under which the owner of a znode has registered, and the ip:port at which crash
// detection has reached it.
type finder = func(znode.Path) (name, address string)

// LastReport returns a shim.Config.LastReport that asks HBase's active master when a region server last reported.
// options returns how to call the servers of a cluster.
//
// It connects only to the address that crash detection has approved. If the master's name does not resolve to that
// address, the machine there could relay a Kerberos login to the real master. The call then fails, unless SASL
// integrity, SASL privacy or TLS protects the connection.
func LastReport(
	options func(parent string) hbaserpc.Options,
) func(context.Context, znode.Path, finder) (time.Time, error) {
	return func(ctx context.Context, of znode.Path, find finder) (time.Time, error) {
		master, address := find(ProcessCluster(of).Child("master"))
		if master == "" || of.Parent().Name() != root.RegionServers {
			return time.Time{}, errNoReports
		}
		direct := options(string(ProcessCluster(of)))
		// Kerberos needs the name, but only the address is known to be the master's.
		direct.Dial = func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, address)
		}
		direct.Indirect = func(name string) bool { return !resolvesTo(ctx, name, address) }
		client := hbaserpc.NewClient(direct)
		defer client.Close()
		request := hbaserpc.GetClusterStatusRequest{Options: []hbaserpc.StatusOption{hbaserpc.StatusLiveServers}}
		var response hbaserpc.GetClusterStatusResponse
		_, err := client.Call(ctx, master, hbaserpc.MasterService, "GetClusterStatus", &request, nil, &response)
		if err != nil {
			return time.Time{}, err
		}
		for _, live := range response.Status.Live {
			if live.Server.String() == of.Name() {
				return time.UnixMilli(live.ReportEnd), nil
			}
		}
		return time.Time{}, errNoReports
	}
}

// resolvesTo reports whether the host of name (host:port) resolves to the IP of address (ip:port).
func resolvesTo(ctx context.Context, name, address string) bool {
	host, _, _ := net.SplitHostPort(name) // an empty host does not resolve
	reached, err := netip.ParseAddrPort(address)
	if err != nil {
		return false
	}
	resolved, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host) // a failed lookup proves nothing
	return slices.ContainsFunc(resolved, func(ip netip.Addr) bool { return ip.Unmap() == reached.Addr().Unmap() })
}
