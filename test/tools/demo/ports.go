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

// taken reports whether a program listens at a port, at any address that "localhost" can mean. It connects to nothing.
func taken(port int) bool {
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

// addressIfFree returns a port's address on loopback, or "" if the port is taken.
func addressIfFree(port int) string {
	if taken(port) {
		return ""
	}
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
}

// orFreePorts returns the ports, with a free one in place of each that is taken.
func orFreePorts(ports ...int) (_ []int, err error) {
	for i := 0; i < len(ports) && err == nil; i++ {
		if taken(ports[i]) {
			ports[i], err = peer.FreePort()
		}
	}
	return ports, err
}
