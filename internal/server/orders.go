package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/base/version"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/instance"
	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkserver"
)

// The paths of the orders that a server accepts on the socket in its data directory.
const (
	leavePath    = "/leave"
	routePath    = leavePath + "/route"
	stayPath     = "/stay"
	forGoodPath  = stayPath + "/for-good" // also gives up the way back
	snapshotPath = "/snapshot"
	verifyPath   = "/verify"
)

// leftBefore is the answer of a server that has already left.
const leftBefore = "it has left before"

// FindRoute asks the server running in dir about the way back. The route is nil if the server is starting.
func FindRoute(ctx context.Context, dir string) (*Route, error) {
	r, err := order[*Route](ctx, backend.Manage(dir), routePath)
	if errors.Is(err, errors.ErrUnsupported) {
		return nil, nil
	}
	return r, err
}

// Leave orders the server running in dir to hand the tree back to a ZooKeeper. After that, no server of its quorum
// serves clients. to names that ZooKeeper's directories. before is true if the quorum had already left.
func Leave(ctx context.Context, dir string, to persistence.Member) (before bool, err error) {
	query := url.Values{"dir": {to.Dir}, "logs": {to.Logs}}
	said, err := order[string](ctx, backend.Manage(dir), leavePath+"?"+query.Encode())
	return said == leftBefore, err
}

// Stay orders the server running in dir to cancel Leave, and returns a description of what it did.
func Stay(ctx context.Context, dir string) (string, error) {
	return order[string](ctx, backend.Manage(dir), stayPath)
}

// StayForGood is like Stay, but also gives up the way back.
func StayForGood(ctx context.Context, dir string) (string, error) {
	return order[string](ctx, backend.Manage(dir), forGoodPath)
}

// Snapshot streams a snapshot from the server running in dir.
func Snapshot(ctx context.Context, dir string, packing snapshot.Packing) (io.ReadCloser, error) {
	return backend.Manage(dir).Read(ctx, snapshotPath+"?packing="+url.QueryEscape(string(packing)))
}

// takeOrders registers the handlers for all orders on the socket of s.
func takeOrders(s *instance.Instance, back *wayBack, o config.Options, log zerolog.Logger) {
	s.Backend.Handle(http.MethodPost+" "+routePath, orderHandler(back.route))
	s.Backend.Handle(http.MethodPost+" "+leavePath, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		to := persistence.Member{Dir: r.FormValue("dir"), Logs: r.FormValue("logs")}
		orderHandler(func(ctx context.Context) (string, error) { return back.leave(ctx, to) }).ServeHTTP(w, r)
	}))
	for _, path := range []string{stayPath, forGoodPath} {
		stay := func(ctx context.Context) (string, error) { return back.stay(ctx, path == forGoodPath) }
		s.Backend.Handle(http.MethodPost+" "+path, orderHandler(stay))
	}
	s.Backend.Handle(verifyPath, frugally(verifyHandler(s, o)))
	takeCrashOrders(s, o)
	s.Backend.Handle(snapshotPath, frugally(snapshotHandler(s, o, log.With().Str("part", "snapshot").Logger())))
}

// orderLine is a server's answer to an order.
type orderLine[T any] struct {
	Said  T      `json:"said,omitempty"`
	Error string `json:"error,omitempty"`
}

// order sends an order to a server, and returns the answer.
func order[T any](ctx context.Context, server *backend.Manager, path string) (said T, err error) {
	answer, err := server.Order(ctx, path)
	if err != nil {
		return said, err
	}
	defer answer.Close()
	var line orderLine[T]
	if err := json.NewDecoder(answer).Decode(&line); err != nil {
		return said, fmt.Errorf("the server has stopped; its log says why: %w", err)
	}
	if line.Error != "" {
		return said, errors.New(line.Error)
	}
	return line.Said, nil
}

// orderHandler returns a handler that runs do, and answers with its result.
func orderHandler[T any](do func(context.Context) (T, error)) http.Handler {
	const orderTimeout = 10 * time.Second
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), orderTimeout)
		defer cancel()
		var line orderLine[T]
		var err error
		if line.Said, err = do(ctx); err != nil {
			line = orderLine[T]{Error: err.Error()}
		}
		_ = json.NewEncoder(w).Encode(line) // the caller may have gone
	})
}

// snapshotHandler returns a handler that waits until the store has all acknowledged writes, and then sends a
// snapshot.
func snapshotHandler(s *instance.Instance, o config.Options, log zerolog.Logger) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		resume, err := s.AwaitStore(r.Context())
		defer resume()
		if err != nil && !errors.Is(s.Backend.Verify(r.Context()), zkserver.ErrDamaged) { // if damaged, use the replica
			const why = "the last writes have not reached etcd, so no snapshot is made"
			log.Warn().Err(err).Msg(why)
			snapshot.Refuse(w, fmt.Sprintf("%s: %v", why, err))
			return
		}
		save := snapshot.Options{
			Prefix: o.External.Prefix, Version: version.Number,
			Served: s.Replica(), Rescue: s.Lost() != nil, Replaced: s.Replaced(),
		}
		if !o.Embedded() && historyDir(o) != "" {
			save.Advice = "; if etcd is lost for good, rebuild it, " + rescueAdvice(o)
		}
		snapshot.Handler(s.Store, save, log).ServeHTTP(w, r)
	})
}
