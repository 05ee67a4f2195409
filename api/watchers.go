package api

import (
	"context"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/web/params"
)

// someWatchers holds the parameters of /v1/watchers.
type someWatchers struct {
	Session string `query:"session" doc:"only the watches of this session" example:"0x100000a5"`
	Path    string `query:"path" maxLength:"8192" doc:"only the watches at this path, and the recursive ones above it"`
	After   string `query:"after" doc:"only rows after this one: next of the previous page"`
	params.LimitInput
}

// watchers is the answer to /v1/watchers.
type watchers struct {
	State hbasemodel.State `json:"state"`
	*monitor.Watchers
}

func (s *service) watchers(ctx context.Context, in *someWatchers) (*watchers, error) {
	f := hbasemodel.WatchFilter{Path: in.Path}
	if in.Session != "" {
		f.Sessions = make([]hbasemodel.SessionID, 1)
		if f.Sessions[0].UnmarshalText([]byte(in.Session)) != nil {
			return nil, huma.Error422UnprocessableEntity("session must be an ID such as 0x100000a5")
		}
	}
	var last hbasemodel.Watch // of the previous page; after= has its session, followed by its path
	if in.After != "" {
		id, path, _ := strings.Cut(in.After, "/")
		if last.Path = "/" + path; last.Session.UnmarshalText([]byte(id)) != nil {
			return nil, huma.Error422UnprocessableEntity("after must be next of the previous page")
		}
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	w, err := s.l.Watchers(ctx, f)
	if err != nil {
		return nil, asked(err)
	}
	first, found := slices.BinarySearchFunc(w.Rows, last, sourceapi.CompareWatches)
	if found {
		first++
	}
	if w.Rows = w.Rows[first:]; in.Limit > 0 && len(w.Rows) > in.Limit {
		w.Rows, last = w.Rows[:in.Limit], w.Rows[in.Limit-1]
		w.Next = last.Session.String() + last.Path
	}
	return &watchers{s.l.State(), w}, nil
}
