// Package porttest finds loopback ports for servers that must know their address before they start. Test processes
// that run at the same time get different ports. All functions may be called concurrently.
package porttest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/cachetest"
)

// The ports that Free chooses from: below those that systems give away by themselves, to whoever connects
// somewhere or listens at port 0 (32768 and up on Linux, 49152 elsewhere), so that nobody takes one before the server
// that is to have it has started.
const (
	firstPort = 20000
	ports     = 12000
	// share is how many of them a process has for itself, as others run tests at the same time.
	share = 200
)

// own are the ports of this process.
var own = sync.OnceValues(func() (*portShare, error) {
	root, err := cachetest.Dir()
	if err != nil {
		return nil, err
	}
	for _, n := range rand.Perm(ports / share) { // those that a killed process had may be taken for a while
		release, err := cachetest.TryLock(filepath.Join(root, "ports", strconv.Itoa(n)))
		if err != nil {
			return nil, err
		}
		if release != nil {
			return &portShare{first: firstPort + n*share, release: release}, nil
		}
	}
	return nil, errors.New("other tests have all ports: are processes left over?")
})

type portShare struct {
	first   int
	next    atomic.Uint32
	release func() // of the lock, which the process has to its end
}

// Free returns a TCP port of 127.0.0.1 that nobody listened on a moment ago, and that it has not returned lately.
func Free() (int, error) {
	mine, err := own()
	if err != nil {
		return 0, err
	}
	for range share {
		port := mine.first + int(mine.next.Add(1)%share)
		var listener net.Listener
		if listener, err = net.Listen("tcp", address(port)); err == nil {
			return port, listener.Close()
		}
	}
	return 0, fmt.Errorf("no port of 127.0.0.1 from %d on is free: %w", mine.first, err)
}

// Address returns host:port of a Free port.
func Address(t testing.TB) string {
	t.Helper()
	port, err := Free()
	if err != nil {
		t.Fatal(err)
	}
	return address(port)
}

func address(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }
