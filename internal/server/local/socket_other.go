//go:build !linux

package local

import (
	"errors"
	"net"
	"os"
)

func listen(string) (net.Listener, error) { return nil, errors.ErrUnsupported }

func sockets() []string { return nil }

func listeners(uint16) []int { return nil }

func trusted(uid int) bool { return uid == 0 || uid == os.Geteuid() }

func peer(net.Conn) (int, error) { return 0, errors.ErrUnsupported }
