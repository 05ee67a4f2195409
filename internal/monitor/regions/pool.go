package regions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/catalog"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbaseclient"
	"github.com/hquorum/hquorum/locate"
)

// This file implements the locator pool. It creates a Locator and a Catalog for a cluster on first use, bounds the
// number and duration of look-ups, and adds what the model knows about each region's server to the results.

// Defaults and limits.
const (
	defaultTimeout = 5 * time.Second
	defaultAtOnce  = 64
	// maxClusters bounds the clusters in the pool. A quorum usually has only a few.
	maxClusters = 64
	// maxRegions bounds the cached regions of one cluster, which take about 300 bytes each.
	maxRegions = 200_000
)

// ErrBusy means that Options.AtOnce look-ups are already running. Those are not affected.
var ErrBusy = errors.New("too many look-ups are under way")

// Options configure a Pool. Model is required.
type Options struct {
	// Model is kept up to date by the caller. Away returns an error while it is not. If Away is nil, Model always
	// counts as up to date.
	Model *hbasemodel.Model
	Away  func() error
	// Timeout bounds a look-up. The default is 5 s.
	Timeout time.Duration
	// AtOnce bounds the concurrent look-ups. The default is 64.
	AtOnce int
	// TTL is how long a location is cached, unless something shows that it is wrong. The default is that of package
	// locate.
	TTL time.Duration
	RPC hbaserpc.Options
	// ClusterRPC, if set, adapts RPC to the cluster under parent. Use it to keep credentials from
	// clusters that any client of the quorum could have made up (hbaserpc.Options.MayLogIn).
	ClusterRPC func(o hbaserpc.Options, parent string) hbaserpc.Options
	// Call, if set, probes the servers of the regions that were found, and stores the results in the Model (SetProbes).
	// Without it, a response relies on what the Model already knows.
	Call func(ctx context.Context, servers []payload.ServerName)
	Log  zerolog.Logger
}

// Pool finds the regions and schemas of all clusters of a quorum. Create it with New.
type Pool struct {
	*pool
	// reader is the model that the caller may see. If it is not Options.Model, the caller is a visitor.
	reader *hbasemodel.Model
}

// pool is the state that a Pool shares with its views.
type pool struct {
	o      Options
	quorum *hbaseclient.Quorum
	slots  chan struct{} // holds a token for each running look-up

	// mu guards closed and clusters. clusters has at most maxClusters entries, and none while closed is set.
	mu       sync.Mutex
	closed   bool
	clusters map[string]*cluster // by parent
}

// cluster holds the clients for one HBase cluster.
type cluster struct {
	locator *locate.Locator
	catalog *catalog.Catalog
	rpc     *hbaserpc.Client // to masters
}

func (c *cluster) close() {
	c.locator.Close()
	c.rpc.Close()
}

// New returns a Pool, which must be closed.
func New(o Options) *Pool {
	o.Timeout = cmp.Or(o.Timeout, defaultTimeout)
	return &Pool{reader: o.Model, pool: &pool{
		o: o, quorum: hbaseclient.NewQuorum(o.Model, o.Away), clusters: map[string]*cluster{},
		slots: make(chan struct{}, cmp.Or(o.AtOnce, defaultAtOnce)),
	}}
}

// For returns a view of the pool for a caller that may see the given model. If that is a Public model, the view refuses
// look-ups with hbasemodel.ErrHidden wherever HBase's responses are protected. For returns nil for a nil pool.
func (a *Pool) For(reader *hbasemodel.Model) *Pool {
	if a == nil || !reader.IsPublic() {
		return a
	}
	return &Pool{a.pool, reader}
}

var errProtected = fmt.Errorf("the regions and schemas of this cluster %w without a login", hbasemodel.ErrHidden)

// checkAccess returns an error if this view may not query a cluster.
func (a *Pool) checkAccess(parent string) error {
	if !a.reader.IsPublic() {
		return nil
	}
	if _, err := a.reader.Cluster(parent); err != nil {
		return err
	}
	if a.reader.Secrecy(parent).Answers || a.o.Model.Secrecy(parent).Answers {
		return errProtected
	}
	return nil
}

// Close closes the clients of all clusters, which ends the running look-ups.
func (a *Pool) Close() {
	a.mu.Lock()
	a.closed = true
	clusters := a.clusters
	a.clusters = map[string]*cluster{}
	a.mu.Unlock()
	for _, c := range clusters {
		c.close()
	}
}

// Reopen lets a closed Pool serve look-ups again.
func (a *Pool) Reopen() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.closed = false
}

// cluster returns the clients for a cluster that the model knows, and creates them if needed. The error matches
// hbasemodel.ErrNoCluster, locate.ErrClosed, or locate.ErrQuorum if the tree has not been read yet.
func (a *Pool) cluster(parent string) (*cluster, error) {
	if err := a.quorum.ErrIfNotLoaded(); err != nil {
		return nil, err
	}
	if _, err := a.quorum.Cluster(parent); err != nil {
		return nil, err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.closed {
		return nil, locate.ErrClosed
	}
	if c := a.clusters[parent]; c != nil {
		return c, nil
	}
	a.evict()
	timeout := a.o.Timeout * 9 / 10 // so that the clients report what failed before the look-up times out
	rpc := a.o.RPC
	if a.o.ClusterRPC != nil {
		rpc = a.o.ClusterRPC(rpc, parent)
	}
	rpc = hbaseclient.NoteLogins(rpc, a.o.Model, parent)
	locator, err := locate.New(locate.Options{
		Model: a.o.Model, Away: a.o.Away, Parent: parent, TTL: a.o.TTL, MaxRegions: maxRegions, Timeout: timeout,
		RPC: rpc, Log: a.o.Log,
	})
	if err != nil {
		return nil, err
	}
	c := &cluster{locator: locator, rpc: hbaserpc.NewClient(rpc)}
	c.catalog = catalog.New(catalog.Options{
		Model: a.o.Model, Away: a.o.Away, Parent: parent, RPC: c.rpc, Timeout: timeout,
	})
	a.clusters[parent] = c
	return c, nil
}

// evict closes the clusters that no longer exist, and arbitrary ones while the pool is full. The caller holds a.mu.
func (a *Pool) evict() {
	for parent, c := range a.clusters {
		if _, err := a.quorum.Cluster(parent); err != nil || len(a.clusters) >= maxClusters {
			delete(a.clusters, parent)
			c.close()
		}
	}
}

// query runs a look-up in a cluster. It returns ErrBusy if too many are running. Unlike a Locator, it fails while the
// quorum is away, because an operator asks in order to find the trouble.
func query[A any](
	ctx context.Context, a *Pool, parent string, question func(context.Context, *cluster) (A, error),
) (answer A, err error) {
	c, err := a.cluster(parent)
	if err == nil {
		err = cmp.Or(a.checkAccess(parent), a.quorum.Err())
	}
	if err != nil {
		return answer, err
	}
	select {
	case a.slots <- struct{}{}:
		defer func() { <-a.slots }()
	default:
		return answer, fmt.Errorf("%w: %d", ErrBusy, cap(a.slots))
	}
	ctx, cancel := context.WithTimeout(ctx, a.o.Timeout)
	defer cancel()
	found, err := question(ctx, c)
	if refused := a.checkAccess(parent); refused != nil { // the look-up may have caused the first login
		return answer, refused
	}
	return found, err
}

// Locate finds the region of a row. Unless fresh is set, it may use a cached location that is no older than
// Options.TTL.
func (a *Pool) Locate(
	ctx context.Context, parent string, table payload.TableName, row []byte, fresh bool,
) (apitypes.Place, error) {
	return query(ctx, a, parent, func(ctx context.Context, c *cluster) (apitypes.Place, error) {
		find := c.locator.Locate
		if fresh {
			find = c.locator.Fresh
		}
		at, err := find(ctx, table, row)
		if at.Stale { // an operator must learn that hbase:meta does not answer
			at, err = c.locator.Fresh(ctx, table, row)
		}
		if err != nil {
			return apitypes.Place{}, err
		}
		return a.places(ctx, parent, at)[0], nil
	})
}

// Regions returns the regions of a table that start at or after from, at most the given number. next is the start of
// the following page, or nil if there is none.
func (a *Pool) Regions(
	ctx context.Context, parent string, table payload.TableName, from []byte, most int,
) (places []apitypes.Place, next []byte, err error) {
	places, err = query(ctx, a, parent, func(ctx context.Context, c *cluster) ([]apitypes.Place, error) {
		part, more, err := c.locator.Part(ctx, table, from, most)
		if err != nil {
			return nil, err
		}
		if more {
			next = part[len(part)-1].End
		}
		return a.places(ctx, parent, part...), nil
	})
	if err != nil {
		return nil, nil, err
	}
	return places, next, nil
}

// Table describes a table.
func (a *Pool) Table(ctx context.Context, parent string, table payload.TableName) (*catalog.Table, error) {
	return query(ctx, a, parent, func(ctx context.Context, c *cluster) (*catalog.Table, error) {
		return c.catalog.Table(ctx, table)
	})
}

// Tables describes tables.
func (a *Pool) Tables(ctx context.Context, parent string, want catalog.Some) (*catalog.Page, error) {
	return query(ctx, a, parent, func(ctx context.Context, c *cluster) (*catalog.Page, error) {
		return c.catalog.Tables(ctx, want)
	})
}

// places adds what is known about each region's server to the locations.
func (a *Pool) places(ctx context.Context, parent string, found ...locate.Location) []apitypes.Place {
	live := map[payload.ServerName]string{} // how calls to each fail
	for _, at := range found {
		if at.Liveness == locate.Live {
			live[at.Server] = ""
		}
	}
	if a.o.Call != nil {
		a.o.Call(context.WithoutCancel(ctx), slices.Collect(maps.Keys(live))) // it has a deadline of its own
	}
	if probes, _ := a.quorum.Probes(parent); probes != nil {
		for _, f := range probes.Failures {
			live[f.Server] = describeFailure(f)
		}
	}
	// A snapshot is costly, and is needed only for a region that is not served. It is nil if the cluster has gone.
	snapshot := sync.OnceValue(func() *hbasemodel.Snapshot { s, _ := a.quorum.Snapshot(parent); return s })
	places := make([]apitypes.Place, len(found))
	for i, at := range found {
		p := a.place(parent, at)
		if at.Liveness == locate.Live && live[at.Server] != "" {
			p.Unanswered = live[at.Server]
			p.Problem = cmp.Or(p.Problem, fmt.Sprintf("%s is on %s, but %s", at.Encoded, at.Server, p.Unanswered))
		}
		if p.Problem != "" && p.Unanswered == "" && snapshot() != nil {
			p.Transition = transition(snapshot(), at)
		}
		places[i] = p
	}
	return places
}

// transition returns the Transition of a region that is not served.
//
// hbase:meta shows a split just like a move: as regions that close, are closed, and open. So these states count as
// routine while the table is enabled, until the doctor's checks find the region unavailable. A region can also stay
// closed for good, so that state needs such checks to be running.
func transition(s *hbasemodel.Snapshot, at locate.Location) string {
	if at.Liveness != locate.Live && at.Server.Host != "" {
		return ""
	}
	table, census := at.Table.String(), s.Probes.CurrentCensus(time.Now())
	listed := slices.IndexFunc(s.Tables.Rows, func(t *hbasemodel.Table) bool { return t.Name == table })
	unavailable := func(g hbasemodel.RegionGroup) bool {
		return g.Table == table && (slices.Contains(g.Names, at.Encoded) || g.Count > len(g.Names))
	}
	switch {
	case listed >= 0 && s.Tables.Rows[listed].State != payload.TableEnabled,
		census != nil && slices.ContainsFunc(census.Unavailable, unavailable):
		return ""
	case at.State == "SPLITTING", at.State == "SPLITTING_NEW":
		return "being split"
	case at.State == "MERGING", at.State == "MERGING_NEW":
		return "being merged"
	case at.State == "CLOSING", at.State == "OPENING", at.State == "CLOSED" && listed >= 0 && census != nil:
		return "being split, merged or moved"
	}
	return ""
}

// describeFailure returns a failed probe as a clause, or "" if the failure implies nothing about the server.
func describeFailure(f hbasemodel.ProbeFailure) string {
	switch f.Kind {
	case hbasemodel.FailureSilent:
		return "it " + f.Detail
	case hbasemodel.FailureUnreachable:
		return "it accepts no connection: " + f.Detail
	case hbasemodel.FailureUnresolved:
		return "its name does not resolve: " + f.Detail
	default:
		return ""
	}
}

func (a *Pool) place(parent string, at locate.Location) apitypes.Place {
	p := apitypes.Place{Location: at}
	if err := at.Err(); err != nil {
		p.Problem = err.Error()
	}
	if at.Liveness != locate.Gone || at.Server.Host == "" {
		return p
	}
	departures, err := a.quorum.Departures(parent)
	if err != nil { // the cluster has just been removed
		return p
	}
	for _, d := range departures.Rows { // the latest first
		if d.Role == hbasemodel.RoleRegionServer && d.Server == at.Server {
			p.Left = &apitypes.Left{
				At: d.Left, Cause: d.Cause, Crashed: d.Crashed, Exit: d.Exit, Explanation: d.Explanation,
			}
			break
		}
	}
	return p
}
