package web

import (
	"context"
	"net/http"
	"sync"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file separates trusted requests, which see everything, from those of visitors, who see only what ACLs do not
// protect.

type trustedKey struct{}

// Trusted returns a handler whose requests see everything. All other requests are those of visitors.
func Trusted(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), trustedKey{}, true)))
	})
}

// ByAudience returns a handler that answers each request from the view of l that it may see. It calls serve once for
// each view, when that is first needed.
func ByAudience(l *monitor.Monitor, serve func(view *monitor.Monitor, trusted bool) http.Handler) http.Handler {
	visitors := l.Public() // at once, so that it follows the ACLs from the start
	public := sync.OnceValue(func() http.Handler { return serve(visitors, false) })
	whole := sync.OnceValue(func() http.Handler { return serve(l.Unrestricted(), true) })
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Context().Value(trustedKey{}) != nil {
			whole().ServeHTTP(w, r)
			return
		}
		public().ServeHTTP(w, r)
	})
}

// setPublicity waits until the monitor has loaded the tree. It then lets the clients of Checks.Server see as much of
// the departures as a visitor may.
func setPublicity(ctx context.Context, o Options) {
	for changes := o.Monitor.Changes(); o.Monitor.State().Phase != monitor.Watching; {
		if changes.Next(ctx) != nil {
			return
		}
	}
	o.Checks.Server.SetPublicity(publicity{o.Monitor.Public().Model()})
}

// publicity implements zkserver.Publicity with a visitor's view of the model.
type publicity struct{ *hbasemodel.Model }

// Shows implements zkserver.Publicity.
func (p publicity) Shows(cluster znode.Path) (servers, abortReasons bool) {
	_, err := p.Masters(string(cluster))
	return err == nil, err == nil && !p.Secrecy(string(cluster)).Answers
}
