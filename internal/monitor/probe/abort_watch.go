package probe

import (
	"context"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/time/rate"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/hbaseclient"
)

const (
	// abortInterval is how often WatchAborts looks for questions that are due.
	abortInterval = 500 * time.Millisecond
	// minInterval bounds how often it looks while many servers exit.
	minInterval = 10 * time.Millisecond
	// turnDelay is how long a member waits for each member that is ahead of it.
	turnDelay = 1500 * time.Millisecond
	// A member sends a master at most burst requests in a row, and then one in each requestInterval.
	burst, requestInterval = 3, 10 * time.Second
	// A member asks about an exit at most maxAttempts times, requestInterval apart, and not after maxAge.
	maxAttempts, maxAge = 3, 10 * time.Minute
	// abortTimeout is how long an abort may take: the default of hbase.regionserver.abort.timeout.
	abortTimeout = 20 * time.Minute
	// recordTimeout bounds storing what a master has answered.
	recordTimeout = 10 * time.Second
	// maxRequests bounds the concurrent requests for all clusters.
	maxRequests = 8
)

// AbortOptions configures WatchAborts. All functions are required, and must be safe for concurrent use.
type AbortOptions struct {
	// Model is the model of the quorum. The caller keeps it up to date.
	Model *hbasemodel.Model
	// Record stores the Exit and the AbortReason of departures, so that they appear in the Model of every member.
	Record func(context.Context, []hbasemodel.Departure) error
	// Ahead returns how many members get their turn to ask before this one.
	Ahead func() int
	// Origins returns where the connections of sessions come from.
	Origins func(context.Context) map[hbasemodel.SessionID]netip.Addr
	// Networks are where a master may be asked although its connection comes from elsewhere.
	Networks []netip.Prefix
	Resolve  func(ctx context.Context, network, host string) ([]netip.Addr, error)
	// Credentials returns what the cluster under parent may get. See hbaseclient.NewWebClient.
	Credentials func(parent string) hbaserpc.Options
	Log         zerolog.Logger
}

// abortCluster is what WatchAborts remembers of one HBase.
type abortCluster struct {
	web       *hbaseclient.WebClient
	limit     *rate.Limiter
	busy      atomic.Bool
	questions map[string]dumpRequest // by the server's name
}

// dumpRequest is an exit that has not been explained yet.
type dumpRequest struct {
	due      time.Time
	attempts int
}

// WatchAborts asks the active masters about the region servers that exit, until ctx ends.
func WatchAborts(ctx context.Context, o AbortOptions) {
	var requests supervisor.Group
	clusters, turns := map[string]*abortCluster{}, make(chan struct{}, maxRequests)
	events := o.Model.Subscribe(o.Model.LastEvent())
	for timeouts.Sleep(ctx, minInterval) == nil {
		awaitExit(ctx, events)
		present := map[string]bool{}
		for _, found := range o.Model.Clusters() {
			present[found.Parent] = true
			if clusters[found.Parent] == nil {
				clusters[found.Parent] = &abortCluster{
					web:   hbaseclient.NewWebClient(o.Credentials(found.Parent)),
					limit: rate.NewLimiter(rate.Every(requestInterval), burst),
				}
			}
			c := clusters[found.Parent]
			master, exits := unexplained(ctx, o.Model, found.Parent)
			if c.busy.Load() || len(turns) == maxRequests || !c.attempt(exits, o.Ahead) {
				continue
			}
			c.busy.Store(true)
			turns <- struct{}{}
			requests.Go(ctx, func() {
				defer supervisor.Within(ctx, hbaseclient.WebTimeout+recordTimeout)()
				if err := o.explain(ctx, c.web, master, exits); err != nil && ctx.Err() == nil {
					o.Log.Info().Err(err).Str("master", master.Server.Address()).
						Msg("cannot learn from the master why a region server exited")
				}
				c.busy.Store(false)
				<-turns
			})
		}
		maps.DeleteFunc(clusters, func(parent string, _ *abortCluster) bool { return !present[parent] })
	}
	requests.Wait()
}

// awaitExit waits until a region server leaves, or for abortInterval. There is no time to lose: if HDFS has failed,
// the master aborts as soon as it tries to record the exit.
func awaitExit(ctx context.Context, events *hbasemodel.Subscription) {
	ctx, cancel := context.WithTimeout(ctx, abortInterval)
	defer cancel()
	isExit := func(e hbasemodel.Event) bool {
		return e.Kind == hbasemodel.RegionServerOffline
	}
	for ctx.Err() == nil {
		if batch, err := events.Next(ctx); err == nil && slices.ContainsFunc(batch.Events, isExit) {
			return
		}
	}
}

// unexplained returns the active master, and the recent exits that it may know about.
func unexplained(
	ctx context.Context, model *hbasemodel.Model, parent string,
) (master *hbasemodel.Master, exits []*hbasemodel.Leaver) {
	defer supervisor.Step(ctx)()
	masters, err := model.Masters(parent)
	if err != nil || !hasWebUI(masters.Active) {
		return nil, nil
	}
	left, err := model.Departures(parent)
	if err != nil { // the cluster has just been removed
		return nil, nil
	}
	for _, l := range left.Rows { // the latest first
		if time.Since(l.Left) > maxAge || l.Left.Before(masters.Active.Since) {
			break
		}
		// A server that still ran when it lost its znode aborts because of that, so its report explains nothing.
		died := l.Crashed || l.Connection == hbasemodel.ConnectionEnded && l.Returned.IsZero()
		if l.Role == hbasemodel.RoleRegionServer && l.Exit == "" && (!l.Failed() || died) {
			exits = append(exits, l)
		}
	}
	return masters.Active, exits
}

// attempt reports whether it is time to ask about the exits. If so, it counts the attempt.
func (c *abortCluster) attempt(exits []*hbasemodel.Leaver, ahead func() int) bool {
	now, open, due := time.Now(), map[string]dumpRequest{}, false
	for _, l := range exits {
		q, known := c.questions[l.Name]
		if !known {
			q.due = now.Add(time.Duration(ahead()) * turnDelay)
		}
		open[l.Name], due = q, due || q.attempts < maxAttempts && !now.Before(q.due)
	}
	if c.questions = open; !due || !c.limit.Allow() {
		return false
	}
	for name, q := range open {
		open[name] = dumpRequest{now.Add(requestInterval), q.attempts + 1}
	}
	return true
}

// expelled matches the exceptions with which a server aborts after it has lost its session.
var expelled = regexp.MustCompile(`YouAreDeadException|SessionExpiredException`)

// explain asks the master about the exits, and records what its answer shows.
func (o *AbortOptions) explain(
	ctx context.Context, web *hbaseclient.WebClient, master *hbasemodel.Master, exits []*hbasemodel.Leaver,
) error {
	wanted := map[string]bool{}
	for _, l := range exits {
		wanted[l.Name] = true
	}
	found, err := o.fetch(ctx, web, master, wanted)
	if err != nil {
		return err
	}
	var explained []hbasemodel.Departure
	for _, l := range exits {
		d := l.Departure
		// Otherwise the report may have gone to the previous master.
		onlyMaster := !master.Since.After(l.Since) || l.Left.Sub(master.Since) > abortTimeout
		switch reason, aborted := found.reasons[l.Name]; {
		case aborted && l.Failed() && expelled.MatchString(reason):
			continue
		case aborted:
			d.Exit, d.AbortReason = hbasemodel.ExitAborted, reason
		case found.complete && onlyMaster && !l.Failed():
			d.Exit = hbasemodel.ExitStopped
		default:
			continue
		}
		explained = append(explained, d)
	}
	ctx, cancel := context.WithTimeout(ctx, recordTimeout)
	defer cancel()
	return o.Record(ctx, explained)
}
