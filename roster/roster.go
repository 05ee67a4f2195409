package roster

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/hquorum/hquorum/access"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbasemodel/zksource"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
)

// Options names the cluster to follow.
type Options struct {
	// Servers are the quorum's servers, each as host:port. The default port is 2181. Each loop tries them in its own
	// random order, with all their addresses. An entry may be a list with commas.
	Servers []string
	// Parent is HBase's zookeeper.znode.parent, "/hbase" if empty.
	Parent string
	// Access holds the settings for TLS and SASL, if the quorum requires them.
	Access access.Access
}

// Roster lists the servers of a cluster. It is empty until HBase has started.
type Roster struct {
	// Master is the active master, or the zero value if there is none.
	Master payload.ServerName
	// RegionServers are the live region servers, sorted by name.
	RegionServers []payload.ServerName
}

// ErrOptions matches the error for invalid Options, which ends the loop.
var ErrOptions = errors.New("roster: invalid options")

// sessionTimeout is short, because a server that hangs is noticed after two thirds of it.
const sessionTimeout = 10 * time.Second

// Follow connects to the quorum. It yields the current roster first, and then a new one after each change, until ctx
// ends or the loop is left. Changes that happen in quick succession, or while the loop's body runs, may come as one.
//
// If the quorum is away, Follow yields the last known roster with an error that says why, once for each outage, and
// keeps trying. When the quorum is back, it yields the current roster with a nil error, even if nothing has changed.
// A lost connection is not an outage if the next attempt to connect succeeds.
func Follow(ctx context.Context, o Options) iter.Seq2[Roster, error] {
	return func(yield func(Roster, error) bool) {
		parent := znodepaths.Parent(o.Parent)
		source, err := zksource.New(zksource.Options{
			Servers: o.Servers, Roots: []string{parent + "/master", parent + "/" + znodepaths.RegionServers},
			NamesOnly: true, SessionTimeout: sessionTimeout, Dial: o.Access.Dial,
		})
		if parent == "/" {
			err = errors.New("the parent must be a znode below /, such as /hbase")
		}
		if err != nil {
			yield(Roster{}, fmt.Errorf("%w: %w", ErrOptions, err))
			return
		}
		ctx, stop := context.WithCancel(ctx)
		defer stop()
		model := hbasemodel.New(hbasemodel.Options{Parents: []string{parent}, Events: 1})
		f := &follower{Model: model, parent: parent, yield: func(r Roster, away error) {
			r.RegionServers = slices.Clone(r.RegionServers) // the loop may change its copy
			if ctx.Err() == nil && !yield(r, away) {
				stop()
			}
		}}
		hbasemodel.Pursue(ctx, source, f, f.failed)
	}
}

// follower is a model that yields its roster. zksource calls it on the goroutine of the loop.
type follower struct {
	*hbasemodel.Model
	parent string
	yield  func(Roster, error)

	last    Roster
	current bool // last was yielded without an error
}

// Ready implements hbasemodel.Sink.
func (f *follower) Ready(zxid int64, at time.Time) {
	f.Model.Ready(zxid, at)
	now := f.roster()
	if !f.current || now.Master != f.last.Master || !slices.Equal(now.RegionServers, f.last.RegionServers) {
		f.last, f.current = now, true
		f.yield(now, nil)
	}
}

// failed yields the start of an outage.
func (f *follower) failed(why error) {
	f.current = false
	f.yield(f.last, why)
}

// roster reads the model. Its views fail only if the cluster does not exist yet.
func (f *follower) roster() (r Roster) {
	if masters, err := f.Masters(f.parent); err == nil && masters.Active != nil {
		r.Master = masters.Active.Server
	}
	if servers, err := f.RegionServers(f.parent); err == nil {
		for _, s := range servers.Rows {
			if s.Server != (payload.ServerName{}) { // otherwise the znode's name is not that of a server
				r.RegionServers = append(r.RegionServers, s.Server)
			}
		}
	}
	return r
}
