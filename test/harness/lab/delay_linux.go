package lab

import (
	"bytes"
	"errors"
	"fmt"
	"net/netip"
	"runtime"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// mtu is the size of a jumbo frame, which clouds offer between zones.
const mtu = 9000

// Delay adds roundTrip to the traffic between the machines, until stop is called. Their traffic with this process's
// machine is not delayed. The packets pass through TUN devices and this process, because not every kernel has netem.
// If far names some machines, only the traffic from and to those is delayed.
func (l *Lab) Delay(roundTrip time.Duration, far ...*Machine) (stop func() error, err error) {
	r := &router{delay: roundTrip / 2, exits: map[netip.Addr]int{}}
	for _, m := range l.machines {
		others := l.machines
		if len(far) > 0 && !slices.Contains(far, m) {
			others = far
		}
		err = r.connect(m, others)
		if err != nil {
			return nil, errors.Join(err, r.close())
		}
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		r.run()
	}()
	return func() error {
		r.stopped.Store(true)
		<-done
		return r.close()
	}, nil
}

// router forwards each packet after a delay.
type router struct {
	delay   time.Duration
	devices []unix.PollFd
	exits   map[netip.Addr]int // each machine's device
	queue   []packet
	stopped atomic.Bool
}

type packet struct {
	data []byte
	exit int
	due  time.Time
}

// connect routes what m sends to the other machines through a new device.
func (r *router) connect(m *Machine, all []*Machine) error {
	err := m.inNamespace(func() error {
		device, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
		if err != nil {
			return fmt.Errorf("a delay needs /dev/net/tun: %w", err)
		}
		r.exits[netip.MustParseAddr(m.IP)] = device
		r.devices = append(r.devices, unix.PollFd{Fd: int32(device), Events: unix.POLLIN})
		request, _ := unix.NewIfreq("far") // the name is valid
		request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
		return unix.IoctlIfreq(device, unix.TUNSETIFF, request)
	})
	if err != nil {
		return err
	}
	commands := []string{fmt.Sprint("link set far up mtu ", mtu), "addr add " + m.IP + "/32 dev far"}
	for _, other := range all {
		if other != m {
			commands = append(commands, "route add "+other.IP+" dev far")
		}
	}
	return m.ip(commands...)
}

// run waits in ppoll(2), because Go's timers round up to a millisecond.
func (r *router) run() {
	runtime.LockOSThread() // the thread, with its timer slack, ends with this goroutine
	_ = unix.Prctl(unix.PR_SET_TIMERSLACK, 1, 0, 0, 0)
	for buf := make([]byte, mtu); !r.stopped.Load(); {
		timeout := unix.NsecToTimespec(int64(r.deliver()))
		_, _ = unix.Ppoll(r.devices, &timeout, nil) // a signal only ends the wait early
		for _, d := range r.devices {
			if d.Revents != 0 {
				r.receive(int(d.Fd), buf)
			}
		}
	}
}

// deliver forwards the packets that are due, and returns how long the router may sleep.
func (r *router) deliver() time.Duration {
	for ; len(r.queue) > 0; r.queue = r.queue[1:] {
		wait := time.Until(r.queue[0].due)
		if wait > 0 {
			return wait
		}
		_, _ = unix.Write(r.queue[0].exit, r.queue[0].data) // a network may lose a packet
	}
	return 100 * time.Millisecond
}

// receive queues the next packet of a device, if it is an IPv4 packet for another machine.
func (r *router) receive(device int, buf []byte) {
	n, err := unix.Read(device, buf)
	version, destination := buf[0]>>4, netip.AddrFrom4([4]byte(buf[16:20]))
	exit, known := r.exits[destination]
	if err == nil && version == 4 && known {
		r.queue = append(r.queue, packet{bytes.Clone(buf[:n]), exit, time.Now().Add(r.delay)})
	}
}

func (r *router) close() (err error) {
	for _, device := range r.exits {
		err = errors.Join(err, unix.Close(device))
	}
	return err
}
