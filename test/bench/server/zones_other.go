//go:build !linux

package server

import (
	"errors"

	"github.com/hquorum/hquorum/test/harness/peer"
)

func (Zones) build() (places []peer.Place, remove func() error, err error) {
	return nil, func() error { return nil }, errors.New("--rtt and --fsync need Linux")
}
