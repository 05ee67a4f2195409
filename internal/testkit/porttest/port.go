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

// The range that Free chooses from. It lies below the ephemeral ports (32768 and up on Linux, 49152 elsewhere), so that
// the kernel does not assign a chosen port to another socket before the server starts.
const (
	firstPort = 20000
	ports     = 12000
	// portsPerProcess is the number of ports that each test process reserves for itself.
	portsPerProcess = 200
)

// reservedPorts reserves a range of ports for this process, by locking a file.
var reservedPorts = sync.OnceValues(func() (*portShare, error) {
	root, err := cachetest.Dir()
	if err != nil {
		return nil, err
	}
	// The order is random, because a killed process's ports may stay in use for a while.
	for _, n := range rand.Perm(ports / portsPerProcess) {
		release, err := cachetest.TryLock(filepath.Join(root, "ports", strconv.Itoa(n)))
		if err != nil {
			return nil, err
		}
		if release != nil {
			return &portShare{first: firstPort + n*portsPerProcess, release: release}, nil
		}
	}
	return nil, errors.New("other tests have all ports: are processes left over?")
})

type portShare struct {
	first   int
	next    atomic.Uint32
	release func() // releases the lock; never called, as the process holds it until it exits
}

// Free returns a TCP port of 127.0.0.1 that was free a moment ago, and that it has not returned recently.
func Free() (int, error) {
	mine, err := reservedPorts()
	if err != nil {
		return 0, err
	}
	for range portsPerProcess {
		port := mine.first + int(mine.next.Add(1)%portsPerProcess)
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
