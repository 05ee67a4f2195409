package dns

import (
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"

	"golang.org/x/net/dns/dnsmessage"
)

// machine is what the module myhostname of the C library goes by. That module resolves the machine's own name where
// neither the hosts file nor DNS does. Java has it, and a static binary does not.
type machine struct {
	name      string
	nsswitch  string // the content of nsswitch.conf
	addresses func() ([]net.Addr, error)
}

func thisMachine() machine {
	name, _ := os.Hostname()                     // no question has an empty name
	text, _ := os.ReadFile("/etc/nsswitch.conf") // without it, the module is not used
	return machine{name, string(text), net.InterfaceAddrs}
}

func (m machine) resolvesItself() bool {
	for line := range strings.Lines(m.nsswitch) {
		line, _, _ = strings.Cut(line, "#")
		if sources, found := strings.CutPrefix(strings.TrimSpace(line), "hosts:"); found {
			return slices.Contains(strings.Fields(sources), "myhostname")
		}
	}
	return false
}

// answer returns the machine's IPv4 addresses if the query asks for them, and the module is in use. Otherwise it
// returns nil.
func (m machine) answer(query *message) *message {
	var reply dnsmessage.Message
	own := question{strings.ToLower(m.name) + ".", dnsmessage.TypeA}
	if query.question != own || !m.resolvesItself() || reply.Unpack(query.packet) != nil {
		return nil
	}
	reply.Response, reply.Authoritative = true, true
	for _, ip := range m.ipv4() {
		reply.Answers = append(reply.Answers, dnsmessage.Resource{
			Header: dnsmessage.ResourceHeader{Name: reply.Questions[0].Name, Class: dnsmessage.ClassINET},
			Body:   &dnsmessage.AResource{A: ip.As4()},
		})
	}
	packet, _ := reply.Pack() // parse refuses an empty one
	return parse(packet)
}

func (m machine) ipv4() (all []netip.Addr) {
	own, _ := m.addresses() // an error is like having none
	for _, a := range own {
		if p, err := netip.ParsePrefix(a.String()); err == nil && p.Addr().Is4() && !p.Addr().IsLoopback() {
			all = append(all, p.Addr())
		}
	}
	if len(all) == 0 {
		return []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, 2})} // as the module does
	}
	return all
}
