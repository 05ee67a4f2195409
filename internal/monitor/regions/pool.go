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

// What holds where Options say nothing.
const (
	defaultTimeout = 5 * time.Second
	defaultAtOnce  = 64
	// mostClusters bounds the clusters that are asked; a quorum has a handful.
	mostClusters = 64
	// mostRegions bounds what is kept of one cluster, some 300 bytes a region.
	mostRegions = 200_000
)

// ErrBusy: as many questions as are allowed are under way. The others are unharmed.
var ErrBusy = errors.New("too many look-ups are under way")

// Options are what an Pool is told. Model is required.
type Options struct {
	// Model is kept up to date by somebody else, and Away says why it is not for the
	// moment; nil: it always is.
	Model *hbasemodel.Model
	Away  func() error
	// Timeout bounds a question: 5 s if it is 0.
	Timeout time.Duration
	// AtOnce bounds the questions under way: 64 if it is 0.
	AtOnce int
	// TTL is how long a location is kept that nothing speaks against: locate's if 0.
	TTL time.Duration
	RPC hbaserpc.Options
	// ClusterRPC, if set, adapts RPC to the cluster under parent. Use it to keep credentials from
	// clusters that any client of the quorum could have made up (hbaserpc.Options.MayLogIn).
	ClusterRPC func(o hbaserpc.Options, parent string) hbaserpc.Options
	// Call, if set, calls the servers of the regions that were found, and tells the Model
	// how that went (SetProbes). Without it, an answer goes by what the Model knows.
	Call func(ctx context.Context, servers []payload.ServerName)
	Log  zerolog.Logger
}

// Pool knows where rows are. Make it with New.
type Pool struct {
	*pool
	// seen is the model that the reader sees. If it is not Options.Model, the reader is a visitor.
	seen *hbasemodel.Model
}

// pool is what an Pool shares with its views.
type pool struct {
	o      Options
	quorum *hbaseclient.Quorum
	turns  chan struct{} // holds a token for each question under way

	mu       sync.Mutex
	closed   bool
	clusters map[string]*cluster // by parent
}

// cluster is who answers for one.
type cluster struct {
	locator *locate.Locator
	catalog *catalog.Catalog
	rpc     *hbaserpc.Client // to masters
}

func (c *cluster) close() {
	c.locator.Close()
	c.rpc.Close()
}

// New makes an Pool. It must be closed.
func New(o Options) *Pool {
	o.Timeout = cmp.Or(o.Timeout, defaultTimeout)
	return &Pool{seen: o.Model, pool: &pool{
		o: o, quorum: hbaseclient.NewQuorum(o.Model, o.Away), clusters: map[string]*cluster{},
		turns: make(chan struct{}, cmp.Or(o.AtOnce, defaultAtOnce)),
	}}
}

// For returns a view of a, which may be nil, for the reader of a model. If that is a Public one, the view refuses
// questions with hbasemodel.ErrHidden wherever HBase's answers are protected.
func (a *Pool) For(reader *hbasemodel.Model) *Pool {
	if a == nil || !reader.IsPublic() {
		return a
	}
	return &Pool{a.pool, reader}
}

var errProtected = fmt.Errorf("the regions and schemas of this cluster %w without a login", hbasemodel.ErrHidden)

// refusal returns why the reader may not ask about a cluster, or nil.
func (a *Pool) refusal(parent string) error {
	if !a.seen.IsPublic() {
		return nil
	}
	if _, err := a.seen.Cluster(parent); err != nil {
		return err
	}
	if a.seen.Secrecy(parent).Answers || a.o.Model.Secrecy(parent).Answers {
		return errProtected
	}
	return nil
}

// Close ends what is under way.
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

// Reopen lets a closed Pool answer again.
func (a *Pool) Reopen() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.closed = false
}

// cluster gives who answers for a cluster that the model knows. The error matches
// hbasemodel.ErrNoCluster, locate.ErrQuorum where nothing was seen yet, or
// locate.ErrClosed.
func (a *Pool) cluster(parent string) (*cluster, error) {
	if err := a.quorum.Unseen(); err != nil {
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
	a.drop()
	timeout := a.o.Timeout * 9 / 10 // so that they say what was in vain before a question ends
	rpc := a.o.RPC
	if a.o.ClusterRPC != nil {
		rpc = a.o.ClusterRPC(rpc, parent)
	}
	rpc = hbaseclient.NoteLogins(rpc, a.o.Model, parent)
	locator, err := locate.New(locate.Options{
		Model: a.o.Model, Away: a.o.Away, Parent: parent, TTL: a.o.TTL, MaxRegions: mostRegions, Timeout: timeout,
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

// drop closes clusters that are no more, or any if there are too many.
func (a *Pool) drop() {
	for parent, c := range a.clusters {
		if _, err := a.quorum.Cluster(parent); err != nil || len(a.clusters) >= mostClusters {
			delete(a.clusters, parent)
			c.close()
		}
	}
}

// ask asks a question about a cluster, if it is one of not too many.
func ask[A any](ctx context.Context, a *Pool, parent string, question func(context.Context, *cluster) (A, error)) (answer A, err error) {
	c, err := a.cluster(parent)
	if err == nil {
		err = a.refusal(parent)
	}
	if err != nil {
		return answer, err
	}
	select {
	case a.turns <- struct{}{}:
		defer func() { <-a.turns }()
	default:
		return answer, fmt.Errorf("%w: %d", ErrBusy, cap(a.turns))
	}
	ctx, cancel := context.WithTimeout(ctx, a.o.Timeout)
	defer cancel()
	found, err := question(ctx, c)
	if refused := a.refusal(parent); refused != nil { // the question may have caused the first login
		return answer, refused
	}
	return found, err
}

// Locate finds the region of a row, from what is known where that is not older than
// TTL, unless fresh.
func (a *Pool) Locate(ctx context.Context, parent string, table payload.TableName, row []byte, fresh bool) (apitypes.Place, error) {
	return ask(ctx, a, parent, func(ctx context.Context, c *cluster) (apitypes.Place, error) {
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

// Regions finds regions of a table that start at from or behind it, so many at most;
// next is where the next ones begin, nil where there are none.
func (a *Pool) Regions(ctx context.Context, parent string, table payload.TableName, from []byte, most int) (places []apitypes.Place, next []byte, err error) {
	places, err = ask(ctx, a, parent, func(ctx context.Context, c *cluster) ([]apitypes.Place, error) {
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
	return ask(ctx, a, parent, func(ctx context.Context, c *cluster) (*catalog.Table, error) { return c.catalog.Table(ctx, table) })
}

// Tables describes tables.
func (a *Pool) Tables(ctx context.Context, parent string, want catalog.Some) (*catalog.Page, error) {
	return ask(ctx, a, parent, func(ctx context.Context, c *cluster) (*catalog.Page, error) { return c.catalog.Tables(ctx, want) })
}

// places adds what is known of their servers to some locations.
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
			live[f.Server] = unanswered(f)
		}
	}
	places := make([]apitypes.Place, len(found))
	for i, at := range found {
		p := a.place(parent, at)
		if at.Liveness == locate.Live && live[at.Server] != "" {
			p.Unanswered = live[at.Server]
			p.Problem = cmp.Or(p.Problem, fmt.Sprintf("%s is on %s, but %s", at.Encoded, at.Server, p.Unanswered))
		}
		places[i] = p
	}
	return places
}

// unanswered returns a failure as a clause, or nothing if it says nothing about the server.
func unanswered(f hbasemodel.ProbeFailure) string {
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
	if err != nil { // the cluster went this moment
		return p
	}
	for _, d := range departures.Rows { // the latest first
		if d.Role == hbasemodel.RoleRegionServer && d.Server == at.Server {
			p.Left = &apitypes.Left{At: d.Left, Cause: d.Cause, Crashed: d.Crashed, Exit: d.Exit, Explanation: d.Explanation}
			break
		}
	}
	return p
}
