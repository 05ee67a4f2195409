package web

import (
	"context"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/shim/znode"
)

// publish lets the clients of Checks.Server learn what a visitor sees of departures, once the lookout knows that.
func publish(ctx context.Context, o Options) {
	for changes := o.Lookout.Changes(); o.Lookout.State().Phase != monitor.Watching; {
		if changes.Next(ctx) != nil {
			return
		}
	}
	o.Checks.Server.SetPublicity(publicity{o.Lookout.Public().Model()})
}

// publicity is a zkserver.Publicity. Its Model is that of a visitor.
type publicity struct{ *hbasemodel.Model }

// Shows implements zkserver.Publicity.
func (p publicity) Shows(cluster znode.Path) (servers, abortReasons bool) {
	_, err := p.Masters(string(cluster))
	return err == nil, err == nil && !p.Secrecy(string(cluster)).Answers
}
