package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/base/version"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/hbase/shimsource"
	"github.com/hquorum/hquorum/internal/instance"
	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file holds both sides of the orders, which are requests that a command sends to a running server through the
// socket in its data directory. The exported functions send them, and handleOrders registers the handlers.

// The paths of the orders that a server accepts on the socket in its data directory.
const (
	leavePath    = "/leave"
	routePath    = leavePath + "/route"
	stayPath     = "/stay"
	forGoodPath  = stayPath + "/for-good" // also gives up the way back
	snapshotPath = "/snapshot"
	verifyPath   = "/verify"
)

// alreadyLeft is the answer of a server that has already left.
const alreadyLeft = "it has left before"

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
	result, err := order[string](ctx, backend.Manage(dir), leavePath+"?"+query.Encode())
	return result == alreadyLeft, err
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

// handleOrders registers the handlers for all orders on the socket of s.
func handleOrders(s *instance.Instance, back *wayBack, o config.Options, log zerolog.Logger) {
	s.Backend.Handle(http.MethodPost+" "+routePath, orderHandler(back.route))
	s.Backend.Handle(http.MethodPost+" "+leavePath, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		to := persistence.Member{Dir: r.FormValue("dir"), Logs: r.FormValue("logs")}
		orderHandler(func(ctx context.Context) (string, error) { return back.leave(ctx, to) }).ServeHTTP(w, r)
	}))
	for _, path := range []string{stayPath, forGoodPath} {
		stay := func(ctx context.Context) (string, error) { return back.stay(ctx, path == forGoodPath) }
		s.Backend.Handle(http.MethodPost+" "+path, orderHandler(stay))
	}
	s.Backend.Handle(verifyPath, withSecondTree(verifyHandler(s, o)))
	handleCrashOrders(s, o)
	s.Backend.Handle(snapshotPath, withSecondTree(snapshotHandler(s, o, log.With().Str("part", "snapshot").Logger())))
}

// orderResponse is a server's answer to an order.
type orderResponse[T any] struct {
	Result T      `json:"said,omitempty"`
	Error  string `json:"error,omitempty"`
}

// order sends an order to a server, and returns the answer.
func order[T any](ctx context.Context, server *backend.Manager, path string) (result T, err error) {
	answer, err := server.Order(ctx, path)
	if err != nil {
		return result, err
	}
	defer answer.Close()
	var response orderResponse[T]
	if err := json.NewDecoder(answer).Decode(&response); err != nil {
		return result, fmt.Errorf("the server has stopped; its log says why: %w", err)
	}
	if response.Error != "" {
		return result, errors.New(response.Error)
	}
	return response.Result, nil
}

// orderHandler returns a handler that runs do, and answers with its result.
func orderHandler[T any](do func(context.Context) (T, error)) http.Handler {
	const orderTimeout = 10 * time.Second
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), orderTimeout)
		defer cancel()
		var response orderResponse[T]
		var err error
		if response.Result, err = do(ctx); err != nil {
			response = orderResponse[T]{Error: err.Error()}
		}
		_ = json.NewEncoder(w).Encode(response) // the caller may have gone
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

// The paths of the orders that concern crashed servers.
const (
	detectionPath = "/crash-detection"
	resumePath    = detectionPath + "/resume"
	expirePath    = "/expire"
)

// Detection is the state of crash detection.
type Detection struct {
	// Off is the option that disables crash detection on this server, if any.
	Off string `json:"off,omitempty"`
	// Paused lists the wrong verdicts that have paused crash detection for their clusters.
	Paused []hbasemodel.Mistake `json:"paused"`
}

// CrashDetection asks a server for the state of crash detection.
func CrashDetection(ctx context.Context, server *backend.Manager) (Detection, error) {
	return order[Detection](ctx, server, detectionPath)
}

// ResumeCrashDetection resumes crash detection for a cluster, or for all clusters if cluster is empty. by identifies
// the requester. It returns the wrong verdicts that had paused the detection.
func ResumeCrashDetection(ctx context.Context, m *backend.Manager, cluster, by string) ([]hbasemodel.Mistake, error) {
	query := url.Values{"cluster": {cluster}, "by": {by}}
	return order[[]hbasemodel.Mistake](ctx, m, resumePath+"?"+query.Encode())
}

// Expired is a server whose session an operator has ended.
type Expired struct {
	Session hbasemodel.SessionID `json:"session"`
	Znodes  []znode.Path         `json:"znodes"`
	// Heard is the time of the session's last heartbeat.
	Heard time.Time `json:"heard"`
}

// Expire ends the sessions of the servers on a machine that is down. by identifies the requester.
func Expire(ctx context.Context, server *backend.Manager, host, by string) ([]Expired, error) {
	return order[[]Expired](ctx, server, expirePath+"?"+url.Values{"host": {host}, "by": {by}}.Encode())
}

// handleCrashOrders registers the handlers for the orders that concern crashed servers.
func handleCrashOrders(s *instance.Instance, o config.Options) {
	handleOrder(s, detectionPath, func(context.Context, url.Values) (Detection, error) {
		d := Detection{Paused: shimsource.Mistakes(s.Mistakes())}
		switch {
		case !o.CrashDetection:
			d.Off = "--crash-detection=false"
		case o.KeepDepartures == 0:
			d.Off = "--keep-departures=0"
		}
		return d, nil
	})
	handleOrder(s, resumePath, func(ctx context.Context, query url.Values) ([]hbasemodel.Mistake, error) {
		settled, err := s.ResumeCrashDetection(ctx, znode.Path(query.Get("cluster")), query.Get("by"))
		return shimsource.Mistakes(settled), err
	})
	handleOrder(s, expirePath, func(ctx context.Context, query url.Values) (list []Expired, err error) {
		if o.KeepDepartures == 0 {
			return nil, errors.New("with --keep-departures=0 hquorum does not know which sessions belong to servers")
		}
		all, err := s.Expire(ctx, query.Get("host"), query.Get("by"))
		for _, e := range all {
			list = append(list, Expired{hbasemodel.SessionID(e.Session), e.Znodes, e.Heard})
		}
		return list, err
	})
}

// handleOrder registers the handler for an order with query parameters. The order fails unless s is serving clients.
func handleOrder[T any](s *instance.Instance, path string, do func(context.Context, url.Values) (T, error)) {
	s.Backend.Handle(http.MethodPost+" "+path, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		orderHandler(func(ctx context.Context) (result T, err error) {
			if err := s.Health(); err != nil {
				return result, err
			}
			return do(ctx, r.URL.Query())
		}).ServeHTTP(w, r)
	}))
}

// StandIn opens the data of a stopped single server, such as one that Survive has produced, and handles orders in its
// place until end is called. It serves no clients. For a member of a larger quorum, the error matches
// backend.ErrCluster.
func StandIn(ctx context.Context, o config.Options) (end func() error, err error) {
	file, err := readZxidFile(o)
	if err != nil {
		return nil, err
	}
	log := zerolog.Nop()
	s, err := instance.Open(ctx, instance.Options{
		Backend: o.Backend(log), Prefix: o.External.Prefix, ID: strconv.Itoa(os.Getpid()),
		Configure: func(*instance.Instance) (zkserver.Config, error) {
			return zkserver.Config{Log: log, ZxidFloor: file.zxid, RequireData: true, AwaitListener: true}, nil
		},
	})
	if err != nil {
		return nil, err
	}
	alone := &progress{
		server:       s.Server,
		members:      func() *membership.Membership { return &membership.Membership{} },
		waitsForPort: func() bool { return false },
	}
	handleOrders(s, &wayBack{
		progress: alone, keys: s.Store,
		recordPause: func(string, time.Time, time.Time) {},
		askPeers:    func(context.Context, string, func(io.Reader) error) error { return nil },
	}, o, log)
	return func() error {
		leftFileOf(o).set(s.Left())
		return s.Close()
	}, nil
}
