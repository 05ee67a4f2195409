package backend

import (
	"net/http"

	"github.com/hquorum/hquorum/internal/base/debugpages"
)

// etcd's server imports packages that put these pages on the default mux. They are there before this package is
// initialized, and a program may serve that mux without ever calling Open.
var _ = debugpages.Remove(http.DefaultServeMux,
	"/debug/pprof/", "/debug/pprof/cmdline", "/debug/pprof/profile", "/debug/pprof/symbol", "/debug/pprof/trace",
	"/debug/vars", "/debug/requests", "/debug/events")
