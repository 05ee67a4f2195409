package zkserver

import (
	"net/http"

	"github.com/hquorum/hquorum/internal/base/debugpages"
)

// Prometheus's client imports expvar, which puts the command line on the default mux.
var _ = debugpages.Remove(http.DefaultServeMux, "/debug/vars")
