package abort

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/reach"
)

// fetchTimeout bounds a whole request, and connectTimeout the attempt at one address.
const fetchTimeout, connectTimeout = 10 * time.Second, 2 * time.Second

var errElsewhere = errors.New("the master does not connect from the address of its name")

func hasWebUI(m *hbasemodel.Master) bool {
	return m != nil && !m.Go && m.Server.Host != "" && m.InfoPort > 0 && m.InfoPort <= math.MaxUint16
}

// fetch asks a master that has a web UI for the reports of the wanted servers.
func (o *Options) fetch(ctx context.Context, m *hbasemodel.Master, wanted map[string]bool) (reports, error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	// tailkb=0 leaves out the master's log.
	url := "http://" + m.Server.At(m.InfoPort) + "/dump?tailkb=0"
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return reports{}, err
	}
	if request.URL.Hostname() != m.Server.Host { // it would choose another path
		return reports{}, fmt.Errorf("%q is not a host name", m.Server.Host)
	}
	conn, err := o.connect(ctx, m) // here, because the Transport would dial outside the supervisor
	if err != nil {
		return reports{}, err
	}
	defer conn.Close()
	// Unlike a Client, a Transport follows no redirect.
	transport := http.Transport{
		DialContext:            func(context.Context, string, string) (net.Conn, error) { return conn, nil },
		DisableKeepAlives:      true,
		MaxResponseHeaderBytes: 64 << 10,
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return reports{}, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return reports{}, fmt.Errorf("its web UI answers with status %d", response.StatusCode)
	}
	return readDump(response.Body, wanted)
}

// connect connects to the web UI on the master's own machine.
func (o *Options) connect(ctx context.Context, m *hbasemodel.Master) (net.Conn, error) {
	resolved, err := o.Resolve(ctx, "ip", m.Server.Host)
	if err != nil {
		return nil, err
	}
	guess, allowed := reach.Addresses(resolved, o.Origins(ctx)[m.Session], o.Networks)
	if guess.IsValid() {
		allowed = slices.Insert(allowed, 0, guess)
	}
	failure := errElsewhere
	for _, ip := range allowed {
		attempt, cancel := context.WithTimeout(ctx, connectTimeout)
		c, err := o.Dial(attempt, "tcp", netip.AddrPortFrom(ip, uint16(m.InfoPort)).String())
		cancel()
		if err == nil {
			return c, nil
		}
		failure = err
	}
	return nil, failure
}
