package regions

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/locate"
)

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
