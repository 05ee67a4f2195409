package dialer

import (
	"net"
	"strings"
	"testing"

	"golang.org/x/net/dns/dnsmessage"
)

func TestOwnName(t *testing.T) {
	unknown := behaviour{code: dnsmessage.RCodeNameError}
	for _, c := range []struct {
		asked, address string
		server         behaviour
		want           string
	}{
		{"rocky9.", "10.0.0.7", unknown, "`10.0.0.7 Rocky9` to /etc/hosts"},
		{"rocky9.", "169.254.0.7", unknown, "`127.0.0.1 Rocky9` to /etc/hosts"},
		{"rocky9.", "10.0.0.7", behaviour{last: 7}, ""},
		{"other.", "10.0.0.7", unknown, ""},
	} {
		n, got := newNetwork(c.server, dead), ""
		n.unresolved = watchOwnName("Rocky9", func() ([]net.Addr, error) {
			return []net.Addr{&net.IPNet{IP: net.ParseIP(c.address)}}, nil
		}, func(warning string) { got += warning })
		for range 2 {
			_, _ = n.resolver().LookupNetIP(t.Context(), "ip4", c.asked)
		}
		if _, line, _ := strings.Cut(got, "such as "); line != c.want {
			t.Errorf("looking %s up at %s warns %q; want %q, once", c.asked, c.address, got, c.want)
		}
	}
}
