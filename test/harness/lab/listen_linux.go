package lab

import (
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

// listenUDP opens a socket in the machine's namespace.
func (m *Machine) listenUDP(addr string) (net.PacketConn, error) {
	if m.holder == nil {
		return net.ListenPacket("udp4", addr)
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	here, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return nil, err
	}
	defer here.Close()
	there, err := os.Open(fmt.Sprintf("/proc/%d/ns/net", m.holder.Process.Pid))
	if err != nil {
		return nil, err
	}
	defer there.Close()
	err = unix.Setns(int(there.Fd()), unix.CLONE_NEWNET)
	if err != nil {
		return nil, err
	}
	conn, err := net.ListenPacket("udp4", addr)
	return conn, errors.Join(err, unix.Setns(int(here.Fd()), unix.CLONE_NEWNET))
}
