package hquorum

import (
	"cmp"
	"context"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/shimsource"
	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/znode"
)

// modelOf returns the model of the cluster under parent, which the Quorum keeps up to date from the first call until
// Close. After an error, the model stays empty.
func (q *Quorum) modelOf(parent string) (*hbasemodel.Model, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if m := q.models[parent]; m != nil {
		return m, nil
	}
	m := hbasemodel.New(hbasemodel.Options{
		Parents: []string{parent}, KeepDepartures: cmp.Or(q.o.Server.KeepDepartures, record.DepartureRetention),
	})
	source, err := shimsource.New(q.Server(), parent)
	if err == nil && !q.closed {
		q.models[parent] = m
		q.running.Go(func() { q.follow(source, m) })
	}
	return m, err
}

// follow keeps a model up to date until Close.
func (q *Quorum) follow(source hbasemodel.Source, m *hbasemodel.Model) {
	supervisor.New(q.o.Log).Part("model").Run(q.ctx, func(ctx context.Context) {
		hbasemodel.Pursue(ctx, source, m, func(why error) {
			q.o.Log.Warn().Err(why).Msg("the quorum is away: its servers are not seen")
		})
	})
}

// show waits until the model shows what the server has done up to a transaction.
func (q *Quorum) show(ctx context.Context, zxid int64) error {
	for {
		if o, ok := q.model.Observed(); ok && o.Zxid >= zxid {
			return nil
		}
		if q.Err() != nil {
			return q.Err()
		}
		if err := timeouts.Sleep(ctx, time.Millisecond); err != nil {
			return err
		}
	}
}

// showTimeout is far more than a model takes that is told of changes.
const showTimeout = 2 * time.Second

// written waits until look-ups know of a znode that was just written. If the server
// goes away that very moment they learn of it when it is back.
func (q *Quorum) written(ctx context.Context, path string) {
	ctx, cancel := context.WithTimeout(ctx, showTimeout)
	defer cancel()
	if n, _, ok := q.server.Read(znode.Path(path)); ok {
		_ = q.show(ctx, int64(n.Stat().Mzxid))
	}
}
