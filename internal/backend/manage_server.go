package backend

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/member"
)

// manageTimeout bounds a request.
const manageTimeout = 20 * time.Second

// manageRoutes returns the handler for these routes:
//
//	GET    /members          Cluster
//	DELETE /members/<member> MemberInfo
//
// An error response is {"error", "kind"}.
func manageRoutes(s *member.Server) *http.ServeMux {
	mux := http.NewServeMux()
	route := func(pattern string, do func(context.Context, *http.Request) (any, error)) {
		mux.HandleFunc(pattern, handleManage(do))
	}
	route("GET /members", func(ctx context.Context, _ *http.Request) (any, error) {
		s.Poller.Greet(ctx)
		return describe(s), nil
	})
	route("DELETE /members/{member}", func(ctx context.Context, r *http.Request) (any, error) {
		m, err := s.Changes.Find(r.PathValue("member"))
		if err != nil {
			return nil, err
		}
		s.Poller.Greet(ctx)
		return infoOf(s, m), s.Changes.Remove(ctx, m, s.Members())
	})
	return mux
}

// describe returns the cluster as of the last poll.
func describe(s *member.Server) Cluster {
	c := Cluster{ID: s.Etcd.Quorum(), Revision: s.Etcd.Revision(), Term: s.Etcd.Term(), Applied: s.Etcd.Applied()}
	c.Database.Size, c.Database.InUse, c.Database.Quota = s.Etcd.Database()
	if err := s.Trouble(); err != nil {
		c.Trouble = err.Error()
	}
	for _, m := range s.Members() {
		info := infoOf(s, m.Member)
		if info.Answers, info.Problem = m.Greeting != nil, m.Problem; info.Answers {
			info.Version = m.Greeting.Etcd
		}
		c.Members = append(c.Members, info)
	}
	slices.SortFunc(c.Members, func(a, b MemberInfo) int {
		return cmp.Or(strings.Compare(a.Name, b.Name), strings.Compare(a.ID, b.ID))
	})
	return c
}

func infoOf(s *member.Server, m bootstrap.Member) MemberInfo {
	return MemberInfo{
		ID: m.ID, Name: m.Name, PeerURLs: m.URLs, Learner: m.Learner,
		Leader: m.ID == s.Etcd.Leader(), Self: m.ID == s.Etcd.ID(),
	}
}

type errorResponse struct {
	Error string `json:"error"`
	Kind  string `json:"kind"`
}

// kinds lists the errors that errors.Is still finds on the other side of the socket.
var kinds = []error{ErrMember, ErrQuorum}

func handleManage(do func(context.Context, *http.Request) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), manageTimeout)
		defer cancel()
		w.Header().Set("Content-Type", "application/json")
		result, err := do(ctx, r)
		if err != nil {
			said := errorResponse{Error: err.Error()}
			for _, kind := range kinds {
				if errors.Is(err, kind) {
					said.Kind = kind.Error()
				}
			}
			w.WriteHeader(http.StatusConflict)
			result = said
		}
		_ = json.NewEncoder(w).Encode(result) // the caller may have gone
	}
}
