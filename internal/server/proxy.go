package server

import (
	"cmp"
	"net"
	"os"
	"strings"

	"github.com/hquorum/hquorum/internal/config"
)

// bypassProxy keeps the traffic between members away from the proxy in http_proxy. etcd has no option for that, and
// Go reads the variables only once, at the first request. A server that needs the proxy for traces
// exempts only its configured peers.
func bypassProxy(o config.Options) error {
	if !o.Embedded() || o.Alone() {
		return nil
	}
	exempt := []string{"*"}
	if exportsTraces(o) {
		exempt = []string{cmp.Or(os.Getenv("NO_PROXY"), os.Getenv("no_proxy"))}
		for _, address := range o.Peers() {
			host, _, _ := net.SplitHostPort(address)
			exempt = append(exempt, host)
		}
	}
	return os.Setenv("NO_PROXY", strings.Join(exempt, ","))
}
