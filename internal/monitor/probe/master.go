package probe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/pb"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file has the visit to the active master, which asks for its readiness, its view of the servers, and the regions
// in transition.

const (
	// startupTask is part of the description of the master's initialization task.
	startupTask = "Master startup"
	// maxAgeForTasks is the age up to which a master is asked how long its initialization took. That answer is large,
	// because the tasks come with the load of every region.
	maxAgeForTasks = 2 * time.Minute
	// registrationDelay is how long the master and the quorum may disagree about a server that joins or leaves.
	registrationDelay = 15 * time.Second
	// statusMasterCoprocessors is the option MASTER_COPROCESSORS.
	statusMasterCoprocessors hbaserpc.StatusOption = 6
)

// safeMethods are the methods that tryCall may call on a master with a foreign coprocessor. They run no hooks, except
// for GetClusterStatus, which is the only way to learn of any coprocessor.
var safeMethods = []string{
	"GetClusterStatus", "IsBalancerEnabled", "IsMasterInMaintenanceMode", "IsNormalizerEnabled",
	"IsSnapshotCleanupEnabled", "IsSplitOrMergeEnabled",
}

// masterQuery is the state of one visit to the active master. It belongs to the goroutine of that visit.
type masterQuery struct {
	*Prober
	*caller
	parent        string
	name          payload.ServerName
	since         time.Time
	deniedMethods map[string]bool
	// previous is the master's previous answer, or nil.
	previous *hbasemodel.MasterProbe
	// lastQueues are the replication queues of the previous visit.
	lastQueues []*hbasemodel.Queue
	// coprocessor is a foreign coprocessor of the master, or "".
	coprocessor string
	// unresponsive means that the master has stopped answering, so that further calls would only time out.
	unresponsive bool
}

// masterVisit returns the next visit to the active master.
func (p *Prober) masterVisit(c *cluster, t *target) visit {
	i := &masterQuery{
		Prober: p, caller: c.caller, parent: c.parent, name: t.name, since: t.since, deniedMethods: t.deniedMethods,
	}
	if c.master != nil && c.master.Epoch == t.epoch {
		i.previous = c.master
	}
	epoch, inventory := t.epoch, c.inventory
	if inventory != nil {
		i.lastQueues = inventory.Queues
	}
	silent := t.isSilent()
	return func(ctx context.Context) (func(), error) {
		m := &hbasemodel.MasterProbe{Server: i.name, Epoch: epoch, At: time.Now()}
		// Most calls succeed even while the master initializes, or block while the region of a system table moves.
		// getProcedureResult does neither, so it shows whether the master is ready. The procedure cannot exist.
		none := &hbaserpc.Procedure{ID: math.MaxInt64}
		err := p.callWithRetry(ctx, silent, func(ctx context.Context) error {
			return i.callMaster(ctx, i.name, "getProcedureResult", none, &hbaserpc.Empty{})
		})
		if m.Readiness.State = i.stateOf(err); m.Readiness.State == "" {
			return nil, err
		}
		took := time.Since(m.At)
		m.RefusesAt = i.refusesAt(ctx)
		status := i.status(ctx, m)
		if status != nil {
			m.Version, m.Procedures = status.Version, i.procedures(ctx)
			m.ProceduresPaused = m.Procedures == nil && !i.mayListProcedures()
		}
		if status != nil && err == nil {
			m.MaintenanceMode = i.inMaintenanceMode(ctx, status.Version)
			inventory = i.inventory(ctx, status.Version, inventory)
		}
		return func() {
			c.inventory = inventory
			t.noteLatency(took)
			m.Cleared = p.clearedServers(c, m, status)
			c.recordMaster(m, status)
		}, nil
	}
}

// inMaintenanceMode asks a ready master for its mode, which never changes. Before HBase 2.2, the same call reports
// whether hbck is running instead.
func (i *masterQuery) inMaintenanceMode(ctx context.Context, version string) bool {
	if b := i.previous; b != nil && b.Readiness.State == hbasemodel.MasterReady && b.Version != "" {
		return b.MaintenanceMode
	}
	var out hbaserpc.Flag
	return isAtLeast(version, 2, 2) && i.tryCall(ctx, "IsMasterInMaintenanceMode", &hbaserpc.Empty{}, &out) && out.On
}

// stateOf returns the master's state as the error of a call indicates it, or "" if it indicates none.
func (i *masterQuery) stateOf(err error) hbasemodel.MasterState {
	switch {
	case err == nil:
		return hbasemodel.MasterReady
	case i.previous != nil && i.previous.Readiness.State == hbasemodel.MasterReady: // it is stopping
	case hbaserpc.HasClass(err, hbaserpc.PleaseHold):
		return hbasemodel.MasterInitializing
	case hbaserpc.HasClass(err, hbaserpc.ServerNotRunning):
		return hbasemodel.MasterNotRunning
	}
	return ""
}

// status asks for the status of the cluster, and completes m. It returns nil if the master does not provide it.
func (i *masterQuery) status(ctx context.Context, m *hbasemodel.MasterProbe) *hbaserpc.ClusterStatus {
	if m.Readiness.State == hbasemodel.MasterNotRunning {
		return nil
	}
	in := &hbaserpc.GetClusterStatusRequest{Options: []hbaserpc.StatusOption{
		hbaserpc.StatusVersion, hbaserpc.StatusServersName, hbaserpc.StatusDeadServers, hbaserpc.StatusTransitions,
		statusMasterCoprocessors,
	}}
	ready, age := m.Readiness.State == hbasemodel.MasterReady, m.At.Sub(i.since)
	switch {
	case ready && i.previous != nil && i.previous.Readiness.State == hbasemodel.MasterReady:
		m.Readiness = i.previous.Readiness
	case !ready || age < maxAgeForTasks || i.previous != nil:
		in.Options = append(in.Options, hbaserpc.StatusTasks)
		if !i.budget.allows("GetClusterStatus", in) {
			in.Options = in.Options[:len(in.Options)-1]
		}
		if ready && (i.previous != nil || age < visitInterval) {
			m.Readiness.AfterMs, m.Readiness.AtMost = max(age.Milliseconds(), 1), true
		}
	}
	listed := i.liveServers(i.parent)
	var out masterStatus
	if i.callMaster(ctx, i.name, "GetClusterStatus", in, &out) != nil {
		return nil
	}
	i.coprocessor = cmp.Or(foreignNames(out.loaded.GetClusterStatus().GetMasterCoprocessors())...)
	m.Coprocessor = i.coprocessor
	i.readTasks(m, out.Status.Tasks)
	m.Transitions = i.transitions(m.At, out.Status.Transitions)
	for _, live := range out.Status.Live { // masters before 2.1 do not have the short list
		out.Status.Servers = append(out.Status.Servers, live.Server)
	}
	if ready && len(out.Status.Servers) > 0 {
		i.compareServers(m, listed, out.Status.Servers)
	}
	return &out.Status
}

// masterStatus is the status of a cluster with the master's coprocessors.
type masterStatus struct {
	hbaserpc.GetClusterStatusResponse
	loaded pb.MasterCoprocessors
}

// Decode implements hbaserpc.Message.
func (m *masterStatus) Decode(b []byte) error {
	return cmp.Or(m.GetClusterStatusResponse.Decode(b), protoMessage{&m.loaded}.Decode(b))
}

// readTasks sets the current step of the master's initialization, or how long the initialization took.
func (i *masterQuery) readTasks(m *hbasemodel.MasterProbe, tasks []hbaserpc.Task) {
	at := slices.IndexFunc(tasks, func(t hbaserpc.Task) bool { return strings.Contains(t.Description, startupTask) })
	if at < 0 {
		return
	}
	if m.Readiness.State != hbasemodel.MasterReady {
		m.Step = tasks[at].Status
		m.Advancing = i.previous != nil && i.previous.Step != m.Step
	} else if took := tasks[at].Completed - i.since.UnixMilli(); took > 0 {
		m.Readiness.AfterMs, m.Readiness.AtMost = took, false
	}
}

// transitions returns the regions in transition, the oldest first. A region that repeatedly fails to open changes its
// state each time, so its age counts from when it was first seen.
func (i *masterQuery) transitions(now time.Time, reported []hbaserpc.Transition) (all []hbasemodel.ProbedRegion) {
	began := map[string]time.Time{}
	if i.previous != nil {
		for _, r := range i.previous.Transitions {
			// An open one only waited for its turn, and a closed one may belong to a table that was disabled.
			if r.State != payload.RegionOpen.String() && r.State != payload.RegionClosed.String() {
				began[r.Encoded] = r.Since
			}
		}
	}
	for _, t := range reported {
		r := hbasemodel.ProbedRegion{
			Table: t.Region.Table.String(), Encoded: t.Region.Encoded(), State: t.State.String(), Since: now,
		}
		if since, seen := began[r.Encoded]; seen {
			r.Since = since
		} else if t.Stamp > 0 && t.Stamp < now.UnixMilli() {
			r.Since = time.UnixMilli(t.Stamp)
		}
		all = append(all, r)
	}
	slices.SortStableFunc(all, func(a, b hbasemodel.ProbedRegion) int { return a.Since.Compare(b.Since) })
	return all
}

// liveServers returns the creation time of each region server's znode.
func (p *Prober) liveServers(parent string) map[payload.ServerName]time.Time {
	since := map[payload.ServerName]time.Time{}
	if servers, err := p.o.Model.RegionServers(parent); err == nil {
		for _, r := range servers.Rows {
			since[r.Server] = r.Since
		}
	}
	delete(since, payload.ServerName{})
	return since
}

// compareServers notes where the master's live servers differ from those that had a znode when it was asked.
func (i *masterQuery) compareServers(
	m *hbasemodel.MasterProbe, listed map[payload.ServerName]time.Time, live []payload.ServerName,
) {
	settled := m.At.Add(-registrationDelay)
	counted := map[payload.ServerName]bool{}
	for _, s := range live {
		if _, has := listed[s]; !has && !counted[s] && s != i.name &&
			s.StartCode < settled.Add(-visitInterval).UnixMilli() {
			m.Ghosts = append(m.Ghosts, s)
		}
		counted[s] = true
	}
	if departures, err := i.o.Model.Departures(i.parent); err == nil {
		m.Ghosts = slices.DeleteFunc(m.Ghosts, func(s payload.ServerName) bool {
			justLeft := func(d *hbasemodel.Leaver) bool { return d.Server == s && d.Left.After(settled) }
			return slices.ContainsFunc(departures.Rows, justLeft)
		})
	}
	for s, since := range listed {
		if !counted[s] && since.Before(settled) {
			m.Unlisted = append(m.Unlisted, s)
		}
	}
	slices.SortFunc(m.Ghosts, compareNames)
	slices.SortFunc(m.Unlisted, compareNames)
}

// clearedServers returns the departed region servers that an operator has removed from the master's list of dead
// servers. A master may never list those that left before it became active, so for them the previous result is kept.
// status may be nil.
func (p *Prober) clearedServers(
	c *cluster, m *hbasemodel.MasterProbe, status *hbaserpc.ClusterStatus,
) (all []payload.ServerName) {
	s, err := p.o.Model.Snapshot(c.parent)
	if err != nil {
		return nil
	}
	active := s.Masters.Active
	lists := status != nil && len(status.Servers) > 0 && m.Readiness.State == hbasemodel.MasterReady &&
		active != nil && active.Epoch == m.Epoch && !active.Go
	for l := range serverstate.Down(s) {
		gone := c.master != nil && slices.Contains(c.master.Cleared, l.Server)
		if lists && l.Left.After(active.Since) && m.At.Sub(l.Left) > reportDelay {
			gone = !slices.Contains(status.Dead, l.Server) && !slices.Contains(status.Servers, l.Server)
		}
		if gone && l.Role == hbasemodel.RoleRegionServer {
			all = append(all, l.Server)
		}
	}
	slices.SortFunc(all, compareNames)
	return all
}

// recordMaster records the answer of the active master. status may be nil.
func (c *cluster) recordMaster(m *hbasemodel.MasterProbe, status *hbaserpc.ClusterStatus) {
	if !sameMasterState(c.master, m) {
		c.regionCheck.masterChanged()
	}
	c.master, c.masterKnows, c.changed = m, nil, true
	if status != nil && len(status.Servers) > 0 {
		c.masterKnows = map[payload.ServerName]bool{}
		for _, s := range slices.Concat(status.Servers, status.Dead) {
			c.masterKnows[s] = true
		}
	}
}

// sameMasterState reports whether two results are from the same term of a master, and have the same state of readiness.
func sameMasterState(a, b *hbasemodel.MasterProbe) bool {
	return a != nil && b != nil && a.Epoch == b.Epoch && a.Readiness.State == b.Readiness.State
}

// isAtLeast compares a version of HBase with a release. An unreadable version counts as an old one.
func isAtLeast(version string, major, minor int) bool {
	var a, b int
	_, _ = fmt.Sscanf(version, "%d.%d", &a, &b)
	return a > major || a == major && b >= minor
}

// tryCall calls a method that the master may deny, and reports whether it succeeded. It never repeats a denied call,
// because each denial appears in the master's audit log. HBase wraps the exception for an unknown method.
func (i *masterQuery) tryCall(ctx context.Context, method string, in, out hbaserpc.Message) bool {
	if i.deniedMethods[method] || i.unresponsive || i.coprocessor != "" && !slices.Contains(safeMethods, method) {
		return false
	}
	err := i.callMaster(ctx, i.name, method, in, out)
	i.deniedMethods[method] = hbaserpc.HasClass(err, hbaserpc.AccessDenied, hbaserpc.UnsupportedMethod) ||
		hbaserpc.HasClass(err, hbaserpc.DoNotRetry) && strings.Contains(err.Error(), string(hbaserpc.UnsupportedMethod))
	i.unresponsive = err != nil && !errors.Is(err, hbaserpc.ErrRemote)
	return err == nil
}

// ownAddresses returns the addresses at which other machines can reach this one.
func ownAddresses() (all []netip.Addr) {
	own, _ := net.InterfaceAddrs() // without them, there is nothing to try
	for _, a := range own {
		if p, err := netip.ParsePrefix(a.String()); err == nil && p.Addr().IsGlobalUnicast() {
			all = append(all, p.Addr())
		}
	}
	return all
}

// refusesAt detects a master on this machine that listens only on loopback, and returns
// hbasemodel.MasterProbe.RefusesAt. A master listens at the address of its host name, which many installations map to
// 127.0.1.1 in /etc/hosts.
func (i *masterQuery) refusesAt(ctx context.Context) (all []string) {
	reached, _ := netip.ParseAddrPort(i.routeTo(i.name.Address()).address)
	if !reached.Addr().IsLoopback() || i.name.Host == "localhost" || i.name.Host == reached.Addr().String() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, i.deadline/10)
	defer cancel()
	for _, ip := range i.localAddresses() {
		c, err := i.o.RPC.Dial(ctx, "tcp", netip.AddrPortFrom(ip, i.name.Port).String())
		if err == nil {
			_ = c.Close() // nothing was sent
		}
		if !errors.Is(err, syscall.ECONNREFUSED) {
			return nil
		}
		all = append(all, ip.String())
	}
	return all
}
