// Package lab builds a small network of machines for tests. Each machine is a network namespace with its own address
// and firewall. It needs Linux and root. The namespaces have no names, and vanish with this process.
//
// A Lab is not safe for concurrent use.
package lab

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// Lab is a network switch that connects the host, where this process runs, with the lab's machines.
type Lab struct {
	// IP is the address of this process's machine.
	IP string

	subnet, link string
	hub          *Machine
	machines     []*Machine
}

// Machine is a network namespace. The zero value is this process's own.
type Machine struct {
	IP string
	// Enter is a prefix that makes a command run on the machine, with the same process id.
	Enter []string

	holder *exec.Cmd // keeps the namespace until its input ends
	input  io.Closer
}

var labs atomic.Int64

// New returns a Lab without machines.
func New() (*Lab, error) {
	hub, err := newNamespace()
	if err != nil {
		return nil, err
	}
	l := &Lab{hub: hub}
	for range 32 {
		second, third := 216+labs.Add(1)%32, os.Getpid()%256
		l.subnet, l.link = fmt.Sprintf("10.%d.%d.", second, third), fmt.Sprintf("hqlab%d-%d", second, third)
		if taken, _ := net.InterfaceByName(l.link); taken == nil { // another process may have a lab there
			break
		}
	}
	l.IP = l.subnet + "254"
	if err = hub.ip("link add switch up type bridge"); err == nil {
		err = l.plug(&Machine{IP: l.IP}, l.link)
	}
	if err != nil {
		return nil, errors.Join(err, hub.close())
	}
	return l, nil
}

// For returns a Lab that is closed when t has ended. If the host cannot create one, it ends t with suite.Lacks.
func For(t testing.TB) *Lab {
	t.Helper()
	l, err := New()
	if err != nil {
		suite.Lacks(t, err)
	}
	t.Cleanup(func() {
		err := l.Close()
		if err != nil {
			t.Error(err)
		}
	})
	return l
}

// Add adds a machine.
func (l *Lab) Add() (*Machine, error) {
	m, err := newNamespace()
	if err != nil {
		return nil, err
	}
	l.machines = append(l.machines, m)
	m.IP = l.subnet + strconv.Itoa(len(l.machines))
	return m, errors.Join(m.ip("link set lo up"), l.plug(m, "eth0"))
}

// plug connects a machine to the switch.
func (l *Lab) plug(m *Machine, link string) error {
	port := "port" + strings.TrimPrefix(m.IP, l.subnet)
	err := m.ip(fmt.Sprintf("link add %s up type veth peer name %s netns %d", link, port, l.hub.holder.Process.Pid),
		"addr add "+m.IP+"/24 dev "+link)
	if err != nil {
		return err
	}
	return l.hub.ip("link set " + port + " master switch up")
}

// Close removes the network. The caller must have ended the programs that use it.
func (l *Lab) Close() error {
	err := new(Machine).ip("link del " + l.link)
	for _, m := range append(l.machines, l.hub) {
		err = errors.Join(err, m.close())
	}
	return err
}

func newNamespace() (*Machine, error) {
	holder := exec.Command("unshare", "--net", "sh", "-c", "echo; exec cat")
	input, inErr := holder.StdinPipe()
	output, outErr := holder.StdoutPipe()
	if err := errors.Join(inErr, outErr, holder.Start()); err != nil {
		return nil, err
	}
	if _, err := output.Read(make([]byte, 1)); err != nil {
		return nil, fmt.Errorf("a network namespace needs Linux and root: %w", holder.Wait())
	}
	enter := []string{"nsenter", "--net", "--target", strconv.Itoa(holder.Process.Pid)}
	return &Machine{Enter: enter, holder: holder, input: input}, nil
}

func (m *Machine) close() error { return errors.Join(m.input.Close(), m.holder.Wait()) }

// Command returns a command that runs on the machine.
func (m *Machine) Command(words ...string) *exec.Cmd {
	words = slices.Concat(m.Enter, words)
	return exec.Command(words[0], words[1:]...)
}

func (m *Machine) runWithInput(script string, words ...string) error {
	cmd := m.Command(words...)
	cmd.Stdin = strings.NewReader(script + "\n")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s %q: %w: %s", words[0], script, err, out)
	}
	return nil
}

func (m *Machine) ip(commands ...string) error {
	return m.runWithInput(strings.Join(commands, "\n"), "ip", "-batch", "-")
}

// Filter replaces the machine's firewall with one nftables rule for each direction. An empty rule lets all pass.
func (m *Machine) Filter(input, output string) error {
	const chain = "chain %[1]s { type filter hook %[1]s priority 0\n%[2]s\n}\n"
	chains := fmt.Sprintf(chain, "input", input) + fmt.Sprintf(chain, "output", output)
	return m.runWithInput("flush ruleset\ntable inet lab {\n"+chains+"}", "nft", "-f", "-")
}

// Vanish makes the machine drop all IP packets from and to the network.
func (m *Machine) Vanish() error { return m.Filter("iif eth0 drop", "oif eth0 drop") }

// Unplug removes the machine's link to the network for good.
func (m *Machine) Unplug() error {
	if m.holder == nil {
		return errors.New("only a machine of a lab can be unplugged")
	}
	return m.ip("link del eth0")
}

// Listen listens for TCP on the machine. The address must have an IP address.
func (m *Machine) Listen(address string) (listener net.Listener, err error) {
	err = m.inNamespace(func() (err error) {
		listener, err = net.Listen("tcp", address)
		return err
	})
	return listener, err
}

// Dial connects by TCP from the machine. The address must have an IP address.
func (m *Machine) Dial(address string) (conn net.Conn, err error) {
	err = m.inNamespace(func() (err error) {
		conn, err = net.Dial("tcp", address)
		return err
	})
	return conn, err
}
