package lab

import "net"

// Listen listens for TCP on the machine. The address must have an IP address.
func (m *Machine) Listen(address string) (listener net.Listener, err error) {
	err = m.inside(func() (err error) {
		listener, err = net.Listen("tcp", address)
		return err
	})
	return listener, err
}

// Dial connects by TCP from the machine. The address must have an IP address.
func (m *Machine) Dial(address string) (conn net.Conn, err error) {
	err = m.inside(func() (err error) {
		conn, err = net.Dial("tcp", address)
		return err
	})
	return conn, err
}
