package probe

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
)

// This file asks the active master for the state that newer versions of HBase keep outside the quorum: switches,
// tables, namespaces and replication.

// inventory asks the master for the state that its version keeps outside the quorum. It returns before, which may be
// nil, if nothing has changed or the master stops answering.
func (i *masterQuery) inventory(
	ctx context.Context, version string, before *hbasemodel.Inventory,
) *hbasemodel.Inventory {
	version3 := isAtLeast(version, 3, 0)
	now := &hbasemodel.Inventory{}
	if isAtLeast(version, 2, 6) {
		now.Switches = i.switches(ctx)
		now.Peers, now.Queues = i.replication(ctx, version3)
	}
	if version3 {
		now.Tables = i.tables(ctx, cmp.Or(before, now).Tables)
		now.Namespaces = i.namespaces(ctx)
	}
	if out := (&hbaserpc.Flag{}); now.Switches != nil && i.hasThrottle(now.Tables) &&
		i.tryCall(ctx, "IsRpcThrottleEnabled", &hbaserpc.Empty{}, out) {
		now.Switches["rpc-throttle"] = out.On
	}
	if i.unresponsive || reflect.DeepEqual(now, before) {
		return before
	}
	return now
}

func (i *masterQuery) switches(ctx context.Context) map[string]bool {
	on := map[string]bool{}
	for _, s := range []struct {
		name, method string
		in           hbaserpc.Message
	}{
		{"balancer", "IsBalancerEnabled", &hbaserpc.Empty{}},
		{"normalizer", "IsNormalizerEnabled", &hbaserpc.Empty{}},
		{"snapshot-cleanup", "IsSnapshotCleanupEnabled", &hbaserpc.Empty{}},
		{"split", "IsSplitOrMergeEnabled", &hbaserpc.Flag{}},
		{"merge", "IsSplitOrMergeEnabled", &hbaserpc.Flag{On: true}},
	} {
		if out := (&hbaserpc.Flag{}); i.tryCall(ctx, s.method, s.in, out) {
			on[s.name] = out.On
		}
	}
	if len(on) == 0 {
		return nil
	}
	return on
}

// hasThrottle reports whether to ask the master for the switch rpc-throttle: the quorum does not have it, and the table
// of quotas exists. A master without quotas would log a warning for each call. tables is nil unless it has listed them.
func (i *masterQuery) hasThrottle(tables []*hbasemodel.Table) bool {
	s, err := i.o.Model.Snapshot(i.parent)
	if err != nil {
		return false
	}
	if tables == nil {
		tables = s.Tables.Rows
	}
	quotas := func(t *hbasemodel.Table) bool { return t.Name == "hbase:quota" }
	return slices.ContainsFunc(tables, quotas) && slices.ContainsFunc(s.Switches.Rows, func(s *hbasemodel.Switch) bool {
		return s.Name == "rpc-throttle" && (s.Keeping.Reported || s.Keeping.Availability == hbasemodel.NotKept)
	})
}

// maxStateCalls bounds how many tables a visit asks for their state one by one.
const maxStateCalls = 20

// tables returns the master's tables, or nil if it does not list them. before holds the rows of the last visit.
func (i *masterQuery) tables(ctx context.Context, before []*hbasemodel.Table) []*hbasemodel.Table {
	var all, enabled, disabled hbaserpc.GetTableNamesResponse
	filter := hbaserpc.TableFilter{IncludeSystem: true}
	if !i.tryCall(ctx, "GetTableNames", &hbaserpc.GetTableNamesRequest{TableFilter: filter}, &all) ||
		!i.tryCall(ctx, "ListTableNamesByState", &hbaserpc.Flag{On: true}, &enabled) ||
		!i.tryCall(ctx, "ListTableNamesByState", &hbaserpc.Flag{}, &disabled) {
		return nil
	}
	states := map[payload.TableName]payload.TableState{}
	for _, name := range enabled.Tables {
		states[name] = payload.TableEnabled
	}
	for _, name := range disabled.Tables {
		states[name] = payload.TableDisabled
	}
	was := map[string]*hbasemodel.Table{}
	for _, t := range before {
		was[t.Name] = t
	}
	rows, stateCalls := []*hbasemodel.Table{}, 0
	for _, name := range all.Tables {
		row := &hbasemodel.Table{Name: name.String()}
		state, settled := states[name]
		if row.State = state; !settled && name.Namespace != "hbase" { // system tables are always enabled
			var out hbaserpc.GetTableStateResponse
			if stateCalls++; stateCalls > maxStateCalls ||
				!i.tryCall(ctx, "GetTableState", &hbaserpc.TableRequest{Table: name}, &out) {
				out.State = guessTransition(was[row.Name])
			}
			row.State = out.State
		}
		if old := was[row.Name]; old != nil && old.State == row.State {
			row = old
		} else if before != nil || row.State == payload.TableEnabling || row.State == payload.TableDisabling {
			row.Since = time.Now().Truncate(time.Second).UTC()
		}
		rows = append(rows, row)
	}
	slices.SortFunc(rows, func(a, b *hbasemodel.Table) int { return strings.Compare(a.Name, b.Name) })
	return rows
}

// guessTransition guesses the state of a table that is neither enabled nor disabled from its last row, which may be
// nil.
func guessTransition(was *hbasemodel.Table) payload.TableState {
	if was != nil && (was.State == payload.TableEnabled || was.State == payload.TableDisabling) {
		return payload.TableDisabling
	}
	return payload.TableEnabling
}

// namespaces returns the master's namespaces, or nil if it does not list them.
func (i *masterQuery) namespaces(ctx context.Context) []*hbasemodel.Namespace {
	var out hbaserpc.ListNamespaceDescriptorsResponse
	if !i.tryCall(ctx, "ListNamespaceDescriptors", &hbaserpc.Empty{}, &out) {
		return nil
	}
	rows := []*hbasemodel.Namespace{}
	for _, n := range out.Namespaces {
		row := &hbasemodel.Namespace{Name: n.Name}
		for _, pair := range n.Configuration {
			if row.Configuration == nil {
				row.Configuration = map[string]string{}
			}
			row.Configuration[pair.Name] = pair.Value
		}
		rows = append(rows, row)
	}
	slices.SortFunc(rows, func(a, b *hbasemodel.Namespace) int { return strings.Compare(a.Name, b.Name) })
	return rows
}

// replication returns the peers, unless the quorum has them, and their queues if withQueues is set.
func (i *masterQuery) replication(ctx context.Context, withQueues bool) ([]*hbasemodel.Peer, []*hbasemodel.Queue) {
	kept, err := i.o.Model.Replication(i.parent)
	if err != nil {
		return nil, nil
	}
	var peers []*hbasemodel.Peer
	inQuorum := len(kept.Peers.Rows) > 0 && !kept.Peers.Keeping.Reported
	if !inQuorum {
		peers = i.peers(ctx)
	}
	switch {
	case !withQueues || !inQuorum && peers == nil:
		return peers, nil
	case !inQuorum && len(peers) == 0:
		return peers, []*hbasemodel.Queue{}
	}
	return peers, i.queues(ctx)
}

func (i *masterQuery) peers(ctx context.Context) []*hbasemodel.Peer {
	var out hbaserpc.ListReplicationPeersResponse
	if !i.tryCall(ctx, "ListReplicationPeers", &hbaserpc.Empty{}, &out) {
		return nil
	}
	rows := []*hbasemodel.Peer{}
	for _, peer := range out.Peers {
		row := hbasemodel.NewPeer(peer.ID, peer.Config)
		row.State, row.StateOrigin = peer.State, &hbasemodel.Origin{}
		rows = append(rows, row)
	}
	slices.SortFunc(rows, func(a, b *hbasemodel.Peer) int { return strings.Compare(a.ID, b.ID) })
	return rows
}

// queues returns the replication queues that the region servers have reported to the master. It repeats the
// last answer if it is too early to ask again.
func (i *masterQuery) queues(ctx context.Context) []*hbasemodel.Queue {
	in := &hbaserpc.GetClusterStatusRequest{Options: []hbaserpc.StatusOption{hbaserpc.StatusLiveServers}}
	if !i.budget.allows("GetClusterStatus", in) {
		return i.lastQueues
	}
	var out hbaserpc.GetClusterStatusResponse
	if !i.tryCall(ctx, "GetClusterStatus", in, &out) {
		return nil
	}
	rows := []*hbasemodel.Queue{}
	for server, sources := range out.Status.Queues {
		for _, s := range sources {
			q := &hbasemodel.Queue{
				Name: s.Peer, Owner: server.String(), OwnerLives: true, Peer: s.Peer, WALs: []hbasemodel.WAL{},
				Backlog: &hbasemodel.Backlog{WALs: int(s.WALs), LagMs: int64(s.LagMs)},
				Closed:  max(int(s.WALs)-1, 0),
			}
			// The id is peer-owner, and peer-owner/source for the queue of a dead server (ReplicationQueueId).
			_, source, _ := strings.Cut(s.Queue, "/")
			if dead, err := payload.ParseServerName(source); err == nil {
				q.Name, q.RecoveredFrom, q.Closed = s.Peer+"-"+source, []payload.ServerName{dead}, q.Size()
			}
			rows = append(rows, q)
		}
	}
	slices.SortFunc(rows, func(a, b *hbasemodel.Queue) int {
		return cmp.Or(strings.Compare(a.Owner, b.Owner), strings.Compare(a.Name, b.Name))
	})
	return rows
}
