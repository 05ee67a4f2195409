package lookout

import (
	"context"
	"net/netip"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/doctor"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/monitor"
)

// Options configures a Lookout.
type Options struct {
	// Quorum is what to follow, such as a zksource.Source or a shimsource.Source. It is required.
	Quorum hbasemodel.Quorum
	// Parents lists the parent znodes of the clusters. If it is empty, the Lookout finds them.
	Parents []string
	// Silence lists the findings that do not count, in the form of hquorum's option silence.
	Silence []string
	// RPC configures the calls to HBase's servers, such as a Kerberos login. Its Log is not used. Name a secure cluster
	// in Parents: any client of the quorum could make up a cluster, so others may get no login.
	RPC hbaserpc.Options
	// Networks lists where the checks may call a server even if the quorum does not show that it connects from there.
	Networks []netip.Prefix
	// Counters lets the checks read /jmx, which resets a region server's histograms.
	Counters bool
	// NoChecks turns the checks of HBase's servers off. The verdict is then Unchecked at best.
	NoChecks bool
	// Log receives warnings, such as that the quorum is away.
	Log zerolog.Logger
}

// The values of State().Phase.
const (
	Starting hbasemodel.Phase = monitor.Starting // nothing has been seen yet
	Watching hbasemodel.Phase = monitor.Watching // the views are current
	Gone     hbasemodel.Phase = monitor.Gone     // the quorum is away, and the views show what was seen last
)

// The values of a verdict's State.
const (
	Healthy   doctor.Health = monitor.Healthy   // there is no problem, and evidence that all regions are served
	Unchecked doctor.Health = monitor.Unchecked // no problem is known, but that evidence is missing
	Warning   doctor.Health = monitor.Warning   // the worst problem is a warning
	Critical  doctor.Health = monitor.Critical  // the worst problem is critical
)

// ErrAway matches the error of Lookout.Away.
var ErrAway = monitor.ErrAway

// Lookout follows a quorum. Create it with New.
type Lookout monitor.Monitor

// New returns a Lookout that has seen nothing yet. Call Run to start it.
func New(o Options) *Lookout {
	hbase := monitor.HBaseOptions{RPC: o.RPC, Named: o.Parents, Networks: o.Networks, Counters: o.Counters, Log: o.Log}
	options := monitor.Options{Quorum: o.Quorum, Parents: o.Parents, Silence: o.Silence, Log: o.Log}
	if !o.NoChecks {
		options.Checks = hbase.Check
	}
	l := monitor.New(options)
	hbase.AttachLocators(l).Close() // it is open while Run runs
	return (*Lookout)(l)
}

func (l *Lookout) engine() *monitor.Monitor { return (*monitor.Monitor)(l) }

// Run follows the quorum, and reconnects after each outage. When ctx ends, it waits for its goroutines and returns
// ctx's error. Only one call may run at a time.
func (l *Lookout) Run(ctx context.Context) error {
	lookups := l.engine().Locators()
	lookups.Reopen()
	defer lookups.Close()
	return l.engine().Run(ctx)
}

// State says whether the views are current, and if not, why.
func (l *Lookout) State() hbasemodel.State { return l.engine().State() }

// Away returns why the quorum cannot be reached, or nil if it can.
func (l *Lookout) Away() error { return l.engine().Away() }

// Model returns the views and events of the clusters.
func (l *Lookout) Model() *hbasemodel.Model { return l.engine().Model() }

// Anomalies returns the latest findings and the verdict for the cluster under parent, or hbasemodel.ErrNoCluster. For
// a cluster that has just appeared, it may wait for a second. Do not modify the result. The first call starts the
// checks of HBase's servers.
func (l *Lookout) Anomalies(parent string) (*doctor.Anomalies, error) {
	l.engine().WantVerdict()
	return l.engine().Anomalies(parent)
}

// Unrestricted returns a view of l that hides nothing because of ACLs. Give it to a handler only if everybody who can
// reach that handler has logged in. Run l, and not the view.
func (l *Lookout) Unrestricted() *Lookout { return (*Lookout)(l.engine().Unrestricted()) }

// Changes waits for changes of a Lookout. Use it in one goroutine at a time. It needs no closing.
type Changes monitor.Changes

// Changes starts to track changes of the views, the findings and the State.
func (l *Lookout) Changes() *Changes { return (*Changes)(l.engine().Changes()) }

// Next waits until something has changed since the last call, or since Lookout.Changes. Several changes may arrive as
// one. The only error is ctx's.
func (c *Changes) Next(ctx context.Context) error { return (*monitor.Changes)(c).Next(ctx) }
