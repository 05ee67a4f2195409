package observers

import (
	"context"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/test/harness/peer"
)

var open = zk.WorldACL(zk.PermAll)

// newServer returns the name of a server whose port accepts connections and never answers.
func newServer(t testing.TB) payload.ServerName {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	port := uint16(l.Addr().(*net.TCPAddr).Port)
	return payload.ServerName{Host: "127.0.0.1", Port: port, StartCode: time.Now().UnixMilli()}
}

// cluster returns the paths of a cluster with these region servers.
func cluster(parent string, servers ...payload.ServerName) []string {
	paths := []string{parent}
	for _, name := range []string{"hbaseid", "running", "backup-masters", "splitWAL", "table", "table/t", "rs"} {
		paths = append(paths, parent+"/"+name)
	}
	for _, s := range servers {
		paths = append(paths, parent+"/rs/"+s.String())
	}
	return paths
}

// create creates znodes. Those of region servers are ephemeral.
func create(t testing.TB, c *zk.Conn, paths []string) {
	t.Helper()
	for part := range slices.Chunk(paths, 1000) {
		var ops []any
		for _, path := range part {
			op := &zk.CreateRequest{Path: path, Acl: open}
			if names := strings.Split(path, "/"); len(names) == 4 && names[2] == "rs" {
				op.Flags = zk.FlagEphemeral
			}
			ops = append(ops, op)
		}
		if _, err := c.Multi(ops...); err != nil {
			t.Fatal(err)
		}
	}
}

// keepWriting writes the paths in turn, at most 50 times a second, until stop is called. It fails t if a write fails or
// the client has to reconnect. stop returns the sorted durations of the writes.
func keepWriting(t testing.TB, m *peer.Hquorum, paths ...string) (stop func() []time.Duration) {
	var dials atomic.Int32
	c := peer.ClientThrough(t, func(network, address string, limit time.Duration) (net.Conn, error) {
		dials.Add(1)
		return net.DialTimeout(network, address, limit)
	}, m.Addr(), 30*time.Second)
	ctx, cancel := context.WithCancel(t.Context())
	var writing sync.WaitGroup
	var took []time.Duration
	writing.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
			began := time.Now()
			_, err := c.Set(paths[len(took)%len(paths)], nil, -1)
			took = append(took, time.Since(began))
			if err != nil || dials.Load() != 1 {
				t.Errorf("a write got %v on connection %d; want no error on the first one", err, dials.Load())
				return
			}
		}
	})
	t.Cleanup(writing.Wait)
	return func() []time.Duration {
		cancel()
		writing.Wait()
		return slices.Sorted(slices.Values(took))
	}
}

// get returns the status and as much of the body of a response as has arrived within limit.
func get(m *peer.Hquorum, path string, limit time.Duration) (status int, body string) {
	response, err := (&http.Client{Timeout: limit}).Get("http://" + m.AdminAddr() + path)
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	return response.StatusCode, string(text)
}

// numberAfter returns the number that follows a name at the start of a line, or -1.
func numberAfter(text, name string) float64 {
	_, rest, found := strings.Cut(text, "\n"+name)
	if !found {
		return -1
	}
	n, _ := strconv.ParseFloat(strings.Fields(rest)[0], 64)
	return n
}

func metric(m *peer.Hquorum, name string) float64 {
	_, all := get(m, "/metrics", time.Minute)
	return numberAfter(all, name+" ")
}
