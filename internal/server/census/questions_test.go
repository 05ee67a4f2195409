package census

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
)

// Only the first round of questions opens connections.
func TestRoundsReuseConnections(t *testing.T) {
	paths := []string{reportPath, treePath, trafficPath, sessionsPath}
	arrived, release := make(chan struct{}), make(chan struct{})
	member := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		arrived <- struct{}{}
		<-release
	}))
	defer member.Close()
	var dials atomic.Int64
	c := Census{client: newClient(func(ctx context.Context, network, address string) (net.Conn, error) {
		dials.Add(1)
		return new(net.Dialer).DialContext(ctx, network, address)
	})}
	for range 3 {
		var asking sync.WaitGroup
		for _, path := range paths {
			asking.Go(func() {
				err := c.get(t.Context(), member.Listener.Addr().String(), path, func(io.Reader) error { return nil })
				if err != nil {
					t.Errorf("get(%s) = %v; want no error", path, err)
				}
			})
			<-arrived
		}
		for range paths {
			release <- struct{}{}
		}
		asking.Wait()
	}
	if got := int(dials.Load()); got != len(paths) {
		t.Errorf("three rounds opened %d connections; want %d", got, len(paths))
	}
}
