//go:build !linux

package lab

import (
	"errors"
	"net"
)

func (m *Machine) listenUDP(string) (net.PacketConn, error) { return nil, errors.ErrUnsupported }
