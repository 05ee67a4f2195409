// Package dashboard serves hquorum's web pages about the clusters that a lookout follows:
//
//	l := lookout.New(lookout.Options{Quorum: source})
//	go l.Run(ctx)
//	mux.Handle("/hq/", http.StripPrefix("/hq", dashboard.Handler(l, dashboard.Options{})))
//
// All links are relative, so any prefix works. The pages only read, and load nothing from other sites. They work
// without JavaScript. With it, up to 128 open pages are updated by server-sent events. While the quorum is unreachable,
// they show its last known state, with a notice.
package dashboard

import (
	"net/http"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/web/dashboard"
	"github.com/hquorum/hquorum/lookout"
)

// Options configures a dashboard. All fields are optional.
type Options struct {
	// Log receives the errors of pages.
	Log zerolog.Logger
}

// Handler returns the dashboard of l. It has no login, and hides what ACLs protect. Behind a login of your own, pass
// l.Unrestricted(). From now on, l checks HBase's servers.
func Handler(l *lookout.Lookout, o Options) http.Handler {
	(*monitor.Monitor)(l).WantVerdict()
	return dashboard.Handler((*monitor.Monitor)(l), dashboard.Options{Log: o.Log})
}
