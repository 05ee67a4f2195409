package regions

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/symptom"
	"github.com/hquorum/hquorum/locate"
)

// Place is a region with what is known of its server.
type Place struct {
	locate.Location
	// Problem says why requests to the region would be in vain, empty if they would
	// not.
	Problem string `json:"problem,omitempty" doc:"why requests to the region would be in vain; missing where they would not"`
	// Unanswered says how calls to its server fail although that is live, and is empty if they do not.
	Unanswered string `json:"unanswered,omitempty" doc:"how calls to its server fail although that is live"`
	// Left is how its server went, nil where it lives, or where that is not known.
	Left *Left `json:"left,omitempty" doc:"when and why the region's server left; missing where it lives, or where that is not known"`
}

// Left is how a server went.
type Left struct {
	At          time.Time        `json:"at,omitzero"`
	Cause       hbasemodel.Cause `json:"cause" enum:"closed,expired,withdrawn,deleted,shim-died,unknown"`
	Explanation string           `json:"explanation,omitempty"`
	Crashed     bool             `json:"crashed,omitempty" doc:"the cause is expired because the process had died"`
	Exit        hbasemodel.Exit  `json:"exit,omitempty" enum:"aborted,stopped"`
}

// places adds what is known of their servers to some locations.
func (a *Atlas) places(ctx context.Context, parent string, found ...locate.Location) []Place {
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
	places := make([]Place, len(found))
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
func unanswered(f symptom.ProbeFailure) string {
	switch f.Kind {
	case symptom.FailureSilent:
		return "it " + f.Detail
	case symptom.FailureUnreachable:
		return "it accepts no connection: " + f.Detail
	case symptom.FailureUnresolved:
		return "its name does not resolve: " + f.Detail
	default:
		return ""
	}
}

func (a *Atlas) place(parent string, at locate.Location) Place {
	p := Place{Location: at}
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
			p.Left = &Left{At: d.Left, Cause: d.Cause, Crashed: d.Crashed, Exit: d.Exit, Explanation: d.Explanation}
			break
		}
	}
	return p
}
