package instance

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/zk/apps"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file supplies crash detection with its knowledge of HBase: which process owns an ephemeral znode, which cluster
// it belongs to, and when a region server last reported to the active master.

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

var errNoReports = errors.New("no active master gets reports from it")

// finder returns the host:port under which the owner of a znode has registered, and the ip:port at which crash
// detection has reached it.
type finder = func(znode.Path) (name, address string)

// reports holds the last report of each live region server, by its name.
type reports map[string]report

type report struct {
	at       time.Time
	interval time.Duration // 0 if it is unknown
}

// LastReport returns a zkserver.Config.Reports that asks HBase's active master when a region server last reported.
// options returns how to call the servers of a cluster.
//
// It connects only to the address that crash detection has approved. If the master's name does not resolve to that
// address, the machine there could relay a Kerberos login to the real master. The call then fails, unless SASL
// integrity, SASL privacy or TLS protects the connection.
func LastReport(
	options func(parent string) hbaserpc.Options,
) func(context.Context, znode.Path, finder) (time.Time, time.Duration, error) {
	var calls sharedCalls
	return func(ctx context.Context, of znode.Path, find finder) (time.Time, time.Duration, error) {
		master, address := find(ProcessCluster(of).Child("master"))
		if master == "" || of.Parent().Name() != znodepaths.RegionServers {
			return time.Time{}, 0, errNoReports
		}
		all, err := calls.do(ctx, ProcessCluster(of), func() (reports, error) {
			return lastReports(ctx, options(string(ProcessCluster(of))), master, address)
		})
		last, live := all[of.Name()]
		if err == nil && !live {
			err = errNoReports
		}
		return last.at, last.interval, err
	}
}

// lastReports asks the master at address when each live region server last reported.
func lastReports(ctx context.Context, direct hbaserpc.Options, master, address string) (reports, error) {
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
		return nil, err
	}
	all := reports{}
	for _, live := range response.Status.Live {
		last := report{at: time.UnixMilli(live.ReportEnd)}
		if live.ReportStart > 0 { // the end of the previous report
			last.interval = last.at.Sub(time.UnixMilli(live.ReportStart))
		}
		all[live.Server.String()] = last
	}
	return all, nil
}

// sharingWindow is for how long after its start a call also answers other requests, so that a dead rack costs the
// master one call. It must be less than the 0.3 s that crash detection adds to the interval of the reports.
const sharingWindow = 100 * time.Millisecond

// sharedCalls holds a *sharedCall for each cluster whose master was called within the sharingWindow.
type sharedCalls struct{ recent sync.Map }

type sharedCall struct {
	done    chan struct{}
	reports reports
	err     error
}

// do returns the result of a recent call to the master of a cluster, or of a new one.
func (s *sharedCalls) do(
	ctx context.Context, cluster znode.Path, call func() (reports, error),
) (reports, error) {
	entry, shared := s.recent.LoadOrStore(cluster, &sharedCall{done: make(chan struct{})})
	c := entry.(*sharedCall)
	if !shared {
		time.AfterFunc(sharingWindow, func() { s.recent.Delete(cluster) })
		c.reports, c.err = call()
		close(c.done)
	}
	select {
	case <-c.done:
		return c.reports, c.err
	case <-ctx.Done():
		return nil, ctx.Err()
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
