//go:build !linux

package crash

import (
	"errors"
	"net"
	"time"
)

func sinceLastSegment(*net.TCPConn) (quiet time.Duration, known bool) { return 0, false }

func neverTimeOut(*net.TCPConn) error { return errors.ErrUnsupported }
