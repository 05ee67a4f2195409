package api

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor"
)

// Refuse answers with a problem where no operation is in charge.
func Refuse(w http.ResponseWriter, status int, detail string) {
	text, err := json.Marshal(huma.NewError(status, detail))
	if err != nil {
		text = nil // the status says enough
	}
	w.Header().Set("Content-Type", "application/problem+json")
	w.WriteHeader(status)
	w.Write(text)
}

// asked turns an error of what was asked of the quorum into a problem.
func asked(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, monitor.ErrAway): // first, because its cause may match the others
		return later(err.Error())
	case errors.Is(err, hbasemodel.ErrBadPath):
		return huma.Error400BadRequest(err.Error())
	case errors.Is(err, hbasemodel.ErrNoZnode):
		return huma.Error404NotFound(err.Error())
	case errors.Is(err, hbasemodel.ErrHidden):
		return huma.Error403Forbidden(err.Error())
	case errors.Is(err, hbasemodel.ErrNotTold):
		return huma.Error501NotImplemented(err.Error())
	case errors.Is(err, context.DeadlineExceeded):
		return later("the quorum did not answer in " + requestTimeout.String())
	}
	return later("the quorum could not answer: " + err.Error())
}

// later is a problem that may be gone in a moment.
func later(detail string) error {
	return shortly(huma.Error503ServiceUnavailable(detail))
}

// shortly lets the client ask again in a second.
func shortly(problem error) error {
	return huma.ErrorWithHeaders(problem, http.Header{"Retry-After": {"1"}})
}

// unknown says why there is no cluster under parent.
func (s *service) unknown(parent string) error {
	if _, seen := s.l.Model().Observed(); !seen {
		state := s.l.State()
		if state.Problem != "" {
			return later("the quorum has not been read yet: " + state.Problem)
		}
		return later("the quorum has not been read yet; still loading")
	}
	known := []string{}
	for _, c := range s.l.Model().Clusters() {
		known = append(known, c.Parent)
	}
	detail := "no HBase cluster has its znodes under " + parent + "; there is none at all"
	if len(known) > 0 {
		detail = "no HBase cluster has its znodes under " + parent + "; there is " + strings.Join(known, ", ")
	}
	if hidden := s.l.State().Hidden; hidden != "" {
		detail += ", as far as you may see. " + hidden
	}
	return huma.Error404NotFound(detail, &huma.ErrorDetail{Message: "known clusters", Location: "path.cluster", Value: known})
}
