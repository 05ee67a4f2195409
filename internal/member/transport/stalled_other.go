//go:build !linux

package transport

import (
	"errors"
	"net"
)

func backoff(*net.TCPConn) (int, error) { return 0, errors.ErrUnsupported }
