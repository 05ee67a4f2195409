package external

import (
	"context"
	"net"
	"strings"
	"sync"

	"github.com/hquorum/hquorum/internal/base/dialer"
)

// endpointDialer makes the client's connections, and can close those to one endpoint.
type endpointDialer struct {
	open sync.Map // of *dialed
}

// dialed is a connection of the client.
type dialed struct {
	net.Conn
	address string
	dialer  *endpointDialer
}

func (d *endpointDialer) dial(ctx context.Context, address string) (net.Conn, error) {
	network, name := "tcp", address
	if path, ok := strings.CutPrefix(address, "unix:"); ok {
		network, name = "unix", strings.TrimPrefix(path, "//")
	}
	dialer.KeepResolved(address)
	raw, err := (&net.Dialer{}).DialContext(ctx, network, name)
	if err != nil {
		return nil, err
	}
	c := &dialed{Conn: raw, address: address, dialer: d}
	d.open.Store(c, nil)
	return c, nil
}

// Close implements net.Conn.
func (c *dialed) Close() error {
	c.dialer.open.Delete(c)
	return c.Conn.Close()
}

// disconnect closes the connections to an endpoint. Requests that wait there fail, and a watch moves elsewhere.
func (d *endpointDialer) disconnect(endpoint string) {
	d.open.Range(func(key, _ any) bool {
		if c := key.(*dialed); c.address == addressOf(endpoint) {
			c.Close() // unread data is of no use
		}
		return true
	})
}

// addressOf returns the host and port of an endpoint.
func addressOf(endpoint string) string {
	return strings.TrimSuffix(strings.TrimPrefix(strings.TrimPrefix(endpoint, "http://"), "https://"), "/")
}
