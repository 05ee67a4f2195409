package lab

import (
	"errors"
	"fmt"
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

// inNamespace calls open in the machine's namespace. The sockets and devices that it opens stay there.
func (m *Machine) inNamespace(open func() error) error {
	if m.holder == nil {
		return open()
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	here, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return err
	}
	defer here.Close()
	there, err := os.Open(fmt.Sprintf("/proc/%d/ns/net", m.holder.Process.Pid))
	if err != nil {
		return err
	}
	defer there.Close()
	err = unix.Setns(int(there.Fd()), unix.CLONE_NEWNET)
	if err != nil {
		return err
	}
	return errors.Join(open(), unix.Setns(int(here.Fd()), unix.CLONE_NEWNET))
}
