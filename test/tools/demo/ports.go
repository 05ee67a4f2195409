package main

import (
	"errors"
	"net"
	"strconv"
	"syscall"

	"github.com/hquorum/hquorum/test/harness/peer"
)

// The usual ports. Further servers of a kind take the following ones.
const (
	clientPort       = 2181
	adminPort        = 8080
	masterPort       = 16000
	regionServerPort = 16020
)

// usualQuorum is the address that the examples use by default.
const usualQuorum = "127.0.0.1:2181"

// claimPort is held by the one demo that may use the usual ports. Unlike a locked file, a port has the scope of what it
// guards: all users of one network namespace.
const claimPort = 16099

// portClaim is the right to use the usual ports. That they are free is not enough: Java binds its port long after the
// demo has chosen it, and a killed server comes back to it. A demo without the right uses peer.FreePort, which gives
// each process a range of its own.
type portClaim struct {
	held net.Listener // nil if another demo has the right
}

// claimUsualPorts tries to get the right, by listening at port.
func claimUsualPorts(port int) portClaim {
	held, _ := net.Listen("tcp", loopback(port)) // after any error, the demo does without the usual ports
	return portClaim{held}
}

func (c portClaim) release() {
	if c.held != nil {
		c.held.Close()
	}
}

// taken reports whether a usual port is another demo's, or a program listens there at any address that "localhost" can
// mean. It connects to nothing.
func (c portClaim) taken(port int) bool {
	if c.held == nil {
		return true
	}
	for _, host := range []string{"127.0.0.1", "::1", ""} {
		listener, err := net.Listen("tcp", net.JoinHostPort(host, strconv.Itoa(port)))
		if errors.Is(err, syscall.EADDRINUSE) {
			return true
		}
		if err == nil {
			listener.Close()
		}
	}
	return false
}

// addressIfFree returns a usual port's address on loopback, or "" if the demo cannot have it.
func (c portClaim) addressIfFree(port int) string {
	if c.taken(port) {
		return ""
	}
	return loopback(port)
}

// orFreePorts returns the usual ports, with a free one in place of each that the demo cannot have.
func (c portClaim) orFreePorts(ports ...int) (_ []int, err error) {
	for i := 0; i < len(ports) && err == nil; i++ {
		if c.taken(ports[i]) {
			ports[i], err = peer.FreePort()
		}
	}
	return ports, err
}

func loopback(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }
