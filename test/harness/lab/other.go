//go:build !linux

package lab

import "errors"

// EnterDisk does nothing, because only Linux has slow disks.
func EnterDisk() {}

func (m *Machine) inside(func() error) error { return errors.ErrUnsupported }
