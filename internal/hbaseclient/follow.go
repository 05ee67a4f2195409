package hbaseclient

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/zksource"
	"github.com/hquorum/hquorum/internal/base/supervisor"
)

// Follow returns a Quorum that follows source in a goroutine of group, until ctx ends.
func Follow(
	ctx context.Context, group *supervisor.Group, source hbasemodel.Source, parent string, log zerolog.Logger,
) *Quorum {
	if remote, is := source.(*zksource.Source); is {
		source = remote.WithoutQueues()
	}
	first, done := context.WithCancel(ctx)
	f := &follower{Model: hbasemodel.New(hbasemodel.Options{Parents: []string{parent}}), tried: done}
	f.fault.Store(&errUnseen)
	follow := func(ctx context.Context) {
		defer f.fault.Store(&errUnseen)
		hbasemodel.Follow(ctx, source, f, func(why error, began bool) {
			f.fault.Store(&why)
			f.tried()
			if began {
				log.Warn().Err(why).Msg("the quorum is away")
			}
		})
	}
	group.Go(ctx, func() { supervisor.New(log).Part("model").Run(ctx, follow) })
	return &Quorum{Model: f.Model, Away: f.away, tried: first.Done()}
}

// follower is a model that knows why it is not up to date.
type follower struct {
	*hbasemodel.Model
	fault atomic.Pointer[error] // nil while the model is up to date
	tried func()
}

// Ready implements hbasemodel.Sink.
func (f *follower) Ready(zxid int64, at time.Time) {
	f.Model.Ready(zxid, at)
	f.fault.Store(nil)
	f.tried()
}

func (f *follower) away() error {
	if fault := f.fault.Load(); fault != nil {
		return *fault
	}
	return nil
}
