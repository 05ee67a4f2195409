package dns

import (
	"net"
	"net/netip"
	"testing"

	"golang.org/x/net/dns/dnsmessage"
)

func TestOwnName(t *testing.T) {
	const with = "passwd: files\nhosts:  files dns myhostname\n"
	for _, c := range []struct{ asked, nsswitch, address, want string }{
		{"rocky9.", with, "10.0.0.7", "10.0.0.7"},
		{"rocky9.", with, "127.0.0.1", "127.0.0.2"},
		{"other.", with, "10.0.0.7", ""},
		{"rocky9.", "# hosts: myhostname\nhosts: files dns # myhostname\n", "10.0.0.7", ""},
	} {
		m := machine{"Rocky9", c.nsswitch, func() ([]net.Addr, error) {
			return []net.Addr{&net.IPNet{IP: net.ParseIP(c.address), Mask: net.CIDRMask(8, 32)}}, nil
		}}
		query, _ := (&dnsmessage.Message{Questions: []dnsmessage.Question{{
			Name: dnsmessage.MustNewName(c.asked), Type: dnsmessage.TypeA, Class: dnsmessage.ClassINET,
		}}}).Pack()
		got := ""
		if answer := m.answer(parse(query)); answer.positive() {
			got = netip.AddrFrom4([4]byte(answer.packet[len(answer.packet)-4:])).String()
		}
		if got != c.want {
			t.Errorf("%s at %s with %q: got %q; want %q", c.asked, c.address, c.nsswitch, got, c.want)
		}
	}
}
