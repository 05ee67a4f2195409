package lab

import (
	"net"
	"net/netip"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/net/dns/dnsmessage"
)

const domain = ".lab.test"

// Name returns the host name that every NameServer resolves to an IPv4 address.
func Name(ip string) string { return "ip-" + strings.ReplaceAll(ip, ".", "-") + domain }

// Never is the delay of a NameServer that is down.
const Never time.Duration = -1

// NameServer is a DNS server that resolves the names from Name, and forwards no queries. It is safe for concurrent use.
type NameServer struct {
	ip             string
	conn           net.PacketConn
	delay, queries atomic.Int64
	done           chan struct{}
}

// ServeNames starts a name server on port 53 of the machine. A Machine with only an IP is this process's machine.
func (m *Machine) ServeNames() (*NameServer, error) {
	conn, err := m.listenUDP(m.IP + ":53")
	if err != nil {
		return nil, err
	}
	s := &NameServer{ip: m.IP, conn: conn, done: make(chan struct{})}
	go s.serve()
	return s, nil
}

// Delay sets how long the answers to future queries take.
func (s *NameServer) Delay(d time.Duration) { s.delay.Store(int64(d)) }

// Queries returns how many queries have arrived.
func (s *NameServer) Queries() int64 { return s.queries.Load() }

// Close stops the server.
func (s *NameServer) Close() error {
	err := s.conn.Close()
	<-s.done
	return err
}

func (s *NameServer) serve() {
	defer close(s.done)
	query := make([]byte, 1500)
	for {
		n, from, err := s.conn.ReadFrom(query)
		if err != nil {
			return
		}
		s.queries.Add(1)
		reply, err := answer(query[:n])
		delay := time.Duration(s.delay.Load())
		if err == nil && delay != Never {
			time.AfterFunc(delay, func() { _, _ = s.conn.WriteTo(reply, from) }) // the server may be closed by then
		}
	}
}

func answer(query []byte) ([]byte, error) {
	var m dnsmessage.Message
	err := m.Unpack(query)
	if err != nil {
		return nil, err
	}
	m.Response, m.RecursionAvailable, m.Additionals = true, true, nil
	for _, q := range m.Questions {
		ip, _ := netip.ParseAddr(strings.NewReplacer("ip-", "", domain+".", "", "-", ".").Replace(q.Name.String()))
		if !ip.Is4() {
			m.RCode = dnsmessage.RCodeNameError
		} else if q.Type == dnsmessage.TypeA {
			header := dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}
			m.Answers = append(m.Answers, dnsmessage.Resource{Header: header, Body: &dnsmessage.AResource{A: ip.As4()}})
		}
	}
	return m.Pack()
}

// Resolver writes a resolv.conf to file, and returns a prefix that makes a command use it, with the same process id.
func Resolver(file string, servers ...*NameServer) ([]string, error) {
	var text []byte
	for _, s := range servers {
		text = append(text, "nameserver "+s.ip+"\n"...)
	}
	enter := []string{"unshare", "--mount", "sh", "-c", `mount --bind "$0" /etc/resolv.conf && exec "$@"`, file}
	err := os.WriteFile(file, text, 0o644)
	if err != nil {
		return nil, err
	}
	return enter, (&Machine{Enter: enter}).runWithInput("", "true")
}

// listenUDP opens a socket on the machine.
func (m *Machine) listenUDP(addr string) (conn net.PacketConn, err error) {
	err = m.inNamespace(func() (err error) {
		conn, err = net.ListenPacket("udp4", addr)
		return err
	})
	return conn, err
}
