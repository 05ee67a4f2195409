package api

import (
	"context"
	"errors"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/web/params"
)

// incidentInput holds the parameters of …/incident.
type incidentInput struct {
	params.ClusterInput
	Since time.Time `query:"since" doc:"the start, at most 8 days before the end; default: one hour before"`
}

// incident registers …/incident.
func (s *service) incident(api huma.API) {
	get(api, clusterPath+"/incident", tagEvents,
		"What happened up to the requested time: a summary, the events, and what was normal",
		func(ctx context.Context, in *incidentInput) (*Incident, error) {
			if in.Since.IsZero() {
				in.Since = s.l.Now().Add(-time.Hour)
			}
			if err := s.checkNotLater("since", in.Since); err != nil {
				return nil, err
			}
			if s.l.Now().Sub(in.Since) > monitor.LongestIncident {
				return nil, huma.Error422UnprocessableEntity(
					"an incident covers 8 days at most: give an earlier end (at) or a later start (since)")
			}
			i, err := s.l.Incident(ctx, in.Parent(), in.Since)
			if errors.Is(err, hbasemodel.ErrNoCluster) {
				return nil, s.unknown(in.Parent())
			}
			return &Incident{s.l.State(), i}, asked(err)
		})
}
