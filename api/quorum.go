package api

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/web/params"
)

// This file registers the routes about the quorum as a whole: its state, members, sessions, watches and znodes.

// state registers the quorum's routes that are answered from memory.
func (s *service) state(api huma.API) {
	get(api, "/v1/state", tagQuorum, "The state of the connection to the quorum",
		func(context.Context, *struct{}) (*State, error) {
			return s.currentState(), nil
		})
	get(api, "/v1/rules", tagQuorum, "The doctor's rules", func(context.Context, *struct{}) (*Rules, error) {
		return &Rules{Rows: doctor.AllRules()}, nil
	})
	get(api, "/v1/members", tagQuorum, "The quorum's own servers, and their problems",
		func(context.Context, *struct{}) (*apitypes.Members, error) {
			members := s.l.Members()
			if members == nil {
				return nil, huma.Error404NotFound("only a running hquorum knows its members, and only in the present")
			}
			return members, nil
		})
}

func (s *service) currentState() *State {
	last := s.l.Model().LastEvent() // read first, so that the views are at least as new
	state := &State{State: s.l.State(), LastEvent: last}
	if o, seen := s.l.Model().Observed(); seen {
		state.Observed = &o
	}
	return state
}

// sessionsInput holds the parameters of /v1/sessions.
type sessionsInput struct {
	Role hbasemodel.Role `query:"role" enum:"master,backup-master,region-server,tool,client" doc:"only this role"`
}

// quorumAPI is the huma.API for routes that have to query the quorum.
type quorumAPI struct {
	huma.API
	// past means that a response may have to be read from files. That has no timeout, other than that of the client.
	past bool
}

// askQuorum is like get, for a route that has to query the quorum. For a live quorum, the query may take
// requestTimeout.
func askQuorum[I, A any](api quorumAPI, path, tag, summary string, answer func(context.Context, *I) (*A, error)) {
	get(api, path, tag, summary, func(ctx context.Context, in *I) (*A, error) {
		if !api.past {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, requestTimeout)
			defer cancel()
		}
		a, err := answer(ctx, in)
		return a, asked(err)
	})
}

// quorumRoutes registers the routes that have to ask the quorum.
func (s *service) quorumRoutes(api quorumAPI) {
	askQuorum(api, "/v1/about", tagQuorum, "The quorum: its kind, version, servers and limits",
		func(ctx context.Context, _ *struct{}) (*About, error) {
			about, err := s.l.About(ctx)
			return &About{s.l.State(), about}, err
		})
	askQuorum(api, "/v1/sessions", tagQuorum, "The sessions of the quorum's clients, with their roles in HBase",
		func(ctx context.Context, in *sessionsInput) (*Sessions, error) {
			sessions, err := s.l.Sessions(ctx)
			if err != nil {
				return nil, err
			}
			answer := *sessions // a copy, because the rows may be shared
			if in.Role != "" {
				answer.Rows = []*hbasemodel.Session{}
				for _, row := range sessions.Rows {
					if row.Role == in.Role {
						answer.Rows = append(answer.Rows, row)
					}
				}
			}
			return &Sessions{s.l.State(), &answer}, nil
		})
	askQuorum(api, "/v1/watches", tagQuorum, "The watches, by znode and by session",
		func(ctx context.Context, _ *struct{}) (*Watches, error) {
			watches, err := s.l.Watches(ctx)
			return &Watches{s.l.State(), watches}, err
		})
	get(api, "/v1/watchers", tagQuorum, "Which session watches which path", s.watchers)
	askQuorum(api, "/v1/traffic", tagQuorum, "Unusual behaviour of clients",
		func(ctx context.Context, _ *struct{}) (*Traffic, error) {
			traffic, err := s.l.Traffic(ctx)
			return &Traffic{s.l.State(), traffic}, err
		})
	askQuorum(api, "/v1/others", tagQuorum, "The other applications that keep data in the quorum",
		func(ctx context.Context, _ *struct{}) (*Others, error) {
			others, err := s.l.Others(ctx)
			return &Others{s.l.State(), others}, err
		})
	askQuorum(api, "/v1/znode", tagZnodes, "A znode, decoded; secrets are not shown",
		func(ctx context.Context, in *znodeInput) (*monitor.Znode, error) {
			return s.l.Znode(ctx, in.Path)
		})
	get(api, "/v1/history", tagZnodes, "What was changed at a znode, or below it",
		func(ctx context.Context, in *historyInput) (*History, error) {
			if in.Since.IsZero() {
				in.Since = s.l.Now().AddDate(0, 0, -1)
			}
			if err := s.checkNotLater("since", in.Since.Add(-maxClockSkew)); err != nil {
				return nil, err
			}
			filter := sourceapi.ChangeFilter{Path: in.Path, Below: in.Below, Since: in.Since}
			h, err := s.l.History(ctx, filter, in.Limit)
			return &History{s.l.State(), h}, asked(err)
		})
	get(api, "/v1/diff", tagQuorum, "What has changed since a given time",
		func(ctx context.Context, in *differenceInput) (*Difference, error) {
			if err := s.checkNotLater("from", in.From); err != nil {
				return nil, err
			}
			d, err := s.l.Difference(ctx, in.From)
			if err == nil && in.Cluster != "" {
				d.Rows = slices.DeleteFunc(d.Rows, func(h apitypes.DescribedEvent) bool {
					return h.Cluster != in.Cluster
				})
			}
			return &Difference{s.l.State(), d}, asked(err)
		})
	askQuorum(api, "/v1/tree", tagZnodes, "A znode and what is below it",
		func(ctx context.Context, in *treeInput) (*Tree, error) {
			t := &Tree{State: s.l.State(), Rows: []Branch{}}
			return t, walk(ctx, monitor.Znodes(s.l), t, in, in.Path, 0)
		})
}

// maxClockSkew is how far a client's clock may be ahead of the server's.
const maxClockSkew = 10 * time.Second

// checkNotLater returns an error for the parameter name if at is later than the moment that is shown.
func (s *service) checkNotLater(name string, at time.Time) error {
	now := s.l.Now()
	if !at.After(now) {
		return nil
	}
	return huma.Error422UnprocessableEntity(name + " is later than the moment that is shown, " + now.UTC().Format(time.RFC3339))
}

// historyInput holds the parameters of /v1/history.
type historyInput struct {
	Path  string    `query:"path" default:"/" maxLength:"8192" doc:"the znode, from the root"`
	Below bool      `query:"below" doc:"include the znodes below it"`
	Since time.Time `query:"since" doc:"the start; default: 24 hours before"`
	Limit int       `query:"limit" default:"1000" minimum:"1" maximum:"100000" doc:"the maximum number of changes; the latest are returned"`
}

// differenceInput holds the parameters of /v1/diff.
type differenceInput struct {
	From    time.Time `query:"from" required:"true" doc:"the moment to compare with"`
	Cluster string    `query:"cluster" maxLength:"8192" doc:"only what is below this parent" example:"/hbase"`
}

// znodeInput names a znode.
type znodeInput struct {
	Path string `query:"path" required:"true" maxLength:"8192" doc:"the znode, from the root" example:"/hbase/master"`
}

// treeInput holds the parameters of /v1/tree.
type treeInput struct {
	Path  string `query:"path" default:"/" maxLength:"8192" doc:"the znode at which to begin"`
	Depth int    `query:"depth" default:"1" minimum:"0" maximum:"64" doc:"how many levels to show below it"`
	Limit int    `query:"limit" default:"1000" minimum:"1" maximum:"10000" doc:"the maximum number of znodes"`
}

// walk adds the znode at a path and its descendants. It skips a descendant that has just been deleted, and lists only
// the path of one that may not be read.
func walk(ctx context.Context, read monitor.ZnodeFunc, t *Tree, in *treeInput, at string, depth int) error {
	if len(t.Rows) == in.Limit {
		t.Cut = true
		return nil
	}
	z, err := read(ctx, at)
	if depth > 0 && errors.Is(err, hbasemodel.ErrNoZnode) {
		return nil
	}
	if depth > 0 && errors.Is(err, hbasemodel.ErrHidden) {
		t.Rows = append(t.Rows, Branch{Path: at, Depth: depth, Problem: "its ACL denies access"})
		return nil
	}
	if err != nil {
		return err
	}
	t.Rows = append(t.Rows, branch(z, depth))
	if depth == in.Depth {
		return nil
	}
	for _, name := range z.Children {
		if err := walk(ctx, read, t, in, path.Join(at, name), depth+1); err != nil || t.Cut {
			return err
		}
	}
	return nil
}

func branch(z *monitor.Znode, depth int) Branch {
	b := Branch{
		Path: z.Path, Depth: depth, Children: len(z.Children), Bytes: z.Stat.DataLength, Session: z.Stat.EphemeralOwner,
	}
	if d := z.Decoded; d != nil {
		b.Kind, b.Summary, b.Problem = string(d.Kind), d.Summary, d.Problem
	}
	return b
}

// watchersInput holds the parameters of /v1/watchers.
type watchersInput struct {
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

func (s *service) watchers(ctx context.Context, in *watchersInput) (*watchers, error) {
	q := sourceapi.WatchQuery{WatchFilter: hbasemodel.WatchFilter{Path: in.Path}, Limit: in.Limit}
	if in.Session != "" {
		q.Sessions = make([]hbasemodel.SessionID, 1)
		if q.Sessions[0].UnmarshalText([]byte(in.Session)) != nil {
			return nil, huma.Error422UnprocessableEntity("session must be an ID such as 0x100000a5")
		}
	}
	if in.After != "" { // it has a session, followed by a path
		id, path, _ := strings.Cut(in.After, "/")
		if q.After.Path = "/" + path; q.After.Session.UnmarshalText([]byte(id)) != nil {
			return nil, huma.Error422UnprocessableEntity("after must be next of the previous page")
		}
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	w, err := s.l.Watchers(ctx, q)
	if err != nil {
		return nil, asked(err)
	}
	return &watchers{s.l.State(), w}, nil
}
