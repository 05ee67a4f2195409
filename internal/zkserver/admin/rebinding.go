package admin

import (
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
)

// Named lets requests through to next that name this server as one of hosts, as
// localhost or by an IP address; "*" stands for any name. A web page whose own name
// was made to point here (DNS rebinding) can ask only under that name, so that a
// browser on this machine does not read for it what a loopback address shows.
func Named(next http.Handler, hosts []string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !named(r.Host, hosts) {
			text(w, http.StatusForbidden, "refused: this server is not called "+clean(r.Host)+"; use its IP address or localhost, or start it with --admin-hosts\n")
			return
		}
		next.ServeHTTP(w, r)
	})
}

func named(hostPort string, hosts []string) bool {
	host := hostPort
	if h, _, err := net.SplitHostPort(hostPort); err == nil {
		host = h
	}
	host = strings.ToLower(strings.TrimSuffix(strings.Trim(host, "[]"), "."))
	if _, err := netip.ParseAddr(host); err == nil || host == "localhost" || host == "" {
		return true
	}
	return slices.ContainsFunc(hosts, func(h string) bool { return h == "*" || strings.EqualFold(h, host) })
}

// clean is a name as it may be shown again.
func clean(host string) string {
	return strings.Map(func(r rune) rune {
		if r < '!' || r > '~' {
			return '?'
		}
		return r
	}, host[:min(len(host), 100)])
}
