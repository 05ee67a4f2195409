package web

import (
	"context"
	"net/http"
	"sync"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/shim/znode"
)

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

// publish lets the clients of Checks.Server learn what a visitor sees of departures, once the lookout knows that.
func publish(ctx context.Context, o Options) {
	for changes := o.Lookout.Changes(); o.Lookout.State().Phase != monitor.Watching; {
		if changes.Next(ctx) != nil {
			return
		}
	}
	o.Checks.Server.SetPublicity(publicity{o.Lookout.Public().Model()})
}

// publicity is a zkserver.Publicity. Its Model is that of a visitor.
type publicity struct{ *hbasemodel.Model }

// Shows implements zkserver.Publicity.
func (p publicity) Shows(cluster znode.Path) (servers, abortReasons bool) {
	_, err := p.Masters(string(cluster))
	return err == nil, err == nil && !p.Secrecy(string(cluster)).Answers
}
