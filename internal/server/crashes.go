package server

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/hbase/shimsource"
	"github.com/hquorum/hquorum/internal/instance"
	"github.com/hquorum/hquorum/shim/znode"
)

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

// takeCrashOrders registers the handlers for the orders that concern crashed servers.
func takeCrashOrders(s *instance.Instance, o config.Options) {
	takeOrder(s, detectionPath, func(context.Context, url.Values) (Detection, error) {
		d := Detection{Paused: shimsource.Mistakes(s.Mistakes())}
		switch {
		case !o.CrashDetection:
			d.Off = "--crash-detection=false"
		case o.KeepDepartures == 0:
			d.Off = "--keep-departures=0"
		}
		return d, nil
	})
	takeOrder(s, resumePath, func(ctx context.Context, asked url.Values) ([]hbasemodel.Mistake, error) {
		settled, err := s.ResumeCrashDetection(ctx, znode.Path(asked.Get("cluster")), asked.Get("by"))
		return shimsource.Mistakes(settled), err
	})
	takeOrder(s, expirePath, func(ctx context.Context, asked url.Values) (list []Expired, err error) {
		if o.KeepDepartures == 0 {
			return nil, errors.New("with --keep-departures=0 hquorum does not know which sessions belong to servers")
		}
		all, err := s.Expire(ctx, asked.Get("host"), asked.Get("by"))
		for _, e := range all {
			list = append(list, Expired{hbasemodel.SessionID(e.Session), e.Znodes, e.Heard})
		}
		return list, err
	})
}

// takeOrder registers the handler for an order with query parameters. The order fails unless s is serving clients.
func takeOrder[T any](s *instance.Instance, path string, do func(context.Context, url.Values) (T, error)) {
	s.Backend.Handle(http.MethodPost+" "+path, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		orderHandler(func(ctx context.Context) (said T, err error) {
			if err := s.Health(); err != nil {
				return said, err
			}
			return do(ctx, r.URL.Query())
		}).ServeHTTP(w, r)
	}))
}
