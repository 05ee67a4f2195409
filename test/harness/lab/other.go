//go:build !linux

package lab

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"
)

// Disk is a slow disk, which only Linux has.
type Disk struct {
	Enter   []string
	Stalled atomic.Bool
	Delayed atomic.Int64
}

// NewDisk returns errors.ErrUnsupported.
func NewDisk(string, bool) (*Disk, error) {
	return nil, fmt.Errorf("a slow disk needs Linux: %w", errors.ErrUnsupported)
}

// Slow does nothing.
func (*Disk) Slow(_, _ time.Duration) {}

// Heal does nothing.
func (*Disk) Heal() {}

// Close does nothing.
func (*Disk) Close() error { return nil }

// EnterDisk does nothing, because only Linux has slow disks.
func EnterDisk() {}

func (m *Machine) inNamespace(func() error) error { return errors.ErrUnsupported }
