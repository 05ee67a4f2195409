//go:build !linux

package nearby

import (
	"errors"
	"net"
)

func listen(string) (net.Listener, error) { return nil, errors.ErrUnsupported }

func sockets() []string { return nil }

func listeners(uint16) []int { return nil }

func trusted(int) bool { return false }

func peer(net.Conn) (int, error) { return 0, errors.ErrUnsupported }
