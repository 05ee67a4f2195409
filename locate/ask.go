package locate

import (
	"context"
	"errors"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbaseclient"
)

// attempt lets f ask the server of hbase:meta, again where that may help. It gives
// when and in which era the question was asked that was answered.
func (l *Locator) attempt(ctx context.Context, f func(asker) error) (read time.Time, era uint64, err error) {
	if err := l.quorum.AwaitFirstAttempt(ctx); err != nil {
		return read, era, err
	}
	lost, again := false, false // a connection once; hbase:meta may answer now
	retries := l.o.Retries
	retries.Also = func(err error) bool {
		return again || errors.Is(err, ErrNoRegion) || hbaserpc.HasClass(err, hbaserpc.UnknownScanner)
	}
	err = hbaserpc.Retry(ctx, retries, func(int) error {
		again = false
		l.refresh()
		read, era = l.o.Now(), l.cache.now()
		m, err := l.quorum.meta()
		if err != nil {
			return err
		}
		fault := &MetaError{Server: m.Server, Gone: !m.ServerLives && !l.quorum.isCopy()}
		if !fault.Gone {
			err := hbaseclient.CallUnlessSilent(&l.silence, m.Server, l.o.Now, func() error {
				return f(asker{l.rpc, m.Server})
			})
			if err == nil || errors.Is(err, ErrNoTable) || errors.Is(err, ErrNoRegion) {
				return err
			}
			fault.Err = err
		}
		// A connection of long ago that is lost does not say that the server is.
		stale := !lost && ctx.Err() == nil && errors.Is(fault.Err, hbaserpc.ErrLost) && !errors.Is(fault.Err, context.DeadlineExceeded)
		lost = lost || stale
		now, err := l.quorum.meta()
		again = stale || err == nil && now.Server != m.Server
		return fault
	})
	l.refresh()
	return read, era, err
}

// refresh learns which servers live, forgets what is on those that do not, and ends
// what they are asked for the moment.
func (l *Locator) refresh() {
	for _, s := range l.cache.retain(l.quorum.servers) {
		l.rpc.Forget(s.Address())
		l.o.Log.Debug().Stringer("server", s).Msg("gone: its regions are forgotten")
	}
}

// watch forgets what events speak against, until Close.
func (l *Locator) watch(events *hbasemodel.Subscription) {
	for {
		batch, err := events.Next(l.ctx)
		if err != nil {
			return
		}
		if batch.Missed {
			l.cache.expire()
		}
		l.refresh()
		for _, e := range batch.Events {
			if e.Cluster == l.o.Parent {
				l.invalidate(e)
			}
		}
	}
}

// invalidate expires or forgets what an event speaks against; refresh did so for region servers.
func (l *Locator) invalidate(e hbasemodel.Event) {
	switch e.Kind {
	case hbasemodel.MetaMoved, hbasemodel.MetaOpening, hbasemodel.MetaState, hbasemodel.MetaLost:
		if e.Replica == 0 {
			l.cache.expire()
		}
	case hbasemodel.ClusterFound, hbasemodel.ClusterLost, hbasemodel.ClusterIDChanged:
		l.cache.forget(payload.TableName{})
	case hbasemodel.TableState:
		if table, err := ParseTable(e.Name); err == nil {
			l.cache.forget(table)
		}
	}
}
