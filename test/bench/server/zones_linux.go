package server

import (
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// build returns a place for each server of a quorum. The caller must call remove, also after an error.
func (z Zones) build() (places []peer.Place, remove func() error, err error) {
	var parts []func() error
	remove = func() (err error) {
		for _, end := range slices.Backward(parts) {
			err = errors.Join(err, end())
		}
		return err
	}
	network, err := lab.New()
	if err != nil {
		return nil, remove, err
	}
	parts = append(parts, network.Close)
	var onDisk []string
	if z.Fsync > 0 {
		socket := fmt.Sprintf("%s/hquorum-disk-%s", os.TempDir(), network.IP)
		disk, err := lab.NewDisk(socket, false)
		if err != nil {
			return nil, remove, err
		}
		disk.Slow(z.Fsync, z.Fsync)
		parts, onDisk = append(parts, func() error { return os.Remove(socket) }, disk.Close), disk.Enter
	}
	for range quorumSize {
		m, err := network.Add()
		if err != nil {
			return nil, remove, err
		}
		places = append(places, peer.Place{IP: m.IP, Enter: slices.Concat(m.Enter, onDisk)})
	}
	stop, err := network.Delay(z.RoundTrip)
	if err == nil {
		parts = append(parts, stop)
	}
	return places, remove, err
}
