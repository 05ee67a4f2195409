package peerstatus

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/hquorum/hquorum/hbasemodel"
)

// Only the first round of requests opens connections.
func TestRoundsReuseConnections(t *testing.T) {
	paths := []string{reportPath, treePath, trafficPath, sessionsPath}
	arrived, release := make(chan struct{}), make(chan struct{})
	member := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		arrived <- struct{}{}
		<-release
	}))
	defer member.Close()
	var dials atomic.Int64
	c := Collector{client: newClient(func(ctx context.Context, network, address string) (net.Conn, error) {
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

func TestAddCountsMergesWithoutChangingItsInputs(t *testing.T) {
	counts := func(text string) (all []hbasemodel.PathCount) { // "a1 b2"
		for _, word := range strings.Fields(text) {
			all = append(all, hbasemodel.PathCount{Path: word[:1], Count: int(word[1] - '0')})
		}
		return all
	}
	for _, c := range [][3]string{
		{"", "", ""}, {"a1", "", "a1"}, {"", "a1", "a1"},
		{"a1 c2 e1", "b1 c3 d1", "a1 b1 c5 d1 e1"}, {"b1", "a2 b2", "a2 b3"},
	} {
		a, b := counts(c[0]), counts(c[1])
		got := addCounts(a, b)
		if !slices.Equal(got, counts(c[2])) || !slices.Equal(a, counts(c[0])) || !slices.Equal(b, counts(c[1])) {
			t.Errorf("addCounts(%q, %q) = %v, and left %v and %v; want %q, and both unchanged",
				c[0], c[1], got, a, b, c[2])
		}
	}
}
