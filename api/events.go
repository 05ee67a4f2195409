package api

import (
	"context"
	"net/http"
	"reflect"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/web/params"
)

const eventStream = "text/event-stream"

// clusterEvents asks for the events of one cluster.
type clusterEvents struct {
	params.ClusterInput
	params.EventsInput
}

// events registers the events of all clusters and of each.
func (s *service) events(api huma.API) {
	register(api, "/v1/events", "What happened in all clusters",
		func(_ context.Context, in *params.EventsInput) (*huma.StreamResponse, error) {
			return s.answer(api, in)
		})
	register(api, clusterPath+"/events", "What happened in a cluster", func(_ context.Context, in *clusterEvents) (*huma.StreamResponse, error) {
		in.EventsInput.Parent = in.ClusterInput.Parent()
		_, err := s.l.Model().Cluster(in.EventsInput.Parent)
		if _, seen := s.l.Model().Observed(); err != nil && seen { // one that was not seen yet may come
			return nil, s.unknown(in.EventsInput.Parent)
		}
		return s.answer(api, &in.EventsInput)
	})
}

// register registers an operation that answers with a list or a stream.
func register[I any](api huma.API, path, summary string, answer func(context.Context, *I) (*huma.StreamResponse, error)) {
	op := operation(path, tagEvents, summary)
	op.Description = "A list, or with Accept: text/event-stream a stream. It sends each event with its id as id, its kind as " +
		"event and the event as JSON as data, and resumes after Last-Event-ID or after. An event named missed says that " +
		"some events are no longer kept, or that the id is another member's: read the views again. " +
		"A comment is sent after 15 seconds without an event."
	schemas := api.OpenAPI().Components.Schemas
	op.Responses = map[string]*huma.Response{"200": {Description: "OK", Content: map[string]*huma.MediaType{
		"application/json": {Schema: schemas.Schema(reflect.TypeFor[Events](), true, "")},
		eventStream:        {Schema: &huma.Schema{Type: huma.TypeString}},
	}}}
	huma.Register(api, op, answer)
}

// answer answers with events.
func (s *service) answer(api huma.API, in *params.EventsInput) (*huma.StreamResponse, error) {
	if strings.Contains(in.Accept, eventStream) {
		return s.open(in)
	}
	events := &Events{State: s.l.State()}
	s.collect(events, in)
	return &huma.StreamResponse{Body: func(ctx huma.Context) {
		ctx.SetHeader("Content-Type", "application/json")
		ctx.AppendHeader("Vary", "Accept")
		// The writer holds it all; what cannot be marshalled is not in an event.
		_ = api.Marshal(ctx.BodyWriter(), "application/json", events)
	}}, nil
}

// collect fills in a list: what is behind an id, else the latest.
func (s *service) collect(to *Events, in *params.EventsInput) {
	const batch = 512
	to.Rows = []hbasemodel.Event{}
	to.Last = number(in.After)
	last := s.l.Model().LastEvent() // before the look at them: what comes meanwhile is behind it
	if s.lost(to.Last) {
		to.Missed, to.Last = true, last
		return
	}
	for {
		b := s.l.Model().Events(to.Last, batch)
		to.Missed = to.Missed || b.Missed
		if len(b.Events) == 0 {
			break
		}
		for _, e := range b.Events {
			if in.After != "" && len(to.Rows) == in.Limit {
				return
			}
			to.Last = e.ID
			if in.Wants(&e) {
				to.Rows = append(to.Rows, e)
			}
		}
	}
	to.Rows = to.Rows[max(0, len(to.Rows)-in.Limit):]
	if to.Last == 0 || to.Missed && len(to.Rows) == 0 {
		to.Last = last
	}
}

// lost reports whether a client that has seen the events up to id has to continue with the next new one. Each member
// numbers its events itself. So an unknown id may come from another member, which has sent the kept events already.
func (s *service) lost(id uint64) bool {
	if !s.l.Model().Events(id, 0).Missed {
		return false
	}
	quorum := s.l.Members()
	return quorum != nil && len(quorum.Members) > 1
}

// number reads an id that its pattern let pass.
func number(digits string) uint64 {
	n, _ := strconv.ParseUint(digits, 10, 64)
	return n
}

// open answers with a stream, if there may be one more.
func (s *service) open(in *params.EventsInput) (*huma.StreamResponse, error) {
	select {
	case s.streams <- struct{}{}:
	default:
		return nil, later("there are " + strconv.Itoa(cap(s.streams)) + " streams of events already")
	}
	return &huma.StreamResponse{Body: func(ctx huma.Context) {
		defer func() { <-s.streams }()
		request, w := humago.Unwrap(ctx)
		from := s.l.Model().LastEvent()
		switch {
		case in.LastEventID != "":
			from = number(in.LastEventID)
		case in.After != "":
			from = number(in.After)
		}
		h := w.Header()
		h.Set("Content-Type", eventStream)
		h.Add("Vary", "Accept")
		h.Set("X-Accel-Buffering", "no") // for nginx in front, which would hold events back
		w.WriteHeader(http.StatusOK)
		if request.Method == http.MethodHead {
			return
		}
		s.stream(request.Context(), w, from, in)
	}}, nil
}
